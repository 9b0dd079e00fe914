/** A `SteppedCluster` whose tests call the queues directly, without connections. */
import {
  type BasicProperties,
  ByteWriter,
  contentBodyBytes,
  copyBody,
  EXTENSION_MQTT,
  encodeContent,
  endExtension,
  type PlainTable,
  plainToTable,
} from '@warren/codec'
import { MemoryDisk } from '@warren/fakes'
import {
  assert,
  type LogIndex,
  MessageRef,
  NO_TTL,
  type NodeId,
  present,
  type QueueName,
  type QueueUid,
  type VhostName,
} from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { DEFAULT_BROKER_CONFIG } from '@warren/session'
import { SteppedCluster, type SteppedNode, type SteppedOptions } from '../../sim/test-support/stepped-cluster.ts'
import type { ConfirmParts } from '../src/confirm-parts.ts'
import type { ConsumeOptions, ConsumerHandle, ConsumerSink, GotMessage, QueueError } from '../src/queue-operations.ts'
import type { QueueHandle } from '../src/queues/directory/message-dispatcher.ts'
import type { OpenQueue } from '../src/queues/leader/local-handle.ts'
import { LocalQueue } from '../src/queues/leader/local-queue.ts'

export const VHOST = '/' as VhostName
/** Most tests keep the open queue while time passes, so no queue falls asleep unless a test asks for it. */
const NEVER_DORMANT = Number.POSITIVE_INFINITY

export type QueueNode = SteppedNode

export class QueueCluster extends SteppedCluster {
  /** As many nodes as names, all connected. */
  static open(...names: string[]): Promise<QueueCluster> {
    return QueueCluster.#open({}, names)
  }

  /** Contents leave memory as soon as they can: pages hold a few messages. */
  static paging(...names: string[]): Promise<QueueCluster> {
    return QueueCluster.#open({ pageBytes: 1024, memoryBytes: 0 }, names)
  }

  /** Idle queues fall asleep within `dormantAfterMs`. */
  static sleeping(
    dormantAfterMs: number,
    names: readonly string[],
    messageLog: SteppedOptions['messageLog'] = {},
  ): Promise<QueueCluster> {
    return QueueCluster.#open(messageLog, names, dormantAfterMs)
  }

