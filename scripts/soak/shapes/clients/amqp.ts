// AMQP 0-9-1 with amqplib.
import { type ChannelModel, connect } from 'amqplib'
import { type ClientAddress, EXCHANGE, HOST, type ShapeClient } from './shape-client.ts'

export const amqpClient: ShapeClient = {
  async openPublisher(address, { hasConfirms }, key) {
    const connection = await open(address)
    const confirming = hasConfirms ? await connection.createConfirmChannel() : undefined
    const channel = confirming ?? (await connection.createChannel())
    channel.on('error', (error) => address.failed(String(error)))
    return {
      publish: (body) =>
        new Promise((resolve, reject) => {
          if (confirming === undefined) resolve(channel.publish(EXCHANGE, key, body, { persistent: true }))
          else
            confirming.publish(EXCHANGE, key, body, { persistent: true }, (nack) => (nack ? reject(nack) : resolve(0)))
        }),
      close: () => channel.close().then(() => connection.close()),
    }
  },

  async openConsumer(address, { name, type, consumer }, delivered) {
    const connection = await open(address)
    const channel = await connection.createChannel()
    channel.on('error', (error) => address.failed(String(error)))
    await channel.prefetch(consumer.prefetch)
    const options = { arguments: type === 'stream' ? { 'x-stream-offset': 'first' } : {} }
    await channel.consume(
      name,
      (message) => {
        if (message === null) return address.failed('the consumer was cancelled')
        delivered(message.content, message.fields.redelivered)
        channel.ack(message)
      },
      options,
    )
    return { close: () => channel.close().then(() => connection.close()) }
  },
}

async function open({ port, failed }: ClientAddress): Promise<ChannelModel> {
  const connection = await connect(`amqp://${HOST}:${port}`, { noDelay: true })
  connection.on('error', (error) => failed(String(error)))
  return connection.on('close', (error) => error && failed(String(error)))
}
