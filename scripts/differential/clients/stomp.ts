// STOMP 1.2 with stompjs, over TCP.
import net from 'node:net'
import { Client, type IMessage, type IStompSocket, type StompHeaders, StompSocketState } from '@stomp/stompjs'
import type { Publisher, Worker } from '../script.ts'
import { type Connect, type Delivery, PASSWORD, type Send, without } from './connection.ts'

const HEADERS = { 'content-type': 'text/plain', 'correlation-id': 'order', region: 'north' }

/** Returns the header that asks for a receipt. */
type WithReceipt = (received: () => void) => StompHeaders

export const connectStomp: Connect = async ({ name, user }, port, events) => {
  const stomp = new Client({
    webSocketFactory: () => asWebSocket(net.connect({ host: name, port }).on('close', () => events.closed())),
    connectHeaders: { login: user, passcode: PASSWORD },
    reconnectDelay: 0,
    // With the default of 10 s, the client would end the connection at about the time that many stalls end.
    heartbeatIncoming: 60_000,
    heartbeatOutgoing: 60_000,
    onStompError: ({ headers }) => events.failed(`ERROR ${headers['message']}`),
  })
  await new Promise((resolve) => {
    stomp.onConnect = resolve
    stomp.activate()
  })

  let receipts = 0
  const withReceipt: WithReceipt = (received) => {
    receipts += 1
    stomp.watchForReceipt(String(receipts), received)
    return { receipt: String(receipts) }
  }
  return {
    openPublisher: async (publisher) => sender(stomp, publisher, withReceipt),
    subscribe: (worker, delivered) =>
      new Promise((resolve) => {
        const destination = worker.queue ? `/amq/queue/${worker.queue.name}` : `/topic/${worker.key}`
        const headers = { ...subscriptionHeaders(worker), ...withReceipt(resolve) }
        stomp.subscribe(destination, (message) => delivered(deliveryOf(message)), headers)
      }),
    close: () => stomp.deactivate(),
  }
}

function sender(stomp: Client, { key, mode, isPersistent }: Publisher, withReceipt: WithReceipt): Send {
  return (messages) => {
    if (!stomp.connected) return
    const transaction = mode === 'transaction' ? stomp.begin().id : undefined
    for (const { body, answered } of messages) {
      const receipt = mode === 'confirmed' && withReceipt(() => answered('confirmed'))
      const headers = { ...HEADERS, persistent: String(isPersistent), ...receipt, ...(transaction && { transaction }) }
      stomp.publish({ destination: `/topic/${key}`, body, headers })
    }
    if (transaction === undefined) return

    // The library's own COMMIT cannot ask for a receipt.
    const { receipt } = withReceipt(() => {
      for (const { answered } of messages) answered('confirmed')
    })
    stomp.webSocket?.send(`COMMIT\ntransaction:${transaction}\nreceipt:${receipt}\n\n\0`)
  }
}

function subscriptionHeaders({ name, queue, acknowledges, prefetch, isDurable }: Worker): StompHeaders {
  return {
    id: name,
    ack: acknowledges === 'auto' ? 'auto' : 'client-individual',
    'prefetch-count': String(prefetch),
    ...(queue?.type === 'stream' && { 'x-stream-offset': 'first' }),
    ...(isDurable && { durable: 'true', 'auto-delete': 'false' }),
  }
}

function deliveryOf(message: IMessage): Delivery {
  return {
    body: message.body,
    isRedelivered: message.headers['redelivered'] === 'true',
    properties: without(message.headers, 'message-id', 'ack', 'x-stream-offset'),
    settle: (outcome) => (outcome === 'ack' ? message.ack() : message.nack({ requeue: String(outcome === 'requeue') })),
  }
}

function asWebSocket(socket: net.Socket): IStompSocket {
  let state = StompSocketState.CONNECTING
  const adapter: IStompSocket = {
    url: '',
    onopen: null,
    onmessage: null,
    onerror: null,
    onclose: null,
    get readyState() {
      return state
    },
    send: (frame) => socket.write(String(frame)),
    close: () => socket.end(),
  }
  socket.on('connect', () => {
    state = StompSocketState.OPEN
    adapter.onopen?.()
  })
  socket.on('data', (bytes) => adapter.onmessage?.({ data: String(bytes) }))
  socket.on('error', (error) => adapter.onerror?.(error))
  socket.on('close', () => {
    state = StompSocketState.CLOSED
    adapter.onclose?.({})
  })
  return adapter
}
