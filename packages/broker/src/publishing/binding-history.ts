/**
 * Replays the history of an `x-recent-history` exchange to each new binding. The leader of the history queue does this.
 */
import { contentRoutingKey } from '@warren/codec'
import type { ExchangeName, Position, QueueUid, VhostName } from '@warren/kernel'
import { type BindingRecord, historyQueueName, type QueueRecord } from '@warren/model'
import { InternalPublisher, type PublishingDependencies } from './internal-publisher.ts'

const DEFAULT_EXCHANGE = '' as ExchangeName

/** The internal queue in which an exchange keeps its history. */
interface HistoryQueue {
  readonly record: QueueRecord
  deliverNow(): void
  forEachStored(after: number, take: (index: number, position: Position) => void): void
}

export class BindingHistory {
  readonly #dependencies: PublishingDependencies
  readonly #localQueue: (uid: QueueUid) => HistoryQueue | undefined
  readonly #publisher: InternalPublisher

  constructor(dependencies: PublishingDependencies, localQueue: (uid: QueueUid) => HistoryQueue | undefined) {
    this.#dependencies = dependencies
    this.#localQueue = localQueue
    this.#publisher = new InternalPublisher(dependencies)
  }

  /** Called for every new binding. */
  bound({ vhost, source, destination }: BindingRecord): void {
    const { metadata } = this.#dependencies.metadata
    if (metadata.exchange(vhost, source)?.type !== 'x-recent-history') return
    const record = metadata.queue(vhost, historyQueueName(source))
    const history = record === undefined ? undefined : this.#localQueue(record.uid)
    if (history === undefined || destination.name === history.record.name) return
    const positions: Position[] = []
    history.deliverNow() // Enforces the history's length limit first.
    history.forEachStored(0, (_, position) => positions.push(position))
    for (const position of positions) this.#dependencies.messageLog.retain(position, 1)
    this.#copy(positions, [], (contents) => {
      for (const content of contents) this.#publish(vhost, destination, content)
    })
  }

  #publish(vhost: VhostName, destination: BindingRecord['destination'], content: Buffer): void {
    const isToQueue = destination.kind === 'queue'
    const message = {
      vhost,
      exchange: isToQueue ? DEFAULT_EXCHANGE : destination.name,
      routingKey: isToQueue ? destination.name : contentRoutingKey(content, 0),
      ended: () => {}, // A queue that is unavailable misses the history.
    }
    this.#publisher.publish(message, content, 0, content.length)
  }

  /**
   * Copies and releases the messages. They are copied before any is published, because a publish may move the log's
   * memory.
   */
  #copy(positions: readonly Position[], copied: Buffer[], done: (contents: readonly Buffer[]) => void): void {
    const { messageLog } = this.#dependencies
    for (const [i, position] of positions.entries()) {
      const isDamaged = messageLog.damage.has(position)
      if (!isDamaged && !messageLog.isInMemory(position)) {
        messageLog.fetch(position, () => this.#copy(positions.slice(i), copied, done))
        return
      }
      if (!isDamaged) {
        messageLog.locate(position)
        const { buffer, contentStart, contentEnd } = messageLog.located
        copied.push(Buffer.from(buffer.subarray(contentStart, contentEnd)))
      }
      messageLog.release(position)
    }
    done(copied)
  }
}
