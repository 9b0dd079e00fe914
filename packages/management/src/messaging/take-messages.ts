/** Takes messages from a queue, waits for the first if it is empty, and holds them until the client settles them. */
import type { BrowsedPage } from '@warren/broker'
import {
  type BasicProperties,
  contentExchange,
  contentFramesEnd,
  contentFrontEnd,
  contentRoutingKey,
  FRAME_HEAD_BYTES,
  FRAME_OVERHEAD_BYTES,
  readContentProperties,
  readU32,
} from '@warren/codec'
import type { TakenAnswer, TakenBatch, TakenTags } from '@warren/operations'
import type { HttpSession } from './http-session.ts'

/** A batch ends with the message that exceeds this total. */
const BATCH_BYTES_MAX = 16 * 1024 ** 2
/** The heap memory of a message besides its content. */
const MESSAGE_BYTES = 512
const CONSUMER = 'http'
const POLL_MS = 200
const BROWSED_AT_ONCE = 256

export interface Received {
  readonly tag: number
  readonly redelivered: boolean
  readonly exchange: string
  readonly routingKey: string
  readonly properties: BasicProperties
  /** The payloads of the body frames. */
  readonly bodyParts: readonly Buffer[]
  readonly bodyBytes: number
  /** The estimated memory of the message, with its properties. */
  readonly bytes: number
  /** The ready messages left in the queue; unknown for a message that was delivered to a consumer. */
  readonly remaining?: number
}

interface TakeOptions {
  readonly queue: string
  readonly count: number
  readonly waitMs: number
  /** Cancelling a consumer would delete the queue, so the queue is polled instead. */
  readonly isAutoDelete: () => boolean
  /** Aborted when the client has disconnected. */
  readonly gone: AbortSignal
  /** As `Call.holdResponse`. */
  readonly hold: (bytes: number) => boolean
}

/** Resolves to undefined if the queue is empty. */
export function getMessage(session: HttpSession, queue: string, noAck: boolean): Promise<Received | undefined> {
  return session.request<Received | undefined>({ queue }, (channel, done) =>
    channel.get(queue, noAck, (got, tag) => {
      if (got === undefined) {
        done(undefined)
        return
      }
      const { front, source, contentStart: start, contentEnd: end, redelivered, remaining } = got
      done({ ...read(tag, redelivered, session.keep(source, start, end), front), remaining })
    }),
  )
}

/** Copies ready messages in the order of their arrival, without delivering them. Stops past `bytesMax` or when `hold` fails. */
export async function peekMessages(
  session: HttpSession,
  queue: string,
  count: number,
  bytesMax: number,
  hold: TakeOptions['hold'],
): Promise<readonly Received[]> {
  const messages: Received[] = []
  let [bytes, from] = [0, 0]
  while (messages.length < count && bytes < bytesMax) {
    const max = Math.min(count - messages.length, BROWSED_AT_ONCE)
    const page = await session.request<BrowsedPage>({ queue }, (channel, done) =>
      channel.browse(queue, from, max, done),
    )
    for (const { redelivered, content } of page.messages) {
      const received = read(0, redelivered, content)
      messages.push(received)
      bytes += received.bytes
      if (!hold(received.bytes)) return messages
    }
    if (page.isLast) break
    from = page.next
  }
  return messages
}

export async function takeMessages(session: HttpSession, options: TakeOptions): Promise<readonly Received[]> {
  const { waitMs, gone } = options
  const messages = await getMessages(session, options, [])
  if (messages.length > 0 || waitMs === 0 || gone.aborted) return messages
  gone.addEventListener('abort', () => session.notify())
  return options.isAutoDelete() ? pollMessages(session, options) : awaitMessages(session, options)
}

async function awaitMessages(session: HttpSession, options: TakeOptions): Promise<readonly Received[]> {
  const { queue, waitMs, gone } = options
  const delivered: Received[] = []
  let isCancelled = false
  const sink = {
    deliver(tag: number, redelivered: boolean, source: Buffer, start: number, end: number): void {
      delivered.push(read(tag, redelivered, session.keep(source, start, end)))
      session.notify()
    },
    cancelled(): void {
      isCancelled = true
      session.notify()
    },
  }
  await session.request({}, (channel, done) => {
    channel.setPrefetch(1, false)
    channel.subscribe({ queue, consumerTag: CONSUMER, noAck: false, exclusive: false, arguments: [] }, sink, done)
  })
  await session.within(waitMs, () => delivered.length > 0 || isCancelled || gone.aborted)
  await session.request({}, (channel, done) => channel.cancel(CONSUMER, done)) // A message may still arrive before `done`.
  return delivered.length === 0 ? [] : getMessages(session, options, delivered)
}

