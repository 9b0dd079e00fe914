/** Checks that a leader delivers ready messages of a higher priority first. */
import type { QueueHandle } from '@warren/broker'
import { DEFAULT_PRIORITY, STRICT_PRIORITY_MAX } from '@warren/queue'
import type { World } from '../../world/world.ts'
import type { Entry } from './queue-ledger.ts'

/** The message that was delivered last. */
interface Last {
  readonly copy: string
  readonly level: number
  readonly levelMax: number | undefined
  /** The number of the event. */
  readonly at: number
  /** The event of the first delivery with this `levelMax`, if an earlier delivery had a different one. */
  readonly changedAt: number | undefined
}

export class HandOuts {
  readonly #world: World
  readonly #last = new WeakMap<QueueHandle, Last>()

  constructor(world: World) {
    this.#world = world
  }

  /** A requeued message is exempt, because it may have been unacked during the previous delivery. */
  check(queue: QueueHandle, entry: Entry, redelivered: boolean): void {
    if (queue.kind !== 'local') return // Other nodes receive deliveries after a delay.
    if (goesFirst(queue, redelivered)) return
    const level = levelOf(queue, entry)
    const last = this.#last.get(queue)
    // If two leaders enqueued the message, it is unknown since when this one has had it.
    const wasThere = entry.indexes.length === 1 && entry.takenAt < (last?.at ?? 0)
    const { priorityMax, hasStrictPriorities } = queue.record.settings
    const levelMax = hasStrictPriorities === true ? STRICT_PRIORITY_MAX : priorityMax

    // During the simulator event that changes its order, a queue first makes the deliveries that were due in the former order.
    const at = this.#world.ran
    const changedAt = last === undefined || levelMax === last.levelMax ? last?.changedAt : at
    const isComparable = last !== undefined && changedAt !== at && changedAt !== last.at
    if (isComparable && !redelivered && level > last.level && wasThere) {
      const [name, before] = [queue.record.name, `${last.copy} of ${last.level}`]
      this.#world.fail(`queue ${name} delivers ${entry.copy} of priority ${level} after ${before}, and had both`)
    }
    this.#last.set(queue, { copy: entry.copy, level, levelMax, at, changedAt })
  }
}

/** The effective priority in that queue. */
export function levelOf({ record }: QueueHandle, { priority }: Entry): number {
  const { priorityMax = 0, hasStrictPriorities } = record.settings
  if (hasStrictPriorities === true) return Math.min(priority ?? DEFAULT_PRIORITY, STRICT_PRIORITY_MAX)
  return Math.min(priority ?? 0, priorityMax)
}

/** True if the message may have been requeued in a queue that delivers such messages first, whatever their priority. */
export function goesFirst({ record }: QueueHandle, redelivered: boolean): boolean {
  return redelivered && record.settings.hasStrictPriorities === true
}
