/**
 * The counts of a node's refusals, and the recent ones with their clients and queues.
 *
 * REFUSALS-1 Each cause has a list of its own, so a frequent cause displaces no other. Within a full list, the vhost with
 * the most entries loses its oldest one.
 * REFUSALS-2 Repeated refusals of one client and queue share an entry. An entry refers to no connection or queue, and its
 * text has a limit, so the history has a fixed maximum size.
 * REFUSALS-3 A vhost adds at most one entry per millisecond to a full list. The other refusals are only counted, so that
 * a flood of drops in many queues costs little more than one in a single queue.
 * REFUSALS-4 An entry keeps the addresses and ids of its latest messages in a fixed space, and never a body.
 */
import type { Clock } from '../clock.ts'
import type { Cause } from './causes.ts'
import type { RefusalEvent, RefusalOutcome } from './refusal-recorder.ts'
import { RefusedMessages } from './refused-messages.ts'

/** For each cause. With the limits of the detail and the messages, a list takes half a megabyte at most. */
export const REFUSAL_ENTRIES_MAX = 50
/** An error may quote a client's input. */
const DETAIL_CHARACTERS_MAX = 300

/** A text that is unknown is empty. */
export interface RefusalEntry {
  readonly cause: Cause
  readonly outcome: RefusalOutcome
  readonly vhost: string
  /** `vhost` is empty because that vhost was deleted. */
  readonly isOfDeletedVhost: boolean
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

type Entry = { -readonly [Field in keyof RefusalEntry]: RefusalEntry[Field] } & {
  /** The position of its latest refusal among all refusals. */
  order: number
  messages: RefusedMessages | undefined
}

interface VhostHistory {
  readonly counts: Record<RefusalOutcome, number>
  /** By connection name, or by queue name if the entry has no client. */
  readonly entries: Map<string, Entry[]>
  size: number
  /** REFUSALS-3. When a new entry of this vhost last displaced another. */
  displacedAtMs: number
}

interface CauseHistory {
  /** It includes deleted vhosts, so it never decreases. */
  total: number
  readonly byVhost: Map<string, VhostHistory>
  /** The vhosts that have entries, and the number of those entries. */
  readonly listed: Set<VhostHistory>
  size: number
}

const OUTCOMES: readonly RefusalOutcome[] = ['nack', 'drop', 'close', 'closeChannel', 'cancel']

export class RefusalHistory {
  readonly #clock: Clock
  readonly #byCause = new Map<Cause, CauseHistory>()
  #order = 0

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /**
   * Hot for a queue with a TTL or a length limit. If the caller `hasMessage`, and that message is to be kept, this
   * returns the list to which the caller adds it.
   */
  add(event: RefusalEvent, hasMessage = false): RefusedMessages | undefined {
    const { cause, outcome, queue, client, detail = '', count = 1 } = event
    const history = this.#historyOf(cause)
    const vhost = queue?.vhost ?? client?.vhost ?? ''
    const ofVhost = vhostHistoryOf(history, vhost)
    ofVhost.counts[outcome] += count
    history.total += count

    const wallMs = this.#clock.wallMs()
    let entry = repeatedEntry(ofVhost, event)
    if (entry === undefined) {
      if (history.size >= REFUSAL_ENTRIES_MAX) {
        if (ofVhost.displacedAtMs === wallMs) return undefined // A flood of refusals is only counted.
        ofVhost.displacedAtMs = wallMs
        removeOldest(history, largestVhost(history, ofVhost))
      }
      entry = entryOf(event, vhost, wallMs)
      insert(history, ofVhost, entry)
    }

    this.#order += 1
    entry.order = this.#order
    entry.count += count
    entry.lastAtMs = wallMs
    // The copy is needed because a slice of a string keeps the whole string in memory.
    if (entry.detail !== detail) entry.detail = [...detail.slice(0, DETAIL_CHARACTERS_MAX)].join('')

    if (!hasMessage) return undefined
    entry.messages ??= new RefusedMessages()
    return entry.messages.admit(wallMs) ? entry.messages : undefined
  }

  totalOf(cause: Cause): number {
    return this.#byCause.get(cause)?.total ?? 0
  }

  *counts(): Iterable<RefusalCount> {
    for (const [cause, { byVhost }] of this.#byCause) {
      for (const [vhost, { counts }] of byVhost)
        for (const outcome of OUTCOMES) if (counts[outcome] > 0) yield { cause, vhost, outcome, count: counts[outcome] }
    }
  }

  /** The entries of each cause, the oldest first. */
  *entries(): Iterable<RefusalEntry> {
    for (const { entry } of this.withMessages()) if (entry.count > 0) yield entry
  }

