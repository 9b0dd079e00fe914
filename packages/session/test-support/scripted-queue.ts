/** A queue or stream that records the calls of a session, and responds in the node's next `run`, as a remote leader does. */
import type { ConfirmParts, ConsumeOptions } from '@warren/broker'
import {
  ByteWriter,
  encodeContent,
  type PlainTable,
  plainToTable,
  readContentProperties,
  type TrackingEntry,
} from '@warren/codec'
import { fail, type LogIndex, ok, present } from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'

export interface TestContent {
  readonly exchange?: string
  readonly routingKey?: string
  readonly body?: string
  readonly headers?: PlainTable
  readonly properties?: object
}

export function contentOf({ exchange = '', routingKey = 'q', body = 'm', headers, properties }: TestContent = {}) {
  const writer = new ByteWriter()
  const all = { ...properties, ...(headers && { headers: plainToTable(headers) }) }
  encodeContent({ exchange, routingKey, properties: all, body: Buffer.from(body) }, writer)
  return writer.buffer.subarray(0, writer.length)
}

export function propertiesOf(source: Buffer, start: number) {
  const properties = readContentProperties(source, start)
  if (!properties.ok) throw new Error(`malformed properties: ${properties.error.kind}`)
  return properties.value
}

/** The test scripts the result, so its type is not checked. */
type Done = (result: never) => void
type TestDelivery = TestContent & { readonly tag?: string; readonly redelivered?: boolean }

interface QueueHost {
  readonly effects: unknown[]
  readonly time: { soon(action: () => void): void }
}

export class ScriptedQueue {
  kind: 'local' | 'remote' | 'stream'
  isDown = false
  isDeleted = false
  takesPublishes = true
  /** Whether it responds during the call, as a queue that this node leads. */
  respondsAtOnce = false
  /** The error of the next response. */
  error: object | undefined = undefined
  /** The value of the responses to `get`, `tracked`, `resolve`, `status`, `purge`, `delete`, `declared` and `browse`. */
  value: unknown = undefined
  /** Runs when the session asks for the pending deliveries. */
  onDeliverNow = () => {}
  /** The latest subscription with each consumer tag. */
  readonly subscriptions = new Map<string, ConsumeOptions>()
  /** The prefetch limit that the queue was last given for each consumer tag. */
  readonly windows = new Map<string, number>()
  /** For a stream: the result of `append`, its gate, and the batches that await their commit. */
  acceptsEntries = true
  shutGate: object | undefined = undefined
  readonly batches: { commit(): void; fail(): void }[] = []
  readonly record: QueueRecord
  readonly #node: QueueHost
  readonly #label: string

  constructor(node: QueueHost, record: QueueRecord, label: string = record.name) {
    this.#node = node
    this.#label = label
    this.record = record
    this.kind = isStream(record) ? 'stream' : 'local'
    if (this.kind !== 'stream')
      Object.assign(this, {
        browse: (from: number, max: number, done: Done) => this.#ask(`browse ${from} ${max}`, done),
      })
  }

  /** Whether the consumer takes a message now. */
  hasCredit(tag = 't'): boolean {
    return this.sink(tag).hasCredit()
  }

  sink(tag = 't') {
    return present(this.subscriptions.get(tag)).sink
  }

  deliver(index: LogIndex, { tag = 't', redelivered = false, ...content }: TestDelivery = {}) {
    const source = contentOf(content)
    this.sink(tag).deliver(index, redelivered, source, 0, source.length)
  }

  /** Makes `get` return this message. */
  hold(index: number, { redelivered = false, ...content }: TestDelivery = {}) {
    const source = contentOf(content)
    this.value = { index, redelivered, source, contentStart: 0, contentEnd: source.length }
  }

  consume(options: ConsumeOptions, done: Done): void {
    const tag = options.consumerTag
    this.subscriptions.set(tag, options)
    this.#ask(`consume ${tag}`, done, {
      widen: (prefetch: number) => this.windows.set(tag, prefetch),
      setCredit: (credit: number) => this.#note(`credit ${tag} ${credit}`),
      afterDeliveries: (delivered: () => void) => this.#respond(delivered),
      creditAvailable: () => this.#note(`wake ${tag}`),
      cancel: (left: () => void) => this.#ask(`cancel ${tag}`, left),
      handOver: () => this.#note(`hand over ${tag}`),
      deliverNow: () => this.deliverNow(),
    })
  }

  isSameAs = (other: unknown) => other === this
  estimateNextBytes = () => 0
  deliverNow = () => this.onDeliverNow()
  settle = (index: number, outcome: string) => this.#note(`${outcome} ${index}`)
  acknowledge = (indexes: Float64Array, count: number) => {
    for (const index of indexes.subarray(0, count)) this.settle(index, 'ack')
  }
  takeBack = (indexes: Iterable<number>) => this.#note(`take back ${[...indexes]}`)
  annotate = (index: number, annotations: Buffer) => this.#note(`annotate ${index} ${annotations}`)
  countGotNoAck = () => this.#note('count get')
  get = (_noAck: boolean, done: Done) => this.#ask('get', done)
  purge = (done: Done) => this.#ask('purge', done)
  delete = (_conditions: object, done: Done) => this.#ask('delete', done)
  declared = (done: Done) => this.#ask('declared', done)
  tracked = (kind: string, name: string, done: Done) => this.#ask(`${kind} of ${name}`, done)
  claimPublisher = (name: string, { claimed }: { claimed: Done }) => {
    this.#ask(`claim ${name}`, claimed)
    return () => {}
  }
  announceCommit = () => () => {}
  track = ([{ name, value }]: readonly [TrackingEntry], done: Done) => this.#ask(`store ${name} ${value}`, done)
  resolve = (_from: object, done: Done) => this.#ask('resolve', done)
  status = (done: Done) => this.#ask('status', done)
  addConsumer = () => () => this.#note('consumer removed')
  committed = { endOffset: 0 }
  openReader = (offset: number) => ({
    nextOffset: offset,
    largeBytes: 0,
    finishBatch() {},
    read: () => void this.#note(`read ${offset}`),
    close() {},
  })

  append(): boolean {
    this.#note('append')
    return this.acceptsEntries
  }

  confirm(parts: ConfirmParts, seqNo: number): void {
    this.batches.push({
      commit: () => parts.partDone(seqNo),
      fail: () => parts.partFailed(seqNo, { cause: 'leaderUnreachable' }),
    })
  }

  #note(call: string): void {
    this.#node.effects.push(`${this.#label}: ${call}`)
  }

  #ask(call: string, done: Done, value = this.value): void {
    const result = this.error === undefined ? ok(value) : fail(this.error)
    this.error = undefined
    this.#note(call)
    this.#respond(() => done(result as never))
  }

  #respond(respond: () => void): void {
    if (this.respondsAtOnce) respond()
    else this.#node.time.soon(respond)
  }
}
