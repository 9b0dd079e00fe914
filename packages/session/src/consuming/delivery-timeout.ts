/**
 * Enforces the delivery acknowledgement timeout. No time is stored per delivery: the last tag is noted at each check,
 * and a tag up to that of an expired note has timed out.
 */
import { tableLookup } from '@warren/codec'
import { present } from '@warren/kernel'
import { CONSUMER_TIMEOUT, type QueueRecord } from '@warren/model'
import type { TimeoutSetting } from '../node/session-error.ts'
import type { Consumer } from './consumer.ts'
import type { Deliveries } from './deliveries.ts'

/** The interval between two checks of a channel. */
export const TIMEOUT_CHECK_MS = 60_000
/** Covers two hours. Beyond that older notes are thinned out, and a delivery times out somewhat late. */
const NOTES_MAX = 120

/** Checks once a minute would end such a timeout far too late. Checks every five seconds cover twice this time. */
const SHORT_TIMEOUT_MS = 300_000

export interface AppliedTimeout {
  readonly timeoutMs: number
  readonly setting: TimeoutSetting
}

/** The timeout that each consumer has exceeded, oldest delivery first. The key for basic.get is undefined. */
type TimedOut = ReadonlyMap<Consumer | undefined, AppliedTimeout>

/** A delivery that has used this part of its timeout is reported, so that an operator can still increase the timeout. */
const REPORTED_SHARE = 0.8

/** A consumer's oldest delivery that is close to its timeout. The tag of basic.get is empty. */
export interface LateDelivery extends AppliedTimeout {
  readonly queue: QueueRecord
  readonly consumerTag: string
  readonly unackedMs: number
}

const NONE: TimedOut = new Map()

export class DeliveryTimeout {
  readonly #timeoutMs: number | undefined
  /** Oldest first. */
  #notes: readonly { readonly atMs: number; readonly lastTag: number }[] = []

  /** The default for queues without their own timeout; undefined is no limit. */
  constructor(timeoutMs: number | undefined) {
    this.#timeoutMs = timeoutMs
  }

  /** O(unacknowledged). */
  check(nowMs: number, deliveries: Deliveries): TimedOut {
    const { oldestTag, lastTag } = deliveries
    if (oldestTag === 0) {
      this.#notes = []
      return NONE
    }
    const notes = [...this.#notes.filter((note) => note.lastTag >= oldestTag), { atMs: nowMs, lastTag }]
    this.#notes = notes.length <= NOTES_MAX ? notes : notes.filter((_, i) => i % 2 === 0 || i > NOTES_MAX / 2)
    /** The newest expired tag for each timeout. */
    const expired = new Map<number, number>()
    const timedOut = new Map<Consumer | undefined, AppliedTimeout>()
    deliveries.findUnacked((tag, { record }, _index, consumer) => {
      const timeoutMs = this.#timeoutMsOf(record, consumer)
      if (timeoutMs === undefined) return
      const expiredTag = expired.get(timeoutMs) ?? this.#lastTagBefore(nowMs - timeoutMs)
      expired.set(timeoutMs, expiredTag)
      if (tag <= expiredTag && !timedOut.has(consumer)) timedOut.set(consumer, this.#applied(record, consumer))
    })
    return timedOut
  }

  /** O(consumers). */
  hasShortTimeout(deliveries: Deliveries): boolean {
    if (deliveries.unackedCount === 0) return false
    return deliveries.unackedSources().some(({ queue, consumer }) => {
      const timeoutMs = this.#timeoutMsOf(queue.record, consumer)
      return timeoutMs !== undefined && timeoutMs <= SHORT_TIMEOUT_MS
    })
  }

  /** O(consumers), unless the channel's oldest delivery is old enough for one of its timeouts. */
  lateDeliveries(nowMs: number, deliveries: Deliveries): readonly LateDelivery[] {
    if (deliveries.unackedCount === 0) return []
    const isLate = (unackedMs: number, queue: QueueRecord, consumer: Consumer | undefined): boolean =>
      unackedMs >= (this.#timeoutMsOf(queue, consumer) ?? Number.POSITIVE_INFINITY) * REPORTED_SHARE
    const oldestMs = this.unackedMs(deliveries.oldestTag, nowMs)
    if (!deliveries.unackedSources().some(({ queue, consumer }) => isLate(oldestMs, queue.record, consumer))) return []

    const late: LateDelivery[] = []
    /** The consumers whose oldest delivery has been visited. The queue stands for basic.get. */
    const visited = new Set<Consumer | QueueRecord>()
    deliveries.findUnacked((tag, { record: queue }, _index, consumer) => {
      if (visited.has(consumer ?? queue)) return
      visited.add(consumer ?? queue)
      const unackedMs = this.unackedMs(tag, nowMs)
      if (!isLate(unackedMs, queue, consumer)) return
      late.push({ queue, consumerTag: consumer?.options.tag ?? '', unackedMs, ...this.#applied(queue, consumer) })
    })
    return late
  }

  /** The minimum age of the delivery; it may be up to a minute older. */
  unackedMs(tag: number, nowMs: number): number {
    const note = this.#notes.find(({ lastTag }) => lastTag >= tag)
    return note === undefined ? 0 : nowMs - note.atMs
  }

  /** The consumer's argument takes precedence over the queue's timeout, and that over the node's. */
  #timeoutMsOf(queue: QueueRecord, consumer: Consumer | undefined): number | undefined {
    return consumer?.options.timeoutMs ?? queue.settings.consumerTimeoutMs ?? this.#timeoutMs
  }

  /** The timeout of a delivery that has one, with its source. */
  #applied(queue: QueueRecord, consumer: Consumer | undefined): AppliedTimeout {
    return { timeoutMs: present(this.#timeoutMsOf(queue, consumer)), setting: settingOf(queue, consumer) }
  }

  #lastTagBefore(timeMs: number): number {
    return this.#notes.findLast(({ atMs }) => atMs <= timeMs)?.lastTag ?? 0
  }
}

function settingOf(queue: QueueRecord, consumer: Consumer | undefined): TimeoutSetting {
  if (consumer?.options.timeoutMs !== undefined) return 'consumer argument x-consumer-timeout'
  const { consumerTimeoutMs } = queue.settings
  if (consumerTimeoutMs === undefined) return 'configuration key consumer_timeout'

  // The queue's timeout is the smaller of its argument and its policy.
  const field = tableLookup(queue.arguments, CONSUMER_TIMEOUT.argument)
  const isArgument = field !== undefined && CONSUMER_TIMEOUT.type.readArgument(field) === consumerTimeoutMs
  return isArgument ? 'queue argument x-consumer-timeout' : 'policy key consumer-timeout'
}
