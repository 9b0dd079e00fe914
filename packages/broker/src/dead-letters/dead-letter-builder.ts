/**
 * Builds the dead-lettered messages of one queue: their content, their route, and the targets that they must skip.
 * `DeadLetterWriter` decides when they are published.
 */

import {
  ByteWriter,
  contentExchange,
  contentFrontEnd,
  type FieldTable,
  type FieldValue,
  tableLookup,
} from '@warren/codec'
import { assert, type ExchangeName, headRecentDeaths, type QueueName } from '@warren/kernel'
import {
  addressedQueueUids,
  droppedQueueName,
  isDelayQueue,
  isTransactionQueue,
  type KeepDroppedSettings,
  neverTakes,
  type QueueRecord,
  readTransactionHeaders,
  SCHEDULE_QUEUE,
  transactionOrigin,
} from '@warren/model'
import type { DeadMessage } from '@warren/queue'
import type { LocatedMessage } from '@warren/storage'
import type { BodyCopy } from '../publishing/body-copy.ts'
import { forwardedFrom } from '../publishing/forwarded-message.ts'
import type { OutgoingMessage, PublishingDependencies } from '../publishing/internal-publisher.ts'
import { type DeadLetter, type DeadLetterSource, writeDeadLetter, writeDueMessage } from './dead-letter.ts'
import { isCycle } from './death-record.ts'
import { returnsToSource } from './return-route.ts'

const DEFAULT_EXCHANGE = '' as ExchangeName

/** A dead-lettered message with its route, which may differ from the address in its content. */
export type RoutedDeadLetter = DeadLetter & Pick<OutgoingMessage, 'exchange' | 'ttlMs'>

type BuilderDependencies = Pick<PublishingDependencies, 'clock' | 'log' | 'metadata'>

export class DeadLetterBuilder {
  readonly #source: DeadLetterSource
  readonly #dependencies: BuilderDependencies
  readonly #writer = new ByteWriter()
  /** Set from `build` until `takeContent`. It is not part of the result, which outlives this buffer's contents. */
  #content: Buffer | undefined = undefined
  /** The warnings that have been logged, each of which is logged only once. */
  readonly #loggedWarnings = new Set<string>()

  constructor(source: DeadLetterSource, dependencies: BuilderDependencies) {
    this.#source = source
    this.#dependencies = dependencies
  }

  /**
   * Rewrites a stored message for the dead-letter exchange, or for the retention queue if `keepDropped` is given.
   * The caller must call `takeContent` next.
   */
  build(
    { index, ending }: DeadMessage,
    stored: LocatedMessage,
    bodyCopy: BodyCopy | undefined,
    keepDropped: KeepDroppedSettings | undefined,
  ): RoutedDeadLetter {
    const { settings, name } = this.#source.record
    const isRetained = keepDropped !== undefined
    const { buffer, contentStart, contentEnd } = this.#source.annotated(index, stored)

    // The exchange of a scheduled message is only looked up.
    const own = name === SCHEDULE_QUEUE ? (contentExchange(buffer, contentStart) as ExchangeName) : undefined
    const facts = {
      queue: name,
      ending,
      timeSeconds: Math.floor(this.#dependencies.clock.wallMs() / 1000),
      exchange: isRetained ? undefined : (own ?? settings.deadLetterExchange),
      routingKey: isRetained ? undefined : settings.deadLetterRoutingKey,
      ...forwardedFrom(this.#source.record, stored.buffer, stored.recordStart),
      recentDeaths: headRecentDeaths(stored.buffer, stored.recordStart),
    }

    this.#writer.reset()
    // Annotating an AMQP 1.0 message may change what follows its body.
    const body = buffer === stored.buffer ? bodyCopy : undefined
    const end = body === undefined ? contentEnd : contentFrontEnd(buffer, contentStart)
    const deadLetter = isDelayQueue(name)
      ? writeDueMessage(buffer, contentStart, end, facts, this.#writer, (headers) => this.#currentNames(headers))
      : writeDeadLetter(buffer, contentStart, end, facts, this.#writer)
    this.#content = body?.withFront(this.#writer.view()) ?? this.#writer.view()

    if (facts.exchange === undefined) return routeToDroppedQueue(deadLetter, name, keepDropped?.ms)
    return { ...deadLetter, exchange: facts.exchange }
  }

  /**
   * HELD-1. The present names of the queues that a scheduled message waits for, with undefined for one that was deleted or
   * never changed. After a restore, the schedule of a young cluster can have the same uid as that of the backup.
   */
  #currentNames(headers: FieldTable): readonly (string | undefined)[] {
    const { uid: schedule, name, vhost } = this.#source.record
    if (name !== SCHEDULE_QUEUE) return []
    return addressedQueueUids(headers, schedule).map((uid) => {
      const queue = this.#dependencies.metadata.current.queueByUid(uid)
      return queue?.vhost === vhost && queue.former !== undefined ? queue.name : undefined
    })
  }

  /** The content of the message just built. It is valid until `build`, `trim` or the release of its body copy. */
  takeContent(): Buffer {
    const content = this.#content
    assert(content !== undefined, 'a message is built before its content is taken')
    this.#content = undefined
    return content
  }

  /** Frees the buffer if a large message has made it grow. */
  trim(): void {
    this.#writer.trim()
  }

  /** Whether to skip a target with which the message would cycle, or wait in this queue, forever. `isBacklog`: EXPIRY-10. */
  isSkipped(deadLetter: RoutedDeadLetter, bodyBytes: number, target: QueueRecord, isBacklog: boolean): boolean {
    const { name, settings } = target
    const source = this.#source.record.name
    const header = (key: string): FieldValue | undefined => tableLookup(deadLetter.headers, key)
    // Only a scheduled message still has the address for which its publisher's permissions were checked.
    const origin = source === SCHEDULE_QUEUE ? transactionOrigin(name, deadLetter.exchange) : 'indirect'
    if (isDelayQueue(source) ? source === SCHEDULE_QUEUE && name === source : isCycle(deadLetter, name)) {
      this.#warnOnce('dead-letter cycle detected: messages are not sent to this target', name)
    } else if (
      isBacklog &&
      returnsToSource(this.#dependencies.metadata.current, this.#source.record, target, deadLetter)
    ) {
      this.#warnOnce(
        'dead-letter target leads back to the expired queue: its messages are not sent to this target',
        name,
      )
    } else if (neverTakes(settings, bodyBytes)) {
      this.#warnOnce('dead-lettered messages exceed the length limit of the target queue and are not sent to it', name)
    } else if (isTransactionQueue(name) && !readTransactionHeaders(header, bodyBytes, origin).ok) {
      this.#warnOnce(
        'dead-lettered messages are decisions or lack valid transaction headers, and are not sent to this target',
        name,
      )
    } else return false
    return true
  }

  #warnOnce(what: string, to: QueueName): void {
    if (this.#loggedWarnings.has(what)) return
    this.#loggedWarnings.add(what)
    const { vhost, name: queue } = this.#source.record
    this.#dependencies.log.warn(what, { vhost, queue, to })
  }
}

/** Routes the message to the retention queue of `source`. */
function routeToDroppedQueue(deadLetter: DeadLetter, source: QueueName, ttlMs: number | undefined): RoutedDeadLetter {
  const routed = { ...deadLetter, exchange: DEFAULT_EXCHANGE, routingKey: droppedQueueName(source), extraKeys: [] }
  return ttlMs === undefined ? routed : { ...routed, ttlMs }
}
