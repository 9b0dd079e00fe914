// The stream protocol with RabbitMQ's JavaScript client, which chooses its node from the stream's metadata.
// Its deliveries therefore bypass the relay of a busy consumer, and the publishers of one stream may share a connection.
import { type Client, connect, Offset } from 'rabbitmq-stream-js-client'
import { type ClientAddress, HOST, LOGIN, type ShapeClient } from './shape-client.ts'

/** The library puts up to 100 messages into one frame, and fails if they exceed the frame limit of 1 MiB. */
const BATCHED_BYTES_MAX = 8192

export const streamClient: ShapeClient = {
  async openPublisher(address, _shape, stream) {
    const { client, connectionClosedListener, close } = await open(address)
    const publisher = await client.declarePublisher({ stream, connectionClosedListener })
    const confirms = new Map<bigint, (value: undefined) => void>()
    publisher.on('publish_confirm', (error, ids) => {
      if (error !== null) return address.failed(`publish error ${error}`)
      for (const id of ids) confirms.get(id)?.(undefined)
    })

    // The library keeps the order of messages only if each call waits for the one before it.
    let previous: Promise<unknown> = Promise.resolve()
    return {
      publish: (body) =>
        new Promise((resolve, reject) => {
          const id = BigInt(confirms.size + 1)
          confirms.set(id, resolve)
          const send = async (): Promise<void> => {
            await publisher.basicSend(id, body)
            if (body.length > BATCHED_BYTES_MAX) await publisher.flush()
          }
          previous = previous.then(send).catch(reject)
        }),
      close,
    }
  },

  async openConsumer(address, { name }, delivered) {
    const { client, connectionClosedListener, close } = await open(address)
    const link = { stream: name, offset: Offset.first(), connectionClosedListener }
    await client.declareConsumer(link, ({ content }) => delivered(content, false))
    return { close }
  },
}

interface OpenClient {
  readonly client: Client
  connectionClosedListener(): void
  close(): Promise<void>
}

async function open({ port, failed }: ClientAddress): Promise<OpenClient> {
  let isClosing = false
  const report = (problem: string) => (): void => {
    if (!isClosing) failed(problem)
  }
  const connectionClosedListener = report('the connection was closed')
  const listeners = {
    connection_closed: connectionClosedListener,
    metadata_update: report('the stream is unavailable'),
  }
  const client = await connect({ hostname: HOST, port, ...LOGIN, vhost: '/', listeners })
  const close = (): Promise<void> => {
    isClosing = true
    return client.close()
  }
  return { client, connectionClosedListener, close }
}