  static async #open(
    messageLog: SteppedOptions['messageLog'],
    names: readonly string[],
    dormantAfterMs = NEVER_DORMANT,
  ): Promise<QueueCluster> {
    const config = { ...DEFAULT_BROKER_CONFIG, unsyncedBytesMax: 1_000_000, dormantAfterMs }
    const cluster = new QueueCluster({ ...(messageLog && { messageLog }), broker: () => ({ extensions: [], config }) })
    await cluster.form(names)
    return cluster
  }

  /**
   * Starts a node again with `disk` as its message log, or without its messages and streams. With `incarnation`, which
   * must be the next one, the start is not announced before `shared.announce`.
   */
  async boot(id: NodeId, disk?: MemoryDisk, incarnation?: number): Promise<QueueNode> {
    if (disk === undefined) {
      this.damaged.add(id)
      await this.node(id).dataDisk.removeDirectory('streams')
    }
    const node = await this.reboot(id, disk ?? new MemoryDisk(), { isAnnounced: incarnation === undefined })
    assert(incarnation === undefined || incarnation === node.incarnation, 'each start counts one incarnation')
    return node
  }

  /** Commits a queue that lives on `leader`, and lets everybody who does not lag apply it. */
  async declare(
    name: string,
    leader: string,
    facts: { durable?: boolean; autoDelete?: boolean; arguments?: PlainTable } = {},
  ): Promise<QueueUid> {
    await this.commit({
      kind: 'declareQueue',
      vhost: VHOST,
      name: name as QueueName,
      durable: facts.durable ?? true,
      autoDelete: facts.autoDelete ?? false,
      exclusive: false,
      serverNamed: false,
      arguments: plainToTable(facts.arguments ?? {}),
      leader: leader as NodeId,
      mirrors: [],
    })
    return present(this.shared.committed.queue(VHOST, name as QueueName), 'the queue is declared').uid
  }

  record(node: string, uid: QueueUid): QueueRecord {
    const record = this.node(node).metadata.current.queueByUid(uid)
    if (record === undefined) throw new Error(`queue ${uid} is unknown on ${node}`)
    return record
  }

  handle(node: string, uid: QueueUid): QueueHandle {
    return this.node(node).directory.get(this.record(node, uid))
  }

  /** Takes one message, when the queue may hand it out. */
  async take(queue: QueueHandle, noAck = false): Promise<ReturnType<typeof get>> {
    const got = get(queue, noAck)
    await this.quiet()
    return got
  }

  /** Takes as many messages, one after the other. */
  async texts(queue: QueueHandle, count: number, noAck = false): Promise<readonly (string | undefined)[]> {
    const texts: (string | undefined)[] = []
    while (texts.length < count) texts.push((await this.take(queue, noAck)).text)
    return texts
  }

  publish(node: string, queues: readonly (QueueHandle | OpenQueue)[], text: string, options: PublishOptions = {}) {
    const targets = queues.map((queue) => (queue instanceof LocalQueue ? queue.handle : queue))
    const content = contentWith(text.padEnd(options.bytes ?? 32), options)
    const { dispatcher } = this.node(node).directory
    const { tracker, persistent = true } = options
    const message = new MessageRef()
    const { priority = 0, expiration } = options.properties ?? {}
    const ttlMs = options.ttlMs ?? (expiration === undefined ? NO_TTL : Number(expiration))
    message.begin(content, 0, content.length, persistent, contentBodyBytes(content, 0), priority, ttlMs)
    message.mayWait = options.mayWait === true
    if (options.hiddenKeys !== undefined) message.hideKeys(options.hiddenKeys)
    return dispatcher.publish(targets, targets.length, message, tracker, tracker?.next() ?? 0)
  }
}

/** A message to no exchange, in the form in which it comes from a channel. */
function contentWith(text: string, { exchange = '', routingKey = '', properties, extension }: PublishOptions): Buffer {
  const writer = new ByteWriter()
  encodeContent({ exchange, routingKey, properties: properties ?? {}, body: Buffer.from(text) }, writer)
  if (extension !== undefined) {
    const payloadStart = writer.length
    writer.bytes(Buffer.from(extension))
    endExtension(EXTENSION_MQTT, payloadStart, writer)
  }
  return writer.toBuffer()
}

interface PublishOptions {
  readonly tracker?: TestTracker
  readonly persistent?: boolean
  readonly properties?: BasicProperties
  /** As the message says; it goes where it is told to. */
  readonly exchange?: string
  readonly routingKey?: string
  readonly ttlMs?: number
  readonly mayWait?: boolean
  readonly hiddenKeys?: readonly string[]
  readonly extension?: string
  /** Body bytes; the text is padded with blanks. */
  readonly bytes?: number
}

/** Knows of each publish whether it was confirmed. */
export class TestTracker implements ConfirmParts {
  readonly #parts = new Map<number, { left: number; isFailed: boolean }>()
  #last = 0

  next(): number {
    this.#last += 1
    return this.#last
  }