async function pollMessages(session: HttpSession, options: TakeOptions): Promise<readonly Received[]> {
  const { waitMs, gone } = options
  for (let leftMs = waitMs; leftMs > 0; leftMs -= POLL_MS) {
    if (await session.within(Math.min(POLL_MS, leftMs), () => gone.aborted)) break
    const messages = await getMessages(session, options, [])
    if (messages.length > 0) return messages
  }
  return []
}

/** Appends the ready messages to `taken`, up to the limits of a batch. */
async function getMessages(
  session: HttpSession,
  { queue, count, hold }: TakeOptions,
  taken: readonly Received[],
): Promise<readonly Received[]> {
  const messages = [...taken]
  let bytes = taken.reduce((sum, message) => sum + message.bytes, 0)
  let hasMemory = bytes === 0 || hold(bytes)
  while (hasMemory && messages.length < count && bytes < BATCH_BYTES_MAX) {
    const received = await getMessage(session, queue, false)
    if (received === undefined) break
    messages.push(received)
    bytes += received.bytes
    hasMemory = hold(received.bytes)
  }
  return messages
}

/** `content` must not change afterwards. `newFront` replaces its address and properties. */
function read(tag: number, redelivered: boolean, content: Buffer, newFront?: Buffer): Received {
  const front = newFront === undefined ? content : Buffer.from(newFront) // Decoded headers may be views of it.
  const properties = readContentProperties(front, 0)
  const bodyParts = bodyPartsOf(content)
  return {
    tag,
    redelivered,
    exchange: contentExchange(front, 0),
    routingKey: contentRoutingKey(front, 0),
    properties: properties.ok ? properties.value : {},
    bodyParts,
    bodyBytes: bodyParts.reduce((bytes, { length }) => bytes + length, 0),
    bytes: MESSAGE_BYTES + content.length,
  }
}

function bodyPartsOf(content: Buffer): readonly Buffer[] {
  const parts: Buffer[] = []
  const end = contentFramesEnd(content, content.length)
  for (let frame = contentFrontEnd(content, 0); frame < end;) {
    const bytes = readU32(content, frame + FRAME_HEAD_BYTES - 4)
    parts.push(content.subarray(frame + FRAME_HEAD_BYTES, frame + FRAME_HEAD_BYTES + bytes))
    frame += bytes + FRAME_OVERHEAD_BYTES
  }
  return parts
}

export class UnackedBatch implements TakenBatch {
  readonly user: string
  readonly #session: HttpSession
  readonly #left: Set<number>
  /** The last settlement. The session serves one caller at a time, but several workers may settle concurrently. */
  #turn: Promise<unknown> = Promise.resolve()

  constructor(user: string, session: HttpSession, messages: readonly Received[]) {
    this.user = user
    this.#session = session
    this.#left = new Set(messages.map(({ tag }) => tag))
  }

  settle(answer: TakenAnswer): Promise<number | string> {
    const settled = this.#turn.then(() => this.#settle(answer))
    this.#turn = settled.catch(() => undefined) // Its own caller receives the error.
    return settled
  }

  release(): void {
    this.#session.close()
  }

  async #settle({ ack, requeue, reject }: TakenAnswer): Promise<number | string> {
    const named = [ack, requeue, reject].flatMap((tags) => (tags === 'all' ? [] : tags))
    const invalid = named.find((tag, at) => !this.#left.has(tag) || named.indexOf(tag) !== at)
    if (invalid !== undefined) return `message tag ${invalid} is unknown, already settled or given twice`
    await this.#session.request({}, (channel, done) => {
      this.#each(ack, named, (tag) => channel.settle(tag, false, 'ack'))
      this.#each(requeue, named, (tag) => channel.settle(tag, false, 'explicitRequeue'))
      this.#each(reject, named, (tag) => channel.settle(tag, false, 'discard'))
      done()
    })
    return this.#left.size
  }

  /** `all`: the tags that the request does not list. */
  #each(tags: TakenTags, named: readonly number[], settle: (tag: number) => void): void {
    const others = new Set(named)
    for (const tag of tags === 'all' ? [...this.#left].filter((one) => !others.has(one)) : tags) {
      this.#left.delete(tag)
      settle(tag)
    }
  }
}
