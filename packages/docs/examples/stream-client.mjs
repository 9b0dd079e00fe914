// Publishes three events to a stream, and reads on from the stored offset. The argument is the port.
import { connect, Offset } from 'rabbitmq-stream-js-client'

const stream = 'events'
const port = Number(process.argv[2] ?? 5552)
const client = await connect({ hostname: '127.0.0.1', port, username: 'guest', password: 'guest', vhost: '/' })
await client.createStream({ stream, arguments: { 'max-age': '7D' } })

// The broker remembers the last id of a named publisher, and drops a message whose id is not higher.
const publisher = await client.declarePublisher({ stream, publisherRef: 'writer' })
const last = await publisher.getLastPublishingId()
for (let id = last + 1n; id <= last + 3n; id += 1n)
  await publisher.send(Buffer.from(`event ${id}`), { publishingId: id })

const stored = await client.queryOffset({ stream, reference: 'reader' }).catch(() => -1n)
const finished = Promise.withResolvers()
const consumer = await client.declareConsumer(
  { stream, consumerRef: 'reader', offset: Offset.offset(stored + 1n) },
  (message) => {
    console.log(`${message.offset} ${message.content}`)
    if (message.content.toString() === `event ${last + 3n}`) finished.resolve(message.offset)
  },
)
await consumer.storeOffset(await finished.promise)
await consumer.queryOffset()
await client.close()
