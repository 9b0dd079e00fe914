/**
 * The durable state of a stream's groups, in its tracking entries. The position is stored where the stream protocol's
 * StoreOffset puts it: under the group's name, as the last offset that was processed.
 */

import type { CoordinatorHost, MemberId, SettledRanges } from '@warren/broker'
import { forgottenRemoval, isForgotten, mergeRanges } from '@warren/broker'
import type { TrackingEntry } from '@warren/codec'

/** Stored as JSON. */
export interface GroupState extends SettledRanges {
  /** The number of the last grant. */
  readonly generation: number
  readonly holder?: MemberId | undefined
  /** The position was set while the holder had the stream, so the holder's progress no longer counts. */
  readonly isRewound?: boolean | undefined
  /** The position is 0, which a stored offset cannot express. */
  readonly isAtStart?: boolean | undefined
  /** The position at which the group was created, if the stream had a standby replica then (PROMOTED-4). */
  readonly start?: number | undefined
  readonly missed: number
  readonly deliveredEnd: number
}

export const GROUP_STATE_PREFIX = 'group:'
const NEW_GROUP: GroupState = { generation: 0, missed: 0, deliveredEnd: 0 }

export class GroupStore {
  readonly #host: CoordinatorHost
  /** The callbacks that wait for the last write. Undefined once it is committed. */
  #waiting: (() => void)[] | undefined = undefined

  constructor(host: CoordinatorHost) {
    this.#host = host
  }

  /** The groups that have a state. */
  *coordinated(): Iterable<string> {
    for (const name of this.#host.tracking.states.keys()) {
      if (name.startsWith(GROUP_STATE_PREFIX)) yield name.slice(GROUP_STATE_PREFIX.length)
    }
  }

  state(group: string): GroupState {
    return parseGroupState(this.#host.state(GROUP_STATE_PREFIX + group))
  }

  position(group: string): number | undefined {
    const stored = this.#host.offset(group)
    if (stored !== undefined) return Math.min(Number(stored) + 1, Number.MAX_SAFE_INTEGER)
    return this.state(group).isAtStart === true ? 0 : undefined
  }

  /** Whether the group has no position only because retention had passed it (OBSOLETE-3). */
  isForgotten(group: string): boolean {
    return this.position(group) === undefined && isForgotten(group, (name) => this.#host.state(name))
  }

  /** Whether the group exists, or the limit of names lets the user create it. Call it before a group's first write. */
  admit(group: string, user: string | undefined): boolean {
    const host = this.#host
    return (host.offset(group) ?? host.state(GROUP_STATE_PREFIX + group)) !== undefined || host.admitName(user)
  }

  /** Writes whatever differs from the stored values. */
  write(group: string, changes: Partial<GroupState>, position?: number): void {
    const entries: TrackingEntry[] = []
    let state = { ...this.state(group), ...changes }
    if (position !== undefined && position !== this.position(group)) {
      entries.push({ kind: 'offset', name: group, value: position === 0 ? undefined : BigInt(position - 1) })
      const [finished, rejected] = [mergeRanges(position, state.finished), mergeRanges(position, state.rejected)]
      state = { ...state, isAtStart: position === 0 || undefined, finished, rejected }
    }
    const name = GROUP_STATE_PREFIX + group
    const value = JSON.stringify(state)
    if (value !== this.#host.state(name)) entries.push({ kind: 'state', name, value })
    if (entries.length > 0) this.track(entries)
  }

  delete(group: string): void {
    this.track([
      { kind: 'offset', name: group, value: undefined },
      { kind: 'state', name: GROUP_STATE_PREFIX + group, value: undefined },
      ...forgottenRemoval(group, (name) => this.#host.state(name)),
    ])
  }

  /** Calls `done` once all writes so far are committed, and never if this node stops leading first. */
  afterCommit(done: () => void): void {
    if (this.#waiting === undefined) done()
    else this.#waiting.push(done)
  }

  /** Writes the entries even if they change nothing. */
  track(entries: readonly TrackingEntry[]): void {
    const waiting: (() => void)[] = []
    this.#waiting = waiting
    this.#host.track(entries, () => {
      if (this.#waiting === waiting) this.#waiting = undefined
      for (const done of waiting) done()
    })
  }
}

export function parseGroupState(text: string | undefined): GroupState {
  return text === undefined ? NEW_GROUP : (JSON.parse(text) as GroupState) // Only `GroupStore` stores these names.
}

export function isSame(one: MemberId | undefined, other: MemberId | undefined): boolean {
  return one !== undefined && one.node === other?.node && one.incarnation === other.incarnation && one.id === other.id
}
