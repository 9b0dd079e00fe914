/** The publisher, consumer and operator on one node of a `CarriedRun`. They end with the node's application. */
import {
  type ConfirmParts,
  type ConsumerSink,
  type MessageMover,
  type MoveOutcome,
  type MoveTarget,
  type PartFailure,
  type PeekedMessage,
  publishDelayed,
  takeContent,
} from '@warren/broker'
import { ByteWriter, copyBody, EMPTY_TABLE, encodeContent, plainToTable } from '@warren/codec'
import { type ExchangeName, type LogIndex, MessageRef, NO_TTL, type QueueName, type VhostName } from '@warren/kernel'
import { delayQueueName, type QueueRecord } from '@warren/model'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { bodyOf, idOf } from '../mirror/checks/message-copy.ts'
import type { World } from '../world/world.ts'
import type { CarriedLedger } from './carried-ledger.ts'

export const VHOST = '/' as VhostName
export const LATER = 'later' as ExchangeName
/** The final destination of all messages. */
export const DUE = 'due' as QueueName
/** This queue has no consumer. Its messages wait for an operator, like dead-lettered ones. */
export const PARKED = 'parked' as QueueName
/** This queue refuses all messages. */
export const FULL = 'full' as QueueName
export const DELAY_MS_MAX = 3_000
const DEFAULT_EXCHANGE = '' as ExchangeName
const RESUBSCRIBE_MS = 60
const MOVED_AT_ONCE = 8
const OPERATION_GAP_MS = 200
/** A slice may hold only one move, and a long recovery leaves thousands of parked messages. */
const EMPTYING_GAP_MS = 10

export interface CarriedDependencies {
  readonly world: World
  readonly ledger: CarriedLedger
  /** Publishing has stopped, and operators move the remaining messages. */
  isEnding: boolean
}

export class CarriedClients implements ConfirmParts {
  readonly #application: SimBroker
  readonly #dependencies: CarriedDependencies
  /** The outstanding confirms by sequence number. A failed publish is removed. */
  readonly #awaited = new Map<number, number>()
  #sequence = 0

  constructor(application: SimBroker, dependencies: CarriedDependencies) {
    this.#application = application
    this.#dependencies = dependencies
  }

  begin(): void {
    this.#again(40, () => this.#publish())
    this.#operateAfter(OPERATION_GAP_MS)
    this.#subscribe()
  }

  expect(sequence: number, parts: number): void {
    this.#awaited.set(sequence, Math.max(parts, 1))
    if (parts === 0) this.partDone(sequence)
  }

  partDone(sequence: number): void {
    const left = this.#awaited.get(sequence)
    if (left === undefined) return
    this.#awaited.set(sequence, left - 1)
    if (left > 1) return
    this.#dependencies.world.note('confirm', this.#idOf(sequence))
    this.#dependencies.ledger.confirmed(this.#idOf(sequence))
  }

  partFailed(sequence: number, failure: PartFailure): void {
    this.#application.recordNack(failure)
    this.#awaited.delete(sequence)
  }

  #publish(): void {
    const { world, ledger, isEnding } = this.#dependencies
    const delayMs = world.chance(0.6) ? 1 + world.random.below(DELAY_MS_MAX) : undefined
    const record = this.#queue(delayMs === undefined ? PARKED : delayQueueName(LATER))
    if (isEnding || record === undefined) return
    this.#sequence += 1
    const id = this.#idOf(this.#sequence)
    world.note('publish', id, delayMs)
    ledger.published(id, delayMs, [record.name, DUE])
    const headers = plainToTable(delayMs === undefined ? {} : { 'x-delay': world.chance(0.5) ? delayMs : `${delayMs}` })
    const body = Buffer.from(bodyOf(id, 30 + world.random.below(600)), 'latin1')
    const writer = new ByteWriter()
    encodeContent({ exchange: LATER, routingKey: DUE, properties: { deliveryMode: 2, headers }, body }, writer)
    const message = new MessageRef()
    takeContent(message, writer.buffer, 0, writer.length)
    const { directory } = this.#application
    const effectiveDelayMs = delayMs === undefined ? NO_TTL : directory.dispatcher.delayFor(headers)
    publishDelayed(directory.dispatcher, [directory.get(record)], message, effectiveDelayMs, this, this.#sequence)
  }

