/**
 * The counts of a node's refusals, and the recent ones with their clients and queues.
 *
 * REFUSALS-1 Each cause has a list of its own, so a frequent cause displaces no other. Within a full list, the vhost with
 * the most entries loses its oldest one.
 * REFUSALS-2 Repeated refusals of one client and queue share an entry. An entry refers to no connection or queue, and its
 * text has a limit, so the history has a fixed maximum size.
 */
import type { Clock } from '../clock.ts'
import type { Cause } from './causes.ts'
import type { RefusalEvent, RefusalOutcome } from './refusal-recorder.ts'

/** For each cause. With the limit of the detail, all lists together take a few megabytes at most. */
export const REFUSAL_ENTRIES_MAX = 50
/** An error may quote a client's input. */
const DETAIL_CHARACTERS_MAX = 300

/** A text that is unknown is empty. */
export interface RefusalEntry {
  readonly cause: Cause
  readonly outcome: RefusalOutcome
  readonly vhost: string
  readonly queue: string
  readonly connection: string
  readonly clientName: string
  readonly protocol: string
  readonly user: string
  /** Of the latest refusal. */
  readonly detail: string
  readonly count: number
  /** In milliseconds since 1970. */
  readonly firstAtMs: number
  readonly lastAtMs: number
}

export interface RefusalCount {
  readonly cause: Cause
  readonly vhost: string
  readonly outcome: RefusalOutcome
  readonly count: number
}

type Entry = { -readonly [Field in keyof RefusalEntry]: RefusalEntry[Field] }

interface CauseHistory {
  /** It includes deleted vhosts, so it never decreases. */
  total: number
  readonly byVhost: Map<string, Map<RefusalOutcome, number>>
  /** The entry with the latest refusal is the last. */
  readonly entries: Entry[]
}

export class RefusalHistory {
  readonly #clock: Clock
  readonly #byCause = new Map<Cause, CauseHistory>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  add(event: RefusalEvent): void {
    const { cause, outcome, queue, client, detail = '', count = 1 } = event
    const history = this.#historyOf(cause)
    const vhost = queue?.vhost ?? client?.vhost ?? ''
    const counts = history.byVhost.get(vhost) ?? new Map<RefusalOutcome, number>()
    if (counts.size === 0) history.byVhost.set(vhost, counts)
    counts.set(outcome, (counts.get(outcome) ?? 0) + count)
    history.total += count

    const wallMs = this.#clock.wallMs()
    const entry = moveToEnd(history.entries, event, vhost) ?? append(history.entries, entryOf(event, vhost, wallMs))
    entry.count += count
    entry.lastAtMs = wallMs
    // The copy is needed because a slice of a string keeps the whole string in memory.
    if (entry.detail !== detail) entry.detail = [...detail.slice(0, DETAIL_CHARACTERS_MAX)].join('')
  }

  totalOf(cause: Cause): number {
    return this.#byCause.get(cause)?.total ?? 0
  }

  *counts(): Iterable<RefusalCount> {
    for (const [cause, { byVhost }] of this.#byCause) {
      for (const [vhost, counts] of byVhost)
        for (const [outcome, count] of counts) yield { cause, vhost, outcome, count }
    }
  }

  *entries(): Iterable<RefusalEntry> {
    for (const { entries } of this.#byCause.values()) yield* entries
  }

  /** The refusals of deleted vhosts no longer belong to any, because a new vhost of that name may have other users. */
  forgetVhosts(exists: (vhost: string) => boolean): void {
    for (const { byVhost, entries } of this.#byCause.values()) {
      for (const entry of entries) if (entry.vhost !== '' && !exists(entry.vhost)) entry.vhost = ''
      for (const [vhost, counts] of byVhost) {
        if (vhost === '' || exists(vhost)) continue
        const rest = byVhost.get('') ?? new Map<RefusalOutcome, number>()
        for (const [outcome, count] of counts) rest.set(outcome, (rest.get(outcome) ?? 0) + count)
        byVhost.set('', rest)
        byVhost.delete(vhost)
      }
    }
  }

  #historyOf(cause: Cause): CauseHistory {
    const known = this.#byCause.get(cause)
    if (known !== undefined) return known
    const history: CauseHistory = { total: 0, byVhost: new Map(), entries: [] }
    this.#byCause.set(cause, history)
    return history
  }
}

function entryOf({ cause, outcome, queue, client }: RefusalEvent, vhost: string, wallMs: number): Entry {
  return {
    cause,
    outcome,
    vhost,
    queue: queue?.name ?? '',
    connection: client?.connection ?? '',
    clientName: client?.name ?? '',
    protocol: client?.protocol ?? '',
    user: client?.user ?? '',
    detail: '',
    count: 0,
    firstAtMs: wallMs,
    lastAtMs: wallMs,
  }
}

/** REFUSALS-2. Returns the entry that the event repeats, if any. */
function moveToEnd(entries: Entry[], { outcome, queue, client }: RefusalEvent, vhost: string): Entry | undefined {
  const name = queue?.name ?? ''
  const connection = client?.connection ?? ''
  const user = client?.user ?? ''
  for (let at = entries.length - 1; at >= 0; at -= 1) {
    const entry = entries[at] as Entry // at < length.
    const isSameClient = entry.connection === connection && entry.user === user
    if (!isSameClient || entry.queue !== name || entry.vhost !== vhost || entry.outcome !== outcome) continue
    if (at < entries.length - 1) entries.copyWithin(at, at + 1).fill(entry, -1)
    return entry
  }
  return undefined
}

/** REFUSALS-1 */
function append(entries: Entry[], entry: Entry): Entry {
  entries.push(entry)
  if (entries.length <= REFUSAL_ENTRIES_MAX) return entry

  const largest = largestVhost(entries, entry.vhost)
  const oldest = entries.findIndex(({ vhost }) => vhost === largest)
  entries.splice(oldest, 1)
  return entry
}

/** Of vhosts with equally many entries, the one with the oldest entry. `likely` is checked first. */
function largestVhost(entries: readonly Entry[], likely: string): string {
  const likelySize = entries.reduce((size, { vhost }) => size + (vhost === likely ? 1 : 0), 0)
  if (2 * likelySize > entries.length) return likely

  const sizes = new Map<string, number>()
  for (const { vhost } of entries) sizes.set(vhost, (sizes.get(vhost) ?? 0) + 1)
  return [...sizes].reduce((largest, other) => (other[1] > largest[1] ? other : largest))[0]
}
