/** Takes messages of a queue, waits for the first if there is none, and holds them until somebody has answered for them. */
import type { TakenAnswer, TakenBatch, TakenTags } from '@warren/operations'
import type { AmqpSession, Received } from './amqp-session.ts'

/** Bodies in one batch: it ends with the message that goes beyond. */
const BATCH_BYTES_MAX = 16 * 1024 ** 2
const CONSUMER = 'http'
const POLL_MS = 200

export interface TakeOptions {
  readonly queue: string
  readonly count: number
  readonly waitMs: number
  /** Cancelling a consumer would delete the queue, so the queue is polled instead. */
  readonly isAutoDelete: () => boolean
  /** Nobody waits any more. */
  readonly gone: AbortSignal
}

export async function takeMessages(session: AmqpSession, options: TakeOptions): Promise<readonly Received[]> {
  const { queue, waitMs, gone } = options
  const messages = await getMessages(session, options, [])
  if (messages.length > 0 || waitMs === 0 || gone.aborted) return messages
  await session.call({ kind: 'basic.qos', prefetchSize: 0, prefetchCount: 1, global: false })
  if (options.isAutoDelete()) return pollMessages(session, options)
  await session.call({
    kind: 'basic.consume',
    queue,
    consumerTag: CONSUMER,
    noLocal: false,
    noAck: false,
    exclusive: false,
    noWait: false,
    arguments: [],
  })
  const first = await session.nextWithin(waitMs, gone)
  const delivered = first === undefined ? [] : [first]
  session.send({ kind: 'basic.cancel', consumerTag: CONSUMER, noWait: false })
  // One may be on its way.
  for (let next = await session.next(); next.method.kind !== 'basic.cancel-ok'; next = await session.next())
    delivered.push(next)
  const wanted = delivered.filter(({ method }) => method.kind === 'basic.deliver') // Else the queue has been deleted.
  return wanted.length === 0 ? [] : getMessages(session, options, wanted)
}

async function pollMessages(session: AmqpSession, options: TakeOptions): Promise<readonly Received[]> {
  const { waitMs, gone } = options
  for (let leftMs = waitMs; leftMs > 0 && !gone.aborted; leftMs -= POLL_MS) {
    await session.nextWithin(Math.min(POLL_MS, leftMs), gone) // Nothing arrives without a consumer: this only waits.
    const messages = gone.aborted ? [] : await getMessages(session, options, [])
    if (messages.length > 0) return messages
  }
  return []
}

/** Those that are there, behind `taken`. */
async function getMessages(
  session: AmqpSession,
  { queue, count }: TakeOptions,
  taken: readonly Received[],
): Promise<readonly Received[]> {
  const messages = [...taken]
  let bytes = taken.reduce((sum, { body }) => sum + body.length, 0)
  while (messages.length < count && bytes < BATCH_BYTES_MAX) {
    const received = await session.call({ kind: 'basic.get', queue, noAck: false })
    if (received.method.kind !== 'basic.get-ok') break
    messages.push(received)
    bytes += received.body.length
  }
  return messages
}

/** The number by which a message is answered for. */
export function tagOf({ method }: Received): number {
  return method.kind === 'basic.get-ok' || method.kind === 'basic.deliver' ? method.deliveryTag : 0
}

export class HeldBatch implements TakenBatch {
  readonly user: string
  readonly #session: AmqpSession
  readonly #left: Set<number>
  /** Of the last answer. The session serves one caller at a time, and workers may answer for their parts at once. */
  #turn: Promise<unknown> = Promise.resolve()

  constructor(user: string, session: AmqpSession, messages: readonly Received[]) {
    this.user = user
    this.#session = session
    this.#left = new Set(messages.map(tagOf))
  }

  settle(answer: TakenAnswer): Promise<number | string> {
    const settled = this.#turn.then(() => this.#settle(answer))
    this.#turn = settled.catch(() => undefined) // Its own caller hears of it.
    return settled
  }

  release(): void {
    this.#session.close()
  }

  async #settle({ ack, requeue, reject }: TakenAnswer): Promise<number | string> {
    const named = [ack, requeue, reject].flatMap((tags) => (tags === 'all' ? [] : tags))
    const strange = named.find((tag, at) => !this.#left.has(tag) || named.indexOf(tag) !== at)
    if (strange !== undefined) return `message tag ${strange} is unknown, already settled or given twice`
    this.#each(ack, named, (deliveryTag) => this.#session.send({ kind: 'basic.ack', deliveryTag, multiple: false }))
    this.#each(requeue, named, (deliveryTag) =>
      this.#session.send({ kind: 'basic.reject', deliveryTag, requeue: true }),
    )
    this.#each(reject, named, (deliveryTag) =>
      this.#session.send({ kind: 'basic.reject', deliveryTag, requeue: false }),
    )
    // By its answer they have been carried out.
    await this.#session.call({ kind: 'basic.qos', prefetchSize: 0, prefetchCount: 0, global: false })
    return this.#left.size
  }

  /** `all`: those that nobody has named. */
  #each(tags: TakenTags, named: readonly number[], settle: (tag: number) => void): void {
    const others = new Set(named)
    for (const tag of tags === 'all' ? [...this.#left].filter((one) => !others.has(one)) : tags) {
      this.#left.delete(tag)
      settle(tag)
    }
  }
}