  #subscribe(): void {
    const record = this.#queue(DUE)
    const again = (): void => this.#after(RESUBSCRIBE_MS, () => this.#subscribe())
    if (record === undefined) {
      again()
      return
    }
    const queue = this.#application.directory.get(record)
    const name = this.#idOf(0)
    const sink: ConsumerSink = {
      hasCredit: () => true,
      cancelled: again,
      deliver: (index, isRedelivered, source, start, end) => {
        const id = idOf(copyBody(source, start, end))
        this.#dependencies.world.note('deliver', name, id, isRedelivered)
        this.#dependencies.ledger.arrived(id, isRedelivered, this.#application.id)
        this.#after(10, () => queue.settle(index, 'ack'))
      },
    }
    const client = { consumerTag: name, connectionId: name, channelName: name, user: 'guest' }
    queue.consume(
      { ...client, sink, noAck: false, exclusive: false, priority: 0, arguments: [], prefetch: 0 },
      (result) => {
        if (!result.ok) again()
      },
    )
  }

  #operateAfter(gapMsMax: number): void {
    this.#after(gapMsMax, () => {
      const isEmptying = this.#operate() && this.#dependencies.isEnding
      this.#operateAfter(isEmptying ? EMPTYING_GAP_MS : OPERATION_GAP_MS)
    })
  }

  /**
   * Inspects, moves or deletes some messages of a local queue. Some moves go to the queue that refuses them. Returns
   * whether it has found a message.
   */
  #operate(): boolean {
    const { world, isEnding } = this.#dependencies
    const record = this.#queue(isEnding || world.chance(0.7) ? PARKED : delayQueueName(LATER))
    const local = record === undefined ? undefined : this.#application.directory.localQueue(record.uid)
    if (local === undefined) return false
    const waiting = local.peek().near(0, false, 200)
    const first = isEnding ? 0 : world.random.below(waiting.length + 1)
    const to = isEnding ? DUE : world.pick([DUE, DUE, DUE, FULL, 'nowhere', undefined] as const)
    for (const index of isEnding ? waiting : waiting.slice(first, first + MOVED_AT_ONCE)) {
      if (local.operator.mover.hasCapacity()) local.operator.mover.move(this.#request(index, to))
    }
    return waiting.length > 0
  }

  /** Without `to` the message is only inspected. */
  #request(index: LogIndex, to: QueueName | 'nowhere' | undefined): Parameters<MessageMover['move']>[0] {
    const { world, ledger } = this.#dependencies
    let id = ''
    const way = { exchange: DEFAULT_EXCHANGE, extraKeys: [], headers: EMPTY_TABLE }
    const targetOf = ({ source, contentStart, contentEnd }: PeekedMessage): MoveTarget | 'nowhere' | undefined => {
      id = idOf(copyBody(source, contentStart, contentEnd))
      if (to === DUE || to === 'nowhere') ledger.handling(id)
      if (to === DUE) ledger.moving(id)
      return to === undefined || to === 'nowhere' ? (to as 'nowhere' | undefined) : { ...way, routingKey: to }
    }
    const done = (outcome: MoveOutcome): void => {
      world.note('move', id, to, outcome)
      if (outcome === 'moved' && to === FULL) world.fail(`${id} is let go, although ${FULL} takes nothing`)
      if (outcome === 'absent' && to === DUE && id !== '') ledger.notMoved(id)
      if (outcome === 'moved' && to === 'nowhere') ledger.deleted(id)
      else if (outcome === 'moved' || outcome === 'refused') ledger.counts[outcome] += 1
    }
    return { index, isCopy: false, targetOf, done }
  }

  #queue(name: QueueName): QueueRecord | undefined {
    return this.#application.metadata().queue(VHOST, name)
  }

  #idOf(sequence: number): string {
    return `${this.#application.id}${this.#application.incarnation}:${sequence}`
  }

  #again(gapMsMax: number, act: () => void): void {
    this.#after(gapMsMax, () => {
      act()
      this.#again(gapMsMax, act)
    })
  }

  #after(msMax: number, act: () => void): void {
    this.#application.timers.after(this.#dependencies.world.between(1, msMax), () => {
      if (this.#application.takesRequests) act()
      else this.#after(msMax, act)
    })
  }
}
