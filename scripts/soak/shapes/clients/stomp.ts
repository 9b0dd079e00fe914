// STOMP 1.2 with stompjs, over WebSocket.
import { Client } from '@stomp/stompjs'
import { type ClientAddress, HOST, LOGIN, type ShapeClient } from './shape-client.ts'

export const stompClient: ShapeClient = {
  async openPublisher(address, { hasConfirms }, key) {
    const client = await open(address)
    let receipts = 0
    return {
      publish: (binaryBody) =>
        new Promise((resolve) => {
          receipts += 1
          const headers = { persistent: 'true', ...(hasConfirms && { receipt: String(receipts) }) }
          if (hasConfirms) client.watchForReceipt(String(receipts), resolve)
          client.publish({ destination: `/topic/${key}`, binaryBody, headers })
          if (!hasConfirms) resolve(undefined)
        }),
      close: () => close(client, address),
    }
  },

  async openConsumer(address, { name, type, consumer }, delivered) {
    const client = await open(address)
    const headers = {
      ack: 'client-individual',
      'prefetch-count': String(consumer.prefetch),
      ...(type === 'stream' && { 'x-stream-offset': 'first' }),
    }
    client.subscribe(
      `/amq/queue/${name}`,
      (message) => {
        delivered(Buffer.from(message.binaryBody), message.headers['redelivered'] === 'true')
        message.ack()
      },
      headers,
    )
    return { close: () => close(client, address) }
  },
}

async function open({ port, failed }: ClientAddress): Promise<Client> {
  const client = new Client({
    brokerURL: `ws://${HOST}:${port}/ws`,
    connectHeaders: { login: LOGIN.username, passcode: LOGIN.password },
    reconnectDelay: 0,
    // All clients share this process, so a heartbeat could be late through no fault of the broker.
    heartbeatIncoming: 0,
    heartbeatOutgoing: 0,
    onStompError: ({ headers }) => failed(`ERROR ${headers['message']}`),
    onWebSocketClose: () => client.active && failed('the connection was closed'),
  })
  await new Promise((resolve) => {
    client.onConnect = resolve
    client.activate()
  })
  return client
}

/** The library calls `onDisconnect` at the receipt of its DISCONNECT frame. */
async function close(client: Client, { failed }: ClientAddress): Promise<void> {
  let hasReceipt = false
  client.onDisconnect = () => {
    hasReceipt = true
  }
  await client.deactivate()
  if (!hasReceipt) failed('DISCONNECT got no receipt')
}
