/**
 * Replays the history of an `x-recent-history` exchange to each new binding. The leader of the history queue does this.
 */
import { contentRoutingKey } from '@warren/codec'
import { copyUnits, type ExchangeName, type Position, type QueueUid, type VhostName } from '@warren/kernel'
import { type BindingRecord, historyQueueName, type QueueRecord } from '@warren/model'
import { type Forwarded, forwardedFrom } from './forwarded-message.ts'
import { InternalPublisher, type PublishingDependencies } from './internal-publisher.ts'
import { PublishQueue } from './publish-queue.ts'

const DEFAULT_EXCHANGE = '' as ExchangeName
/** About 3,000 small messages. A history of this size precedes the reply to the bind, and thus the next publish. */
const IMMEDIATE_SLICES = 16

/** The internal queue in which an exchange keeps its history. */
interface HistoryQueue {
  readonly record: QueueRecord
  deliverNow(): void
  forEachStored(after: number, take: (index: number, position: Position) => void): void
}

interface HistoryCopy extends Forwarded {
  readonly content: Buffer
}

export class BindingHistory {
  readonly #dependencies: PublishingDependencies
  readonly #localQueue: (uid: QueueUid) => HistoryQueue | undefined
  readonly #publisher: InternalPublisher
  readonly #queue: PublishQueue

  constructor(dependencies: PublishingDependencies, localQueue: (uid: QueueUid) => HistoryQueue | undefined) {
    this.#dependencies = dependencies
    this.#localQueue = localQueue
    this.#publisher = new InternalPublisher(dependencies)
    this.#queue = new PublishQueue(dependencies, this.#publisher, IMMEDIATE_SLICES)
  }

  /** Called for every new binding. */
  bound(binding: BindingRecord): void {
    const { vhost, source, destination } = binding
    const { current: metadata } = this.#dependencies.metadata
    if (metadata.exchange(vhost, source)?.type !== 'x-recent-history') return
    const record = metadata.queue(vhost, historyQueueName(source))
    const history = record === undefined ? undefined : this.#localQueue(record.uid)
    if (history === undefined || destination.name === history.record.name) return
    const positions: Position[] = []
    history.deliverNow() // Enforces the history's length limit first.
    history.forEachStored(0, (_, position) => positions.push(position))
    for (const position of positions) this.#dependencies.messageLog.retain(position, 1)
    this.#replay(history.record, binding, positions, 0)
  }

  #publish(vhost: VhostName, destination: BindingRecord['destination'], { content, ...forwarded }: HistoryCopy): void {
    const isToQueue = destination.kind === 'queue'
    const message = {
      ...forwarded,
      vhost,
      exchange: isToQueue ? DEFAULT_EXCHANGE : destination.name,
      routingKey: isToQueue ? destination.name : contentRoutingKey(content, 0),
      ended: () => {}, // A queue that is unavailable misses the history.
    }
    this.#publisher.publish(message, content, 0, content.length)
  }

  /** Publishes and releases the messages from `from` on. Their positions are retained. */
  #replay(history: QueueRecord, binding: BindingRecord, positions: readonly Position[], from: number): void {
    const { messageLog } = this.#dependencies
    let next = from
    this.#queue.add(binding.vhost, () => {
      const position = positions[next]
      if (position === undefined) return false

      const isDamaged = messageLog.damage.has(position)
      if (!isDamaged && !messageLog.isInMemory(position)) {
        messageLog.fetch(position, () => this.#replay(history, binding, positions, next))
        return false
      }

      if (!isDamaged) this.#publish(binding.vhost, binding.destination, this.#copy(history, position))
      messageLog.release(position)
      next += 1
      return next < positions.length
    })
  }

  /** A publish may move the log's memory, so it must not read from there. */
  #copy(history: QueueRecord, position: Position): HistoryCopy {
    const { messageLog, scheduler } = this.#dependencies
    messageLog.locate(position)
    const { buffer, recordStart, contentStart, contentEnd } = messageLog.located
    scheduler.charge(copyUnits(contentEnd - contentStart))
    const content = Buffer.from(buffer.subarray(contentStart, contentEnd))
    return { ...forwardedFrom(history, buffer, recordStart), content }
  }
}
