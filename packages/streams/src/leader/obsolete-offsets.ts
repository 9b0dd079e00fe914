/**
 * Drops stored offsets and groups that retention has passed, when a stream needs room for new names (decision 0083).
 * Only the leader decides. Its decision is a set of tracking entries, so every replica and every later leader has it.
 *
 * OBSOLETE-1 A name is dropped only if it says nothing about a message that the stream still has. That includes a
 * group's settled ranges, and the messages that it must receive as redelivered.
 * OBSOLETE-2 A group with a holder or a member is not dropped.
 * OBSOLETE-3 The chunk that drops a position also adds the name to the forgotten names. A consumer with such a name
 * continues at the stream's first message, exactly as it would have with its position.
 * OBSOLETE-4 Each replica applies retention by itself, so the chunk also truncates the head up to the dropped position.
 * A later leader could otherwise deliver messages that a transaction of the group has settled.
 */

import { forgottenPageOf, withForgotten } from '@warren/broker'
import type { TrackingEntry } from '@warren/codec'
import type { Clock } from '@warren/kernel'
import type { StreamLog } from '@warren/storage'
import { GROUP_STATE_PREFIX, parseGroupState } from '../groups/group-store.ts'

/** A search visits every name, so it is not repeated sooner unless retention has advanced. */
const SEARCH_INTERVAL_MS = 1_000

interface ObsoleteDependencies {
  readonly clock: Clock
  readonly log: () => Pick<StreamLog, 'firstOffset' | 'tracking'>
  /** Unlike the log, these two include the open chunk. */
  offset(name: string): bigint | undefined
  state(name: string): string | undefined
  hasMembers(group: string): boolean
  /** Appends the entries in one chunk. */
  track(entries: readonly TrackingEntry[]): void
}

interface Obsolete {
  readonly name: string
  readonly deletions: readonly TrackingEntry[]
  /** False for a group of single active consumers that never stored an offset. */
  readonly hasPosition: boolean
  /** The offset after the last message that the name says anything about. */
  readonly endOffset: number
}

export class ObsoleteOffsets {
  readonly #dependencies: ObsoleteDependencies
  /** The names that the last search found, the oldest last. Each is checked again before it is dropped. */
  #candidates: string[] = []
  #searched = { firstOffset: 0, atMs: Number.NEGATIVE_INFINITY }
  /** The highest head truncation that this leader has appended for OBSOLETE-4. */
  #head = 0

  constructor(dependencies: ObsoleteDependencies) {
    this.#dependencies = dependencies
  }

  /** Deletes `count` offsets and group states, or as many as are obsolete. Returns their number. */
  drop(count: number): number {
    const byPage = new Map<string, Obsolete[]>()
    const chosen = new Set<string>()
    let dropped = 0
    let hasSearched = false
    while (dropped < count) {
      // The checks may take longer than the interval, so a search for each empty list might never end.
      if (this.#candidates.length === 0 && !hasSearched) {
        this.#search()
        hasSearched = true
      }
      const name = this.#candidates.pop()
      if (name === undefined) break
      const obsolete = chosen.has(name) ? undefined : this.#check(name)
      if (obsolete === undefined) continue

      chosen.add(name)
      const page = forgottenPageOf(name)
      byPage.set(page, [...(byPage.get(page) ?? []), obsolete])
      dropped += obsolete.deletions.length
    }

    for (const [page, names] of byPage) this.#delete(page, names)
    return dropped
  }

  #search(): void {
    const { firstOffset, tracking } = this.#dependencies.log()
    const atMs = this.#dependencies.clock.nowMs()
    const isRecent = firstOffset === this.#searched.firstOffset && atMs < this.#searched.atMs + SEARCH_INTERVAL_MS
    if (firstOffset === 0 || isRecent) return
    this.#searched = { firstOffset, atMs }

    const found: string[] = []
    for (const [name, offset] of tracking.offsets) if (offset < firstOffset) found.push(name)
    for (const state of tracking.states.keys()) {
      if (!state.startsWith(GROUP_STATE_PREFIX)) continue
      const name = state.slice(GROUP_STATE_PREFIX.length)
      if (!tracking.offsets.has(name)) found.push(name)
    }
    this.#candidates = found.reverse()
  }

  /** Undefined if the name must stay. */
  #check(name: string): Obsolete | undefined {
    const dependencies = this.#dependencies
    const offset = dependencies.offset(name)
    const text = dependencies.state(GROUP_STATE_PREFIX + name)
    const { holder, isAtStart, deliveredEnd, finished = [], rejected = [] } = parseGroupState(text)
    if (holder !== undefined || dependencies.hasMembers(name)) return undefined

    const settledEnds = [...finished, ...rejected].map(([, end]) => end)
    const endOffset = Math.max(Number(offset ?? 0n) + 1, deliveredEnd, ...settledEnds)
    // The position still concerns a message that the stream has.
    if (endOffset > dependencies.log().firstOffset) return undefined

    const deletions: TrackingEntry[] = []
    if (offset !== undefined) deletions.push({ kind: 'offset', name, value: undefined })
    if (text !== undefined) deletions.push({ kind: 'state', name: GROUP_STATE_PREFIX + name, value: undefined })
    if (deletions.length === 0) return undefined // The name was deleted after the search.
    return { name, deletions, hasPosition: offset !== undefined || isAtStart === true, endOffset }
  }

  #delete(page: string, dropped: readonly Obsolete[]): void {
    const entries = dropped.flatMap(({ deletions }) => deletions)
    const names = dropped.filter(({ hasPosition }) => hasPosition).map(({ name }) => name)
    if (names.length > 0) {
      entries.push({ kind: 'state', name: page, value: withForgotten(this.#dependencies.state(page), names) })
    }

    const head = dropped.reduce((highest, { endOffset }) => Math.max(highest, endOffset), 0)
    if (head > this.#head) {
      // A later leader could otherwise deliver messages that a transaction of the group has settled.
      entries.push({ kind: 'head', name: '', value: BigInt(head) })
      this.#head = head
    }
    this.#dependencies.track(entries)
  }
}
