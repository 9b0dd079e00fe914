/** The clients of one node: publishers with confirms, consumers and gets. They end with the node's application. */
import {
  type ConfirmParts,
  type ConsumerHandle,
  type ConsumerSink,
  type PartFailure,
  type QueueHandle,
  takeContent,
} from '@warren/broker'
import { ByteWriter, encodeContent, plainToTable } from '@warren/codec'
import { type LogIndex, MessageRef, type QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { FlowGate } from '@warren/resources'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { checkNotPaused } from '../operators/maintenance-operator.ts'
import type { World } from '../world/world.ts'
import { GROUP_HEADER, type Groups, groupIn } from './checks/groups.ts'
import { type HandOuts, levelOf } from './checks/hand-outs.ts'
import type { Ledger } from './checks/ledger.ts'
import { bodyOf, copyOf, isDeadLetter } from './checks/message-copy.ts'
import type { MirrorChecker } from './checks/mirror-checker.ts'
import type { Entry } from './checks/queue-ledger.ts'
import { settleChecked } from './checks/release-check.ts'
import type { RetryDelayCheck } from './checks/retry-delay-check.ts'

const HOLD_MS_MAX = 120
const RESUBSCRIBE_MS = 60
/** A leader that was stopped may carry out a purge when it resumes. */
const UNKNOWN_PURGE_MS = 8_000
const CONTENT = new ByteWriter()

export interface ClientDependencies {
  /** Queues change in place. */
  readonly isChanging: boolean
  readonly world: World
  readonly ledger: Ledger
  readonly checker: MirrorChecker
  readonly handOuts: HandOuts
  readonly retryDelays: RetryDelayCheck
  readonly groups: Groups
  /** The earlier publishes, in runs that repeat some of them. Each queue must enqueue an id only once. */
  readonly sent: Sent[] | undefined
}

interface Sent {
  readonly id: string
  readonly records: readonly QueueRecord[]
  readonly wishes: Wishes
}

/** The properties that a client sets on a message. */
export interface Wishes {
  readonly isPersistent: boolean
  readonly bytes: number
  readonly priority?: number
  readonly expiration?: string
  /** The message group, if any. */
  readonly group?: string
}

type Awaited = { readonly id: string; readonly queues: readonly QueueUid[]; left: number; isFailed: boolean }

export class SimPublisher implements ConfirmParts {
  readonly name: string
  readonly #dependencies: ClientDependencies
  readonly #application: SimBroker
  readonly #awaited = new Map<number, Awaited>()
  readonly #message = new MessageRef()
  #sequence = 0
  #gate: FlowGate | undefined = undefined

  constructor(name: string, application: SimBroker, dependencies: ClientDependencies) {
    this.name = name
    this.#application = application
    this.#dependencies = dependencies
  }

  get awaitedCount(): number {
    return this.#awaited.size
  }

  /** Most publishes respect flow control. Returns whether the message was published. */
  publish(records: readonly QueueRecord[], wishes: Wishes): boolean {
    if (this.#gate?.isShut === true && this.#dependencies.world.chance(0.8)) return false
    const { sent } = this.#dependencies
    const next = this.#sequence + 1
    // A message that may be repeated is exempt from the order check.
    const id = sent === undefined ? `${this.name}:${next}` : `${this.name}.${next}:1`
    sent?.push({ id, records, wishes })
    this.#send(id, records, wishes)
    return true
  }

  /** Repeats an earlier publish, regardless of its outcome. */
  repeat(): void {
    const { sent, world } = this.#dependencies
    const again = sent === undefined ? undefined : world.pick(world.chance(0.5) ? sent.slice(-20) : sent)
    if (again === undefined) return
    // The original may come from another node. This node routes by its own metadata.
    const { directory } = this.#application
    if (again.records.every(({ uid }) => directory.isKnown(uid))) this.#send(again.id, again.records, again.wishes)
  }

  #send(id: string, records: readonly QueueRecord[], wishes: Wishes): void {
    const { isPersistent, bytes, priority, expiration, group } = wishes
    const { directory } = this.#application
    const targets = records.map((record) => directory.get(record))
    this.#sequence += 1
    const sequence = this.#sequence
    const facts = {
      bytes,
      isPersistent,
      priority,
      ttlMs: Number(expiration ?? Number.POSITIVE_INFINITY),
    }
    for (const { uid } of records) this.#dependencies.ledger.published(uid, id, facts)
    this.#dependencies.world.note('publish', id, records.map(({ name }) => name).join(), facts)
    this.#awaited.set(sequence, { id, queues: records.map(({ uid }) => uid), left: -1, isFailed: false })
    CONTENT.reset()
    const own = group === undefined ? {} : { [GROUP_HEADER]: group }
    const repeated = this.#dependencies.sent === undefined ? {} : { 'x-deduplication-header': id }
    const headers = plainToTable({ ...own, ...repeated })
    const properties = { ...(isPersistent ? { deliveryMode: 2 } : {}), priority, expiration, headers }
    const body = Buffer.from(bodyOf(id, bytes), 'latin1')
    encodeContent({ exchange: '', routingKey: '', properties, body }, CONTENT)
    const content = CONTENT.toBuffer()
    const { dispatcher } = directory
    takeContent(this.#message, content, 0, content.length)
    this.#gate = dispatcher.publish(targets, targets.length, this.#message, this, sequence)
  }

  expect(seqNo: number, parts: number): void {
    const awaited = this.#awaited.get(seqNo)
    if (awaited?.left !== -1) this.#dependencies.world.fail(`publish ${this.name}:${seqNo} is expected twice`)
    awaited.left = Math.max(parts, 1)
    if (parts === 0) this.partDone(seqNo) // The message is already in all its queues.
  }

  partDone(seqNo: number): void {
    this.#part(seqNo, false)
  }

  partFailed(seqNo: number, failure: PartFailure): void {
    this.#application.recordNack(failure)
    this.#part(seqNo, true)
  }

  #part(seqNo: number, isFailed: boolean): void {
    const { ledger, checker, world } = this.#dependencies
    const awaited = this.#awaited.get(seqNo)
    if (awaited === undefined) throw world.fail(`publish ${this.name}:${seqNo} is answered once too often`)
    awaited.left -= 1
    awaited.isFailed ||= isFailed
    if (awaited.left > 0) return
    this.#awaited.delete(seqNo)
    world.note(awaited.isFailed ? 'nack' : 'confirm', awaited.id)
    if (awaited.isFailed) {
      ledger.failed += 1
      return
    }
    checker.scan()
    for (const uid of awaited.queues) {
      ledger.confirm(uid, awaited.id)
      checker.checkMessage(uid, awaited.id)
    }
  }
}

interface ConsumerWishes {
  readonly noAck: boolean
  readonly prefetch: number
  /** It is the queue's only consumer, so it sees the queue's order. */
  readonly isAlone: boolean
}

interface ConsumerOptions {
  readonly name: string
  readonly record: QueueRecord
  readonly node: SimNode
  readonly application: SimBroker
  readonly wishes: ConsumerWishes
}

interface GetOptions {
  readonly node: SimNode
  readonly application: SimBroker
  readonly record: QueueRecord
  readonly noAck: boolean
}

/** A consumer that subscribes again when a leader change cancels it. */
export class SimConsumer {
  readonly name: string
  readonly record: QueueRecord
  readonly wishes: ConsumerWishes
  /** The number of unacked messages. */
  unacked = 0
  readonly node: SimNode
  readonly application: SimBroker
  readonly dependencies: ClientDependencies
  #subscription: Subscription | undefined = undefined
  #isGone = false

  constructor(options: ConsumerOptions, dependencies: ClientDependencies) {
    this.name = options.name
    this.record = options.record
    this.node = options.node
    this.application = options.application
    this.wishes = options.wishes
    this.dependencies = dependencies
  }

  get isGone(): boolean {
    return this.#isGone
  }

  get subscription(): Subscription | undefined {
    return this.#subscription
  }

  subscribe(): void {
    if (this.#isGone || this.node.application !== this.application) return
    this.#subscription = new Subscription(this, this.application.directory.get(this.record))
    this.#subscription.begin()
  }

  /** Subscribes again after a delay. */
  subscribeLater(): void {
    this.#subscription = undefined
    if (!this.#isGone)
      this.node.process.after(this.dependencies.world.between(1, RESUBSCRIBE_MS), () => this.subscribe())
  }

  /** Disconnects and requeues the unacked messages, as a channel does. */
  leave(): void {
    this.#isGone = true
    this.#subscription?.end()
  }
}

class Subscription implements ConsumerSink {
  readonly queue: QueueHandle
  readonly #consumer: SimConsumer
  readonly #last = new Map<string, number>()
  #handle: ConsumerHandle | undefined = undefined
  #isOver = false

  constructor(consumer: SimConsumer, queue: QueueHandle) {
    this.#consumer = consumer
    this.queue = queue
  }

  begin(): void {
    const { name, wishes } = this.#consumer
    const { noAck, prefetch, isAlone } = wishes
    const askedMs = this.#consumer.dependencies.world.nowMs
    this.queue.consume(
      {
        sink: this,
        noAck,
        exclusive: isAlone,
        priority: 0,
        consumerTag: name,
        arguments: [],
        prefetch,
        connectionId: name,
        channelName: name,
        user: 'guest',
      },
      (result) => {
        this.#consumer.dependencies.world.note(
          'subscribed',
          name,
          this.queue.record.leader,
          result.ok || result.error.kind,
        )
        if (result.ok) this.#consumer.dependencies.ledger.used(this.queue.record, askedMs)
        if (result.ok && this.#isOver) result.value.cancel(() => {})
        else if (result.ok) this.#handle = result.value
        else this.cancelled(result.error.kind)
      },
    )
  }

  end(): void {
    this.#isOver = true
    this.#handle?.cancel(() => {})
  }

  hasCredit(): boolean {
    const { wishes, unacked } = this.#consumer
    return !this.#isOver && (wishes.noAck || wishes.prefetch === 0 || unacked < wishes.prefetch)
  }

  creditAvailable(): void {
    this.#handle?.creditAvailable()
  }

  deliver(index: LogIndex, redelivered: boolean, source: Buffer, start: number, end: number): void {
    const { dependencies, name, record, wishes, node } = this.#consumer
    const { ledger, world } = dependencies
    const copy = copyOf(source, start, end)
    world.note('deliver', name, record.name, copy, index, redelivered)
    if (this.#isOver) world.fail(`${name} is given a message and is gone`)
    checkNotPaused(world, node, record.uid)
    const entry = ledger.given(record.uid, index, copy, redelivered)
    dependencies.handOuts.check(this.queue, entry, redelivered)
    dependencies.retryDelays.check(this.queue, index, node.process.nowMs())
    const group = groupIn(source, start)
    if (!wishes.noAck) dependencies.groups.given(this.queue, index, group, name)
    this.#checkOrder(entry, redelivered, group)
    if (wishes.noAck) {
      entry.isAcknowledged = true
      return
    }
    this.#consumer.unacked += 1
    node.process.after(world.between(0, HOLD_MS_MAX), () => this.#settle(index, entry))
  }

  cancelled(reason: string): void {
    if (this.#isOver) return
    this.#consumer.dependencies.world.note('cancelled', this.#consumer.name, reason)
    this.#isOver = true
    this.#consumer.subscribeLater()
  }

  #settle(index: LogIndex, entry: Entry): void {
    const { application, node, dependencies, name, record, isGone, subscription } = this.#consumer
    if (node.application !== application) return
    const { world, retryDelays } = dependencies
    this.#consumer.unacked -= 1
    const choice = world.random.below(10)
    const release = index % 2 === 0 ? 'release' : 'unprocessed'
    const back = choice === 8 && !isGone ? release : 'requeue'
    const outcome = choice < 7 && !isGone ? 'ack' : choice < 8 && !isGone ? 'discard' : back
    world.note('settle', name, entry.copy, index, outcome)
    if (outcome === 'ack') entry.isAcknowledged = true
    if (outcome === 'discard') entry.isRejected = true
    // Messages delivered before the queue moved are settled at the new leader.
    const queue = application.directory.get(record)
    const isMoved = subscription !== this && !this.queue.isSameAs(queue)
    const handle = isMoved && world.chance(0.5) ? queue : this.queue
    if (!isMoved || outcome !== back) {
      retryDelays.settling(handle, index, outcome, node.process.nowMs())
      dependencies.groups.settling(handle, index)
      settleChecked(world, handle, index, outcome)
    }
    subscription?.creditAvailable()
  }

  /** Checks the order of each publisher's messages within each priority or group. */
  #checkOrder(entry: Entry, redelivered: boolean, group: string): void {
    const { wishes, dependencies, name } = this.#consumer
    const id = entry.copy
    if (redelivered || !wishes.isAlone || isDeadLetter(id)) return
    const at = id.lastIndexOf(':')
    const publisher = id.slice(0, at)
    const sequence = Number(id.slice(at + 1))
    const isGrouped = this.queue.record.settings.groupKey !== undefined
    if ((isGrouped || dependencies.isChanging) && group === '') return
    // The leader may still use the previous ordering or already the next, so only the order common to both is checked.
    const level = dependencies.isChanging ? `${entry.priority} ${group}` : levelOf(this.queue, entry)
    const stream = `${publisher} ${isGrouped && !dependencies.isChanging ? group : level}`
    const last = this.#last.get(stream) ?? 0
    if (sequence <= last) dependencies.world.fail(`${name} is given ${id} after ${publisher}:${last}`)
    this.#last.set(stream, sequence)
  }
}

/** basic.get: the message may be acknowledged, returned, or kept for a while. */
export function getOne(options: GetOptions, dependencies: ClientDependencies): void {
  const { node, application, record, noAck } = options
  const { world, ledger } = dependencies
  const queue = application.directory.get(record)
  const askedMs = world.nowMs
  queue.get(noAck, (result) => {
    if (result.ok) ledger.used(queue.record, askedMs)
    if (!result.ok || result.value === undefined) return
    const { index, redelivered, source, contentStart, contentEnd } = result.value
    const copy = copyOf(source, contentStart, contentEnd)
    world.note('got', node.id, record.name, copy, index, noAck)
    // Another node's answer may have been sent before that node applied the pause.
    if (queue.kind === 'local') checkNotPaused(world, node, record.uid)
    const entry = ledger.given(record.uid, index, copy, redelivered)
    dependencies.handOuts.check(queue, entry, redelivered)
    dependencies.retryDelays.check(queue, index, node.process.nowMs())
    entry.isAcknowledged ||= noAck
    if (noAck) return
    dependencies.groups.given(queue, index, groupIn(source, contentStart), `a get of ${index}`)
    node.process.after(world.between(0, HOLD_MS_MAX), () => {
      if (node.application !== application) return
      const isAck = world.chance(0.6)
      entry.isAcknowledged ||= isAck
      const outcome = isAck ? 'ack' : world.chance(0.5) ? 'requeue' : 'release'
      dependencies.retryDelays.settling(queue, index, outcome, node.process.nowMs())
      dependencies.groups.settling(queue, index)
      queue.settle(index, outcome)
    })
  })
}

/** A purge may remove any message published until its response, or for a long time if there is none. */
export function purge(application: SimBroker, record: QueueRecord, dependencies: ClientDependencies): void {
  const { world, ledger } = dependencies
  world.note('purge', record.name)
  ledger.purging(record.uid)
  application.directory.get(record).purge((result) => {
    ledger.purged(record.uid, world.nowMs + (result.ok ? 0 : UNKNOWN_PURGE_MS))
  })
}
