/**
 * The messages of a loss probe, and the losses that are allowed. The history forks at most once: by a partition, or
 * by the failure of the link between two sites.
 *
 * SIM-LOSS-1 A confirmed message that any running node has is never deleted unannounced. It may go only if a client
 * acknowledges it, a limit drops it for the publishes of its own side or for its age, a newer value of its key replaces
 * it, or a command names the loss.
 * SIM-LOSS-2 A command loses no more than its dry run named.
 */
import type { HistoryPoint, Metadata } from '@warren/model'
import type { World } from '../world/world.ts'
import { LENGTH_MAX, type ProbeQueue, RETAINED_MIN } from './probe-queues.ts'

/** The side of the messages from before the fork. */
export const SHARED = 'shared'
const KEYS = ['tea', 'milk', 'rice']

export interface ProbeMessage {
  readonly id: string
  /** Counts the publishes of all sides. */
  readonly sequence: number
  readonly queue: ProbeQueue
  readonly side: string
  /** The next entry in the history of its publisher's node. Only that of the winning side survives the merge. */
  readonly point: HistoryPoint
  /** Only a compacted stream uses it. */
  readonly key: string
  /** True time. Infinity until it is confirmed. */
  confirmedMs: number
  mayBeGone: boolean
}

/** The messages that a read of the queues must find. */
export interface Expectation {
  /** Begins a failure's text: the rule, and the event that has lost a message. */
  readonly cause: string
  /** The confirmed messages that need not be there yet, or any more. */
  readonly isExempt?: (message: ProbeMessage) => boolean
  /** The most exempt messages that a queue may lack. */
  readonly missingMax?: (queue: ProbeQueue) => number
}

export class LossLedger {
  readonly #world: World
  readonly #messages = new Map<string, ProbeMessage>()

  constructor(world: World) {
    this.#world = world
  }

  /** The number of messages that a side can add to a `limited` queue without exceeding the limit. */
  capacity(queue: ProbeQueue, side: string): number {
    return LENGTH_MAX - this.#onSide(queue, side).length
  }

  publish(queue: ProbeQueue, side: string, { lineage, appliedIndex }: Metadata): ProbeMessage {
    const sequence = this.#messages.size
    const id = `${side}:${sequence}`
    const key = this.#world.pick(KEYS) ?? ''
    const point = { lineage, index: appliedIndex + 1 }
    const message = { id, sequence, queue, side, point, key, confirmedMs: Number.POSITIVE_INFINITY, mayBeGone: false }
    this.#messages.set(id, message)

    const beyondRetention = queue.kind === 'sized' ? this.#onSide(queue, side).slice(0, -RETAINED_MIN) : []
    for (const older of beyondRetention) older.mayBeGone = true
    return message
  }

  find(queue: ProbeQueue, id: string): ProbeMessage {
    const message = this.#messages.get(id)
    return message?.queue === queue ? message : this.#world.fail(`no client has published ${id} to ${queue.name}`)
  }

  allowLoss(isAllowed: (message: ProbeMessage) => boolean): void {
    for (const message of this.#messages.values()) message.mayBeGone ||= isAllowed(message)
  }

  /** Compares the messages that were `read` from a queue, in their order, with those that `metadata`'s cluster owes. */
  problems(
    queue: ProbeQueue,
    read: readonly ProbeMessage[],
    { cause, isExempt = () => false, missingMax = () => Number.POSITIVE_INFINITY }: Expectation,
    metadata: Metadata,
  ): readonly string[] {
    const isFound = (message: ProbeMessage): boolean => {
      if (queue.kind !== 'compacted') return read.includes(message)
      const current = read.findLast(({ key }) => key === message.key)
      return current !== undefined && !replaces(message, current, metadata)
    }
    const missing = this.#of(queue).filter((each) => isConfirmed(each) && !each.mayBeGone && !isFound(each))
    // Compaction may have deleted all but the last value of each key before a dry run counted them.
    const missingCount = queue.kind === 'compacted' ? new Set(missing.map(({ key }) => key)).size : missing.length
    const lost = missingCount > missingMax(queue) ? missing : missing.filter((each) => !isExempt(each))
    if (lost.length === 0) return []

    const textOf = ({ id, key }: ProbeMessage): string => (queue.kind === 'compacted' ? `${key}=${id}` : id)
    const name = `${queue.name} (${queue.type} ${JSON.stringify(queue.limits)})`
    return [`${cause}: ${name} has lost [${lost.map(textOf)}], and has [${read.map(textOf)}]`]
  }

  #of(queue: ProbeQueue): readonly ProbeMessage[] {
    return [...this.#messages.values()].filter((message) => message.queue === queue)
  }

  #onSide(queue: ProbeQueue, side: string): readonly ProbeMessage[] {
    return this.#of(queue).filter((message) => message.side === SHARED || message.side === side)
  }
}

function isConfirmed({ confirmedMs }: ProbeMessage): boolean {
  return Number.isFinite(confirmedMs)
}

/**
 * Whether `newer` must be the value of its key rather than `older`. An unconfirmed message may be stored at any later
 * time. The clocks of two sides differ, so a later value of the losing side need not prevail over the winning side's.
 */
function replaces(newer: ProbeMessage, older: ProbeMessage, winner: Metadata): boolean {
  if (newer.sequence <= older.sequence || !isConfirmed(older)) return false
  return older.side === SHARED || older.side === newer.side || winner.includes(newer.point)
}
