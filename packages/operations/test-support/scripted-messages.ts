/** The messages of a queue or a stream as an action sees them, without a broker. */
import { crc32 } from 'node:zlib'
import type {
  ChunkListener,
  MessageMover,
  MessagePeek,
  OffsetSpec,
  PeekedMessage,
  Stream,
  StreamDone,
  StreamStatus,
} from '@warren/broker'
import { ByteWriter, ChunkBuilder, encodeContent, type PlainTable, plainToTable } from '@warren/codec'
import { type Fake, fake } from '@warren/fakes'
import { ok, type QueueName, type VhostName } from '@warren/kernel'
import { onTestFinished, vi } from 'vitest'
import { simpleEntry } from '../../streams/test-support/stream-fakes.ts'
import type { AppControl } from '../src/node/node-control.ts'

/**
 * Actions read the system's clocks for their time limits. Until the test ends, only `elapsedMs` advances them. They stop
 * at the current time, because timers of other test files in this process may read them too.
 */
export function stopClocks() {
  const monotonicMs = Math.ceil(performance.now()) // Sums of integers are exact.
  const wallMs = Date.now()
  const clock = { elapsedMs: 0 }
  const monotonic = vi.spyOn(performance, 'now').mockImplementation(() => monotonicMs + clock.elapsedMs)
  const wall = vi.spyOn(Date, 'now').mockImplementation(() => wallMs + clock.elapsedMs)
  onTestFinished(() => {
    monotonic.mockRestore()
    wall.mockRestore()
  })
  return clock
}

type MoveRequest = Parameters<MessageMover['move']>[0]
type MoveTarget = NonNullable<ReturnType<MoveRequest['targetOf']>>

interface ScriptedMessage extends Fake<PeekedMessage> {
  readonly body?: string
  readonly exchange?: string
  readonly routingKey?: string
  readonly headers?: PlainTable
  readonly properties?: object
}

export function peeked({
  body = 'body',
  exchange = '',
  routingKey = 'key',
  headers,
  properties,
  ...facts
}: ScriptedMessage = {}) {
  const writer = new ByteWriter()
  const all = { ...properties, ...(headers && { headers: plainToTable(headers) }) }
  encodeContent({ exchange, routingKey, properties: all, body: Buffer.from(body) }, writer)
  const source = writer.toBuffer()
  return { state: 'ready', isRedelivered: false, source, contentStart: 0, contentEnd: source.length, ...facts }
}

export const plainMessages = (count: number) => Array.from({ length: count }, () => ({}))

/** Stands in for the `MessagePeek` and the `MessageMover` of any queue of `app`. Message n arrives at n seconds. */
export class ScriptedQueue {
  readonly messages = new Map()
  /** The targets of the messages that were published. */
  readonly published: MoveTarget[] = []
  isLed = true
  onRead = (_index: number) => {}
  isAccepted = (_index: number) => true
  /** Decides when the destination answers. */
  schedule = (answer: () => void) => answer()
  hasCapacity = () => true
  readonly #app
  #lastIndex = 0

  constructor(app: AppControl, messages: readonly ScriptedMessage[]) {
    this.#app = app
    for (const message of messages) this.add(message)
    app.messages = () => (this.isLed ? fake<MessagePeek>(this) : undefined)
    app.leaderQueue = () => (this.isLed ? fake({ mover: this }) : undefined)
    app.ledQueue = () => fake({ numbers: { messagesReady: this.messages.size } })
  }

  get indexes(): number[] {
    return [...this.messages.keys()]
  }

  add(message: ScriptedMessage): void {
    this.#lastIndex += 1
    const index = this.#lastIndex
    this.messages.set(index, peeked({ index, arrivedMs: index * 1000, ...message }))
  }

  near(from: number, isBackwards: boolean, count: number) {
    const found = this.indexes.filter((index) => (isBackwards ? index <= from : index >= from))
    return (isBackwards ? found.reverse() : found).slice(0, count)
  }

  read(index: number, take: (message: PeekedMessage | undefined) => void): void {
    this.onRead(index)
    take(this.messages.get(index))
  }

  move(request: MoveRequest): void {
    this.read(request.index, (message) => {
      const target = message && request.targetOf(message)
      if (message === undefined) request.done('absent')
      else if (target === undefined) request.done('skipped')
      else if (message.state === 'unacked' && !request.isCopy) request.done('absent')
      else this.schedule(() => this.#answer(request, target))
    })
  }

  /** The routing key is taken for the name of the destination queue. */
  #answer({ index, isCopy, answered, done }: MoveRequest, target: MoveTarget): void {
    const isSafe = this.isAccepted(index)
    const destination =
      target === 'nowhere' ? undefined : this.#app.metadata.queue('/' as VhostName, target.routingKey as QueueName)
    if (target !== 'nowhere') this.published.push(target)
    if (destination !== undefined) answered?.(destination.uid, isSafe)
    if (isSafe && !isCopy) this.messages.delete(index)
    done(isSafe ? 'moved' : 'refused')
  }
}

/** An AMQP 1.0 message with one data section. */
export function dataSection(body: string): Buffer {
  return Buffer.concat([Buffer.from([0x00, 0x53, 0x75, 0xb0]), simpleEntry(body)])
}

/** A stream whose first offset is 1. Each entry has a chunk of its own, and offset n is written at n seconds. */
export class ScriptedStream {
  kind = 'stream' as const
  isDeleted = false
  openReaders = 0
  readonly record = { name: 'q' }
  onRead = () => {}
  readonly #chunks: { bytes: Buffer; end: number }[] = []
  #end = 1

  constructor(app: AppControl, messages: readonly ScriptedMessage[]) {
    for (const { body = 'body' } of messages) this.addChunk(simpleEntry(dataSection(body)))
    app.streams.queue = () => fake<Stream>(this)
  }

  addChunk(entry: Buffer, count = 1): void {
    const builder = new ChunkBuilder()
    const first = this.#end
    builder.addEntry(entry, 0, entry.length)
    const bytes = builder.seal({ epoch: 1, firstIndex: first, firstOffset: first, timeMs: first * 1000 }, crc32)
    this.#end += count
    this.#chunks.push({ bytes, end: this.#end })
  }

  status(done: StreamDone<StreamStatus>): void {
    done(ok(fake<StreamStatus>({ firstOffset: 1, committed: { endOffset: this.#end } })))
  }

  resolve({ timeMs }: Extract<OffsetSpec, { kind: 'timestamp' }>, done: StreamDone<number>): void {
    done(ok(Math.min(this.#end, Math.max(1, Math.ceil(timeMs / 1000)))))
  }

  /** The first read waits for the disk. */
  openReader(from: number, listener: ChunkListener) {
    let isLoaded = false
    queueMicrotask(() => {
      isLoaded = true
      if (this.isDeleted) listener.deleted()
      else listener.readable()
    })
    this.openReaders += 1
    const reader = {
      nextOffset: from,
      read: () => {
        const chunk = this.#chunks.find(({ end }) => end > reader.nextOffset)
        if (!isLoaded || this.isDeleted || chunk === undefined) return undefined
        this.onRead()
        reader.nextOffset = chunk.end
        return { bytes: chunk.bytes, release() {} }
      },
      close: () => {
        this.openReaders -= 1
      },
    }
    return reader
  }
}
