/**
 * A stream's parts of two-phase commits, at its leader: the acknowledgements and rejections of its groups' members
 * (decision 0053). Each part is a tracking state, so every later leader continues it.
 *
 * SETTLE-1 A part is prepared only for the holder of the current generation. So of two members that received the same
 * message, only one commits its result.
 * SETTLE-2 A group gets no new holder while it has a prepared part. The part ends only with the decision of the
 * commit's coordinator, which the stream queries until it has a response.
 * SETTLE-3 A request is answered only after a write that followed it is committed. A replaced leader would otherwise
 * report a part as applied that only its successor has.
 * SETTLE-4 Rewinding or deleting a group cancels its prepared settlements, as if the commit had come first.
 * SETTLE-5 A commit whose only part is this stream is checked and applied in one write. Repeating it changes nothing.
 */

import type { GroupReply, GroupSettlement, SettledRanges, SettlementRequest, StreamPart } from '@warren/broker'
import { mergeRanges } from '@warren/broker'
import type { QueueUid, Timer, Timers } from '@warren/kernel'
import { INTERNAL_STREAM_STATES } from '@warren/model'
import { type GroupStore, isSame } from './group-store.ts'

const PREFIX = INTERNAL_STREAM_STATES.preparedCommit
const INQUIRY_INTERVAL_MS = 1_000
/** Every write of a group's state includes its ranges. This many take about 100 KB. */
const RANGES_MAX = 4_096

/** The queues that store the decisions of commits. */
export interface CommitCoordinators {
  /** `done` receives true if the attempt will never be decided. */
  inquire(part: StreamPart, done: (isAborted: boolean) => void): void
  isDeleted(coordinator: QueueUid): boolean
}

interface SettlementDependencies {
  readonly timers: Timers
  readonly commits: CommitCoordinators
  /** A part of this group has ended. */
  ended(group: string): void
}

export class PreparedSettlements {
  readonly #store: GroupStore
  readonly #dependencies: SettlementDependencies
  /** By the name of their state. */
  readonly #parts = new Map<string, { part: StreamPart; inquiry: Timer }>()

  constructor(store: GroupStore, states: ReadonlyMap<string, string>, dependencies: SettlementDependencies) {
    this.#store = store
    this.#dependencies = dependencies
    for (const [name, text] of states) {
      if (name.startsWith(PREFIX)) this.#add(name, JSON.parse(text) as StreamPart) // Only `#write` stores these names.
    }
  }

  /** Whether the group has a prepared part. It then gets no new holder. */
  isPending(group: string): boolean {
    return [...this.#parts.values()].some(({ part }) => part.settlements.some((each) => each.group === group))
  }

  /** The caller sends the reply once the store's writes are committed. */
  answer(request: SettlementRequest): GroupReply {
    const name = `${PREFIX}${request.id} ${request.attempt}`
    if (request.kind === 'prepare' || request.kind === 'commit') {
      const settlements = this.#admit(request.text)
      if (typeof settlements === 'string') return { obstacle: settlements }
      if (request.kind === 'commit') {
        this.#apply(settlements)
        this.#write(name, undefined) // SETTLE-3 requires a write also if nothing has changed.
        return {}
      }
      const { id, attempt, coordinator, epoch } = request
      const part = { id, attempt, coordinator, epoch, settlements }
      this.#write(name, part)
      this.#add(name, part)
      return {}
    }
    const part = this.#parts.get(name)?.part
    const isApplied = request.kind === 'apply'
    if (isApplied) this.#apply(part?.settlements ?? [])
    this.#end(name)
    if (!isApplied || part !== undefined) return {}
    // `CommitServer`, SERVE-4
    return this.#dependencies.commits.isDeleted(request.coordinator) ? { obstacle: 'unavailable' } : { isAbsent: true }
  }

  /** Cancels the group's prepared settlements, as if the commit had come before its rewind or deletion. */
  cancel(group: string): void {
    for (const [name, entry] of this.#parts) {
      const settlements = entry.part.settlements.filter((each) => each.group !== group)
      if (settlements.length === entry.part.settlements.length) continue
      entry.part = { ...entry.part, settlements }
      this.#write(name, entry.part)
    }
  }

  close(): void {
    for (const { inquiry } of this.#parts.values()) inquiry.cancel()
    this.#parts.clear()
  }

  /** The settlements to store, or why the stream refuses them. */
  #admit(text: string): readonly GroupSettlement[] | 'reassigned' | 'scattered' {
    const settlements: GroupSettlement[] = []
    // Only `TwoPhaseCommit` writes this text.
    for (const settlement of JSON.parse(text) as GroupSettlement[]) {
      const { holder, generation, isRewound } = this.#store.state(settlement.group)
      const isHolder = isSame(holder, settlement.member) && generation === settlement.generation
      if (!isHolder) return 'reassigned' // Of two members that received a message, only one commits its result.
      if (isRewound === true) continue
      const { finished = [], rejected = [] } = this.#merged(settlement)
      if (finished.length + rejected.length > RANGES_MAX) return 'scattered'
      settlements.push(settlement)
    }
    return settlements
  }

  #apply(settlements: readonly GroupSettlement[]): void {
    for (const settlement of settlements) {
      const { group, position, missed } = settlement
      if (position > (this.#store.position(group) ?? -1)) this.#store.write(group, { missed }, position)
      this.#store.write(group, this.#merged(settlement))
    }
  }

  #merged({ group, position, finished, rejected }: GroupSettlement): SettledRanges {
    const state = this.#store.state(group)
    return {
      finished: mergeRanges(position, finished.concat(state.finished ?? [])),
      rejected: mergeRanges(position, rejected.concat(state.rejected ?? [])),
    }
  }

  #add(name: string, part: StreamPart): void {
    const { timers, commits } = this.#dependencies
    const inquireLater = (): Timer =>
      timers.after(INQUIRY_INTERVAL_MS, () =>
        commits.inquire(part, (isAborted) => {
          if (this.#parts.get(name) !== entry) return
          if (isAborted) this.#end(name)
          else entry.inquiry = inquireLater()
        }),
      )
    const entry = { part, inquiry: inquireLater() }
    this.#parts.get(name)?.inquiry.cancel() // A request is repeated after a broken connection.
    this.#parts.set(name, entry)
  }

  #end(name: string): void {
    const entry = this.#parts.get(name)
    this.#parts.delete(name)
    this.#write(name, undefined)
    entry?.inquiry.cancel()
    for (const { group } of entry?.part.settlements ?? []) this.#dependencies.ended(group)
  }

  #write(name: string, part: StreamPart | undefined): void {
    this.#store.track([{ kind: 'state', name, value: part && JSON.stringify(part) }])
  }
}
