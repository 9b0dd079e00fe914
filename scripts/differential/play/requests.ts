// The single requests that AMQP 0-9-1 clients make, and the locks that they take.
import type { Channel } from 'amqplib'
import { type Contender, LOCK_QUEUE, type Queue, type Request } from '../script.ts'

const REPLY_TO = 'amq.rabbitmq.reply-to'

/** `name` is the client's, and so unique in the script. */
export const REQUESTS: Readonly<Record<Request, (channel: Channel, queue: Queue, name: string) => Promise<unknown>>> = {
  check: (channel, queue) => channel.checkQueue(queue.name),
  async declareDifferently(channel, queue) {
    await channel.checkQueue(queue.name)
    await channel.assertQueue(queue.name, { maxLength: 1000 })
  },
  declareNew: (channel, queue, name) => channel.assertQueue(name, { arguments: queue.arguments }),
  bind: (channel, queue, name) => channel.bindQueue(queue.name, 'amq.direct', name),
  publishUnroutable(channel, _queue, name) {
    channel.publish('amq.direct', name, Buffer.from(name), { mandatory: true })
    return new Promise((resolve) => channel.once('return', resolve))
  },
  async call(channel, _queue, name) {
    const reply = Promise.withResolvers<unknown>()
    await channel.assertQueue(name, { exclusive: true })
    await channel.consume(
      name,
      (request) => request && channel.sendToQueue(request.properties.replyTo, request.content),
    )
    await channel.consume(REPLY_TO, reply.resolve, { noAck: true })
    channel.sendToQueue(name, Buffer.from(name), { replyTo: REPLY_TO })
    await reply.promise
  },
  /** The close that follows requeues the message. */
  get: (channel, queue) => channel.get(queue.name),
  purge: (channel, queue) => channel.purgeQueue(queue.name),
  delete: (channel, queue) => channel.deleteQueue(queue.name),
}

export function takeLock(channel: Channel, { lock }: Contender, cancelled: () => void): Promise<unknown> {
  if (lock === 'exclusiveQueue') return channel.assertQueue('leader', { exclusive: true })
  return channel.consume(LOCK_QUEUE.name, cancelled, { exclusive: true }) // The queue never has a message.
}