  /** As `entries`, and also those that only name messages, whose count is 0. */
  *withMessages(): Iterable<{ readonly entry: RefusalEntry; readonly messages: RefusedMessages | undefined }> {
    for (const { listed } of this.#byCause.values()) {
      const entries = [...listed].flatMap(entriesOf).sort((one, other) => one.order - other.order)
      for (const { messages, ...entry } of entries) yield { entry, messages }
    }
  }

  /** The refusals of deleted vhosts no longer belong to any, because a new vhost of that name may have other users. */
  forgetVhosts(exists: (vhost: string) => boolean): void {
    for (const history of this.#byCause.values()) {
      for (const [vhost, deleted] of history.byVhost) {
        if (vhost === '' || exists(vhost)) continue
        const rest = vhostHistoryOf(history, '')
        for (const outcome of OUTCOMES) rest.counts[outcome] += deleted.counts[outcome]
        history.byVhost.delete(vhost)
        history.listed.delete(deleted)
        history.size -= deleted.size
        for (const entry of entriesOf(deleted)) insert(history, rest, { ...entry, vhost: '', isOfDeletedVhost: true })
      }
    }
  }

  #historyOf(cause: Cause): CauseHistory {
    const known = this.#byCause.get(cause)
    if (known !== undefined) return known
    const history: CauseHistory = { total: 0, byVhost: new Map(), listed: new Set(), size: 0 }
    this.#byCause.set(cause, history)
    return history
  }
}

function vhostHistoryOf({ byVhost }: CauseHistory, vhost: string): VhostHistory {
  const known = byVhost.get(vhost)
  if (known !== undefined) return known
  const counts = { nack: 0, drop: 0, close: 0, closeChannel: 0, cancel: 0 }
  const created: VhostHistory = { counts, entries: new Map(), size: 0, displacedAtMs: -1 }
  byVhost.set(vhost, created)
  return created
}

function entriesOf({ entries }: VhostHistory): Entry[] {
  return [...entries.values()].flat()
}

function entryOf({ cause, outcome, queue, client }: RefusalEvent, vhost: string, wallMs: number): Entry {
  return {
    cause,
    outcome,
    vhost,
    isOfDeletedVhost: false,
    queue: queue?.name ?? '',
    connection: client?.connection ?? '',
    clientName: client?.name ?? '',
    protocol: client?.protocol ?? '',
    user: client?.user ?? '',
    detail: '',
    count: 0,
    firstAtMs: wallMs,
    lastAtMs: wallMs,
    order: 0,
    messages: undefined,
  }
}

/** REFUSALS-2. Returns the entry that the event repeats, if any. */
function repeatedEntry({ entries }: VhostHistory, { outcome, queue, client }: RefusalEvent): Entry | undefined {
  const name = queue?.name ?? ''
  const connection = client?.connection ?? ''
  const user = client?.user ?? ''
  const candidates = entries.get(connection || name)
  if (candidates === undefined) return undefined
  for (const entry of candidates) {
    const isSameClient = entry.connection === connection && entry.user === user
    if (entry.queue === name && isSameClient && entry.outcome === outcome && !entry.isOfDeletedVhost) return entry
  }
  return undefined
}

function insert(history: CauseHistory, ofVhost: VhostHistory, entry: Entry): void {
  const key = entry.connection || entry.queue
  const others = ofVhost.entries.get(key)
  if (others === undefined) ofVhost.entries.set(key, [entry])
  else others.push(entry)
  ofVhost.size += 1
  history.size += 1
  history.listed.add(ofVhost)
}

function removeOldest(history: CauseHistory, ofVhost: VhostHistory): void {
  let oldest: Entry | undefined
  for (const entries of ofVhost.entries.values())
    for (const entry of entries) if (oldest === undefined || entry.order < oldest.order) oldest = entry
  if (oldest === undefined) return

  const key = oldest.connection || oldest.queue
  const others = ofVhost.entries.get(key)?.filter((entry) => entry !== oldest) ?? []
  if (others.length === 0) ofVhost.entries.delete(key)
  else ofVhost.entries.set(key, others)
  ofVhost.size -= 1
  history.size -= 1
  if (ofVhost.size === 0) history.listed.delete(ofVhost)
}

/** REFUSALS-1. Of vhosts with equally many entries, `own` if it is among them, or else the one that was listed first. */
function largestVhost({ listed }: CauseHistory, own: VhostHistory): VhostHistory {
  let largest = own
  for (const other of listed) if (other.size > largest.size) largest = other
  return largest
}
