// Publishes four messages to a stream, and reads it from the offset in the argument.
import amqplib from 'amqplib'

const connection = await amqplib.connect(process.env.AMQP_URL ?? 'amqp://guest:guest@127.0.0.1:5672')
const channel = await connection.createConfirmChannel()
await channel.assertQueue('clicks', { arguments: { 'x-queue-type': 'stream' } })
for (const [index, text] of ['first', 'second', 'third', 'fourth'].entries())
  channel.sendToQueue('clicks', Buffer.from(text), { headers: { region: index % 2 === 0 ? 'eu' : 'us' } })
await channel.waitForConfirms()

const finished = Promise.withResolvers()
const print = (message) => {
  const { headers } = message.properties
  console.log(`${headers['x-stream-offset']} ${headers.region} ${message.content}`)
  channel.ack(message)
  if (message.content.toString() === 'fourth') finished.resolve()
}
await channel.prefetch(100)
await channel.consume('clicks', print, { arguments: { 'x-stream-offset': Number(process.argv[2] ?? 0) } })
await finished.promise
await connection.close()
