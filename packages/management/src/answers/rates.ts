/**
 * Rates and history of counters. A counter is sampled only when a request reads it, at most every five seconds
 * (RabbitMQ's interval). A rate is the change between the last two samples.
 */
import type { Json } from '@warren/model'
import { badRequest } from '../http/refusal.ts'

const INTERVAL_MS = 5_000
/** How long samples are kept, and counters that no request reads. */
const HISTORY_MS = 600_000
/** The maximum number of samples of one counter in a response. */
const SAMPLES_MAX = 1_000

export type Counters = { readonly [name: string]: number }
type Snapshot = { readonly atMs: number; readonly counters: Counters }
type Subject = { readonly snapshots: Snapshot[]; rates: Counters }

/** A query requests history with `<group>_age` and `<group>_incr`, in seconds. */
export type HistoryGroup = 'lengths' | 'msg_rates' | 'data_rates' | 'node_stats'
interface Range {
  readonly ageMs: number
  readonly stepMs: number
}

export class Rates {
  /** Milliseconds since 1970. */
  readonly #now: () => number
  readonly #subjects = new Map<string, Subject>()
  #sweptAtMs = 0

  constructor(now: () => number) {
    this.#now = now
  }

  /** Records a sample if one is due. `query` selects the history; without it there are only rates. */
  of(key: string, counters: Counters, query?: URLSearchParams): Growth {
    const nowMs = this.#now()
    const subject = this.#subjects.get(key) ?? this.#enter(key, nowMs)
    const { snapshots } = subject
    const last = snapshots.at(-1)
    if (last === undefined) snapshots.push({ atMs: nowMs, counters })
    else if (nowMs - last.atMs >= INTERVAL_MS) {
      subject.rates = growth(last.counters, counters, (nowMs - last.atMs) / 1000)
      snapshots.push({ atMs: nowMs, counters })
      // One sample older than the history is kept, as the start of its first interval.
      while (snapshots.length > 2 && nowMs - (snapshots[1] as Snapshot).atMs > HISTORY_MS) snapshots.shift() // looks.length > 2.
    }
    return new Growth({ rates: subject.rates, snapshots, nowMs, query })
  }

  clear(): void {
    this.#subjects.clear()
  }

  #enter(key: string, nowMs: number): Subject {
    if (nowMs - this.#sweptAtMs > HISTORY_MS) {
      this.#sweptAtMs = nowMs
      for (const [known, { snapshots }] of this.#subjects) {
        if (nowMs - (snapshots.at(-1)?.atMs ?? 0) > HISTORY_MS) this.#subjects.delete(known)
      }
    }
    const subject: Subject = { snapshots: [], rates: {} }
    this.#subjects.set(key, subject)
    return subject
  }
}

function growth(before: Counters, now: Counters, seconds: number): Counters {
  const rates: Record<string, number> = {}
  for (const [name, count] of Object.entries(now)) {
    rates[name] = Math.round(((count - (before[name] ?? count)) / seconds) * 100) / 100
  }
  return rates
}

interface GrowthFacts {
  readonly rates: Counters
  readonly snapshots: readonly Snapshot[]
  readonly nowMs: number
  readonly query: URLSearchParams | undefined
}

/** Returns the rates of an object's counters, with the history that the request asks for. */
export type GrowthOf = (key: string, counters: Counters) => Growth

/** The rates and history of one object's counters. */
export class Growth {
  readonly #facts: GrowthFacts

  constructor(facts: GrowthFacts) {
    this.#facts = facts
  }

  /** The change per second of each counter. */
  get rates(): Counters {
    return this.#facts.rates
  }

  /** The value to report for a rate that is not known yet. */
  get unknown(): 0 | null {
    return unknownRate(this.#facts.query)
  }

  /**
   * Returns each counter `X` with its `X_details`. `first` supplies rates until there are two samples. Throws
   * HttpRefusal for an invalid range.
   */
  details(counters: Counters, group: HistoryGroup, first: Counters = {}): Record<string, Json> {
    const range = rangeOf(this.#facts.query, group)
    const fields: Record<string, Json> = {}
    for (const [name, count] of Object.entries(counters)) {
      const grown = this.#facts.rates[name]
      // A message counter that decreased was reset: a consumer tag was reused, or the queue's leader changed.
      const wasReset = group === 'msg_rates' && grown !== undefined && grown < 0
      const rate = (wasReset ? undefined : grown) ?? first[name] ?? this.unknown
      fields[name] = count
      fields[`${name}_details`] = range === undefined ? { rate } : { rate, ...this.#history(name, range) }
    }
    return fields
  }

  /** Newest first, at multiples of the step, and not earlier than the first sample. */
  #history(name: string, { ageMs, stepMs }: Range): { readonly [name: string]: Json } {
    const { snapshots, nowMs } = this.#facts
    const samples: { readonly sample: number; readonly timestamp: number }[] = []
    let at = snapshots.length - 1
    const newestMs = Math.floor(nowMs / stepMs) * stepMs
    for (let timestamp = newestMs; timestamp >= newestMs - ageMs; timestamp -= stepMs) {
      while (at >= 0 && (snapshots[at] as Snapshot).atMs >= timestamp + INTERVAL_MS) at -= 1 // Within bounds.
      const snapshot = snapshots[at]
      if (snapshot === undefined) break
      samples.push({ sample: interpolate(snapshot, snapshots[at + 1], { name, timestamp }), timestamp })
    }
    const [newest, oldest] = [samples[0], samples.at(-1)]
    if (newest === undefined || oldest === undefined) return { samples: [] }
    const seconds = (newest.timestamp - oldest.timestamp) / 1000
    const sum = samples.reduce((total, { sample }) => total + sample, 0)
    return {
      avg: sum / samples.length,
      avg_rate: seconds === 0 ? 0 : (newest.sample - oldest.sample) / seconds,
      samples,
    }
  }
}

/** RabbitMQ reports an unknown rate as 0, and its clients expect a number. */
export function unknownRate(query: URLSearchParams | undefined): 0 | null {
  return query?.get('unknown_rates') === 'null' ? null : 0
}

/** Interpolates linearly, so that a gap between samples does not appear as a spike. */
function interpolate(
  before: Snapshot,
  after: Snapshot | undefined,
  { name, timestamp }: { readonly name: string; readonly timestamp: number },
): number {
  const first = before.counters[name] ?? 0
  if (after === undefined || timestamp <= before.atMs) return first
  const last = after.counters[name] ?? first
  return Math.round(first + ((last - first) * (timestamp - before.atMs)) / (after.atMs - before.atMs))
}

function rangeOf(query: URLSearchParams | undefined, group: HistoryGroup): Range | undefined {
  const [age, step] = [query?.get(`${group}_age`), query?.get(`${group}_incr`)]
  if (age == null || step == null) return undefined
  // A value that is not a number is ignored (RabbitMQ).
  if (!/^-?\d+$/.test(age) || !/^-?\d+$/.test(step)) return undefined
  const [ageMs, stepMs] = [Number(age) * 1000, Number(step) * 1000]
  const isRange = Number.isSafeInteger(ageMs) && Number.isSafeInteger(stepMs) && ageMs > 0 && stepMs > 0
  if (isRange && ageMs / stepMs <= SAMPLES_MAX) return { ageMs, stepMs }
  throw badRequest(`Invalid range parameters: age ${age}, incr ${step}`)
}