  expect(seqNo: number, parts: number): void {
    if (this.#parts.has(seqNo)) throw new Error(`${seqNo} is expected twice`)
    this.#parts.set(seqNo, { left: parts, isFailed: false })
  }

  partDone(seqNo: number): void {
    this.#settle(seqNo, false)
  }

  partFailed(seqNo: number): void {
    this.#settle(seqNo, true)
  }

  /** One letter per publish: a(cked), n(acked), w(aiting). */
  get state(): string {
    return [...this.#parts.values()].map(({ left, isFailed }) => (left > 0 ? 'w' : isFailed ? 'n' : 'a')).join('')
  }

  #settle(seqNo: number, isFailed: boolean): void {
    const publish = this.#parts.get(seqNo)
    if (publish === undefined || publish.left === 0) throw new Error(`part of ${seqNo} settles once too often`)
    publish.left -= 1
    publish.isFailed ||= isFailed
  }
}

/** Writes down what it is given, as `text` or `text*` when redelivered. */
export class TestSink implements ConsumerSink {
  readonly seen: string[] = []
  readonly indexes: LogIndex[] = []
  readonly bytes: number[] = []
  credit: number
  cancellation: string | undefined = undefined
  onDeliver: (() => void) | undefined = undefined
  handle: ConsumerHandle | undefined = undefined

  constructor(credit = Number.POSITIVE_INFINITY) {
    this.credit = credit
  }

  hasCredit(): boolean {
    return this.credit > 0
  }

  availableCredit(): number {
    return this.credit
  }

  deliver(index: LogIndex, redelivered: boolean, source: Buffer, contentStart: number, contentEnd: number): void {
    this.credit -= 1
    this.indexes.push(index)
    this.bytes.push(contentBodyBytes(source, contentStart))
    this.seen.push(copyBody(source, contentStart, contentEnd).toString('latin1').trim() + (redelivered ? '*' : ''))
    this.onDeliver?.()
  }

  cancelled(reason: string): void {
    if (this.cancellation !== undefined) throw new Error('cancelled twice')
    this.cancellation = reason
  }

  /** More deliveries may come. */
  give(credit: number): void {
    this.credit += credit
    this.handle?.creditAvailable()
  }
}

type Wishes = Partial<
  Pick<ConsumeOptions, 'noAck' | 'exclusive' | 'priority' | 'prefetch' | 'usesCredit' | 'arguments'>
>

/** Subscribes; the sink's handle is set, or `refused` tells why not. */
export function consume(queue: QueueHandle, sink: TestSink, wishes: Wishes = {}): { refused: QueueError | undefined } {
  const outcome: { refused: QueueError | undefined } = { refused: undefined }
  const options: ConsumeOptions = {
    sink,
    noAck: false,
    exclusive: false,
    priority: 0,
    prefetch: 0,
    arguments: [],
    ...wishes,
    consumerTag: 'tag',
    connectionId: 'connection',
    channelName: 'channel',
    user: 'guest',
  }
  queue.consume(options, (result) => {
    if (result.ok) sink.handle = result.value
    else outcome.refused = result.error
  })
  return outcome
}

export interface Answer<Value> {
  value: Value | undefined
  error: QueueError['kind'] | undefined
  count: number
}

/** Remembers what a `done` was given, and how often. */
export function answer<Value>(): [
  Answer<Value>,
  (result: { ok: true; value: Value } | { ok: false; error: QueueError }) => void,
] {
  const received: Answer<Value> = { value: undefined, error: undefined, count: 0 }
  return [
    received,
    (result) => {
      received.count += 1
      if (result.ok) received.value = result.value
      else received.error = result.error.kind
    },
  ]
}

/** Takes one message: its text (and `*`), index and what is left; '' when the queue is empty. Filled in when the queue has answered. */
export function get(
  queue: QueueHandle,
  noAck = false,
): { text: string | undefined; index: LogIndex; remaining: number } {
  const got = { text: undefined as string | undefined, index: 0 as LogIndex, remaining: -1 }
  queue.get(noAck, (result) => {
    if (!result.ok) {
      got.text = `error ${result.error.kind}`
    } else if (result.value !== undefined) {
      const message: GotMessage = result.value
      got.text = copyBody(message.source, message.contentStart, message.contentEnd).toString('latin1').trim()
      if (message.redelivered) got.text += '*'
      got.index = message.index
      got.remaining = message.remaining
    } else {
      got.text = ''
    }
  })
  return got
}
