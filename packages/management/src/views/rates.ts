/**
 * Rates and history of counters. A sample is recorded when a request or the `StatisticsSampler` reads the counters,
 * at most every five seconds (RabbitMQ's interval). A rate is the growth between the last two samples. The second sample
 * may follow the first after one second, so that a subject which only requests sample soon has a rate.
 *
 * Memory is bounded per subject: samples older than ten minutes are thinned, and a run of unchanged samples is stored
 * as its first and last.
 */
import type { Counted, Rate } from '@warren/operations/types'
import { badRequest } from '../http/http-error.ts'

export const INTERVAL_MS = 5_000
/** A shorter interval would make the first rate depend on single messages, and on how long a request takes. */
const FIRST_INTERVAL_MS = 1_000
export const HOUR_MS = 3_600_000
export const DAY_MS = 24 * HOUR_MS
/** How long samples keep their full resolution. Also the default retention. */
export const RECENT_MS = 600_000
/** The resolution of older samples: up to an hour old, and beyond. */
const HOUR_STEP_MS = 60_000
const DAY_STEP_MS = 300_000
/** A script may poll once a minute, and the console polls at least every 30 seconds. */
const GAP_MS_MAX = 90_000
/** Samples in one response, for each counter. */
const SAMPLES_MAX = 1_000

export type Counters = { readonly [name: string]: number }
/** The time, then the values in the order of the subject's `names`. An array needs less memory than an object. */
type Sample = readonly [atMs: number, ...values: number[]]

interface Subject {
  /** Only ever appended to, so older samples may be shorter. */
  names: readonly string[]
  /** Oldest first. */
  readonly samples: Sample[]
  retentionMs: number
}

/** A query selects history with `<group>_age` and `<group>_incr`, in seconds. */
type HistoryGroup = 'lengths' | 'msg_rates' | 'data_rates' | 'node_stats'
interface Range {
  readonly ageMs: number
  readonly stepMs: number
}

export class Rates {
  /** Unix time in milliseconds. */
  readonly #now: () => number
  readonly #subjects = new Map<string, Subject>()
  /** Subjects of one kind share their list of names. */
  readonly #nameLists = new Map<string, readonly string[]>()
  #sweptAtMs = 0

  constructor(now: () => number) {
    this.#now = now
  }

  /**
   * Records the counters and returns their rates, with the history that `query` selects. Partial counters are not
   * recorded, because they would show as a dip followed by a false peak.
   */
  of(key: string, counters: Counters, query?: URLSearchParams, isPartial = false): Growth {
    const nowMs = this.#now()
    const subject = isPartial ? this.#subject(key, nowMs) : this.#record(key, counters, nowMs, RECENT_MS)
    return new Growth({ subject, counters, nowMs, query })
  }

  /** Records the counters, and keeps the subject's history for at least `retentionMs`. */
  record(key: string, counters: Counters, retentionMs: number): void {
    this.#record(key, counters, this.#now(), retentionMs)
  }

  has(key: string): boolean {
    return this.#subjects.has(key)
  }

  forget(key: string): void {
    this.#subjects.delete(key)
  }

  clear(): void {
    this.#subjects.clear()
  }

  #record(key: string, counters: Counters, nowMs: number, retentionMs: number): Subject {
    const subject = this.#subject(key, nowMs)
    subject.retentionMs = Math.max(subject.retentionMs, retentionMs)
    const { samples } = subject
    const last = samples.at(-1)
    const intervalMs = samples.length === 1 ? FIRST_INTERVAL_MS : INTERVAL_MS
    if (last !== undefined && nowMs - last[0] < intervalMs) return subject
    const added = Object.keys(counters).filter((name) => !subject.names.includes(name))
    if (added.length > 0) subject.names = this.#shared([...subject.names, ...added])
    // `concat` allocates the exact length, whereas a spread leaves spare capacity.
    const sample = [nowMs].concat(subject.names.map((name) => counters[name] ?? Number.NaN)) as unknown as Sample
    if (hasSameValues(sample, last) && hasSameValues(sample, samples.at(-2))) samples.pop()
    samples.push(sample)
    thin(subject, nowMs)
    return subject
  }

  #subject(key: string, nowMs: number): Subject {
    const subject = this.#subjects.get(key) ?? this.#enter(key, nowMs)
    const { samples } = subject
    // After the clock steps back, the history moves with it. Otherwise nothing is recorded until the clock catches up.
    const aheadMs = (samples.at(-1)?.[0] ?? nowMs) - nowMs
    if (aheadMs > 0) for (const [i, [atMs, ...values]] of samples.entries()) samples[i] = [atMs - aheadMs, ...values]
    return subject
  }

  #shared(names: readonly string[]): readonly string[] {
    const key = names.join()
    const shared = this.#nameLists.get(key) ?? names
    this.#nameLists.set(key, shared)
    return shared
  }

  #enter(key: string, nowMs: number): Subject {
    if (nowMs - this.#sweptAtMs > RECENT_MS) {
      this.#sweptAtMs = nowMs
      for (const [known, { samples, retentionMs }] of this.#subjects) {
        if (nowMs - (samples.at(-1)?.[0] ?? 0) > retentionMs) this.#subjects.delete(known)
      }
    }
    const subject: Subject = { names: [], samples: [], retentionMs: 0 }
    this.#subjects.set(key, subject)
    return subject
  }
}

function hasSameValues(sample: Sample, other: Sample | undefined): boolean {
  return other !== undefined && sample.every((value, index) => index === 0 || Object.is(value, other[index]))
}

/** Drops expired samples, and old ones whose neighbours are within one step. One expired sample stays to interpolate from. */
function thin({ samples, retentionMs }: Subject, nowMs: number): void {
  let retainedCount = 0
  for (let index = 0; index < samples.length - 1; index += 1) {
    const [sample, next] = [samples[index] as Sample, samples[index + 1] as Sample] // Within bounds.
    const ageMs = nowMs - sample[0]
    if (ageMs <= RECENT_MS) {
      samples.splice(retainedCount, index - retainedCount)
      return
    }
    const gapMs = retainedCount === 0 ? Number.POSITIVE_INFINITY : next[0] - (samples[retainedCount - 1] as Sample)[0]
    if (nowMs - next[0] > retentionMs || gapMs <= (ageMs > HOUR_MS ? DAY_STEP_MS : HOUR_STEP_MS)) continue
    samples[retainedCount] = sample
    retainedCount += 1
  }
  samples.splice(retainedCount, samples.length - 1 - retainedCount)
}

interface GrowthFacts {
  readonly subject: Subject
  /** The current values, which may be newer than the last sample. */
  readonly counters: Counters
  readonly nowMs: number
  readonly query: URLSearchParams | undefined
}

/** Bound to one request, whose query may select history. */
export type GrowthOf = (key: string, counters: Counters, isPartial?: boolean) => Growth

/** The rates and history of one subject at one moment. */
class Growth {
  readonly #facts: GrowthFacts
  /** Per second, by counter. Empty until there are two samples. */
  readonly rates: Counters

  constructor(facts: GrowthFacts) {
    this.#facts = facts
    this.rates = latestRates(facts.subject)
  }

  /** The value reported for a rate that is not known yet. */
  get unknown(): 0 | null {
    return unknownRate(this.#facts.query)
  }

  /** Each counter `X` with its `X_details`. `first` supplies rates until there are two samples. Throws HttpError for an invalid range. */
  details(counters: Counters, group: HistoryGroup, first: Counters = {}): Counted {
    const range = rangeOf(this.#facts.query, group)
    const fields: Record<string, number | Rate> = {}
    for (const [name, count] of Object.entries(counters)) {
      const grown = this.rates[name]
      // A message counter falls when it restarts: a consumer tag is reused, or a queue gets another leader.
      const isReset = group === 'msg_rates' && grown !== undefined && grown < 0
      const rate = (isReset ? undefined : grown) ?? first[name] ?? this.unknown
      fields[name] = count
      fields[`${name}_details`] = range === undefined ? { rate } : { rate, ...this.#history(name, range) }
    }
    return fields
  }

  /** Newest first, at whole steps of the clock, interpolated between the recorded samples. */
  #history(name: string, { ageMs, stepMs }: Range) {
    const { subject, counters, nowMs } = this.#facts
    const column = subject.names.indexOf(name) + 1
    const points = subject.samples
      .map((sample) => ({ atMs: sample[0], value: column === 0 ? Number.NaN : (sample[column] ?? Number.NaN) }))
      .filter(({ value }) => !Number.isNaN(value))
    const current = { atMs: nowMs, value: counters[name] ?? 0 }
    const newestMs = Math.floor(nowMs / stepMs) * stepMs
    const samples: { readonly sample: number; readonly timestamp: number }[] = []
    let after = current
    for (let timestamp = newestMs; timestamp >= newestMs - ageMs; timestamp -= stepMs) {
      while (points.length > 0 && (points.at(-1)?.atMs ?? 0) > timestamp) after = points.pop() ?? after
      const before = points.at(-1)
      if (before === undefined || isUnobserved(subject, before, after)) break
      const share = timestamp === before.atMs ? 0 : (timestamp - before.atMs) / (after.atMs - before.atMs)
      samples.push({ sample: Math.round(before.value + (after.value - before.value) * share), timestamp })
    }
    // A subject that was first sampled within the current step still reports one value.
    const [newest = { sample: current.value, timestamp: newestMs }] = samples
    if (samples.length === 0) samples.push(newest)
    const oldest = samples.at(-1) ?? newest
    const seconds = (newest.timestamp - oldest.timestamp) / 1000
    const sum = samples.reduce((total, { sample }) => total + sample, 0)
    return {
      avg: sum / samples.length,
      avg_rate: seconds === 0 ? 0 : (newest.sample - oldest.sample) / seconds,
      samples,
    }
  }
}

type Point = { readonly atMs: number; readonly value: number }

/** Whether a counter changed at an unknown time within a long gap. Interpolating it would show traffic that never was. */
function isUnobserved({ retentionMs }: Subject, before: Point, after: Point): boolean {
  // The gaps of a longer history come from thinning, and its charts say that they show averages.
  return retentionMs === RECENT_MS && after.atMs - before.atMs > GAP_MS_MAX && after.value !== before.value
}

function latestRates({ names, samples }: Subject): Counters {
  const [before, last] = [samples.at(-2), samples.at(-1)]
  const rates: Record<string, number> = {}
  if (before === undefined || last === undefined) return rates
  const seconds = (last[0] - before[0]) / 1000
  for (const [index, name] of names.entries()) {
    const growth = (last[index + 1] ?? Number.NaN) - (before[index + 1] ?? Number.NaN)
    if (!Number.isNaN(growth)) rates[name] = Math.round((growth / seconds) * 100) / 100
  }
  return rates
}

/** RabbitMQ reports an unknown rate as 0, and its clients expect a number. */
export function unknownRate(query: URLSearchParams | undefined): 0 | null {
  return query?.get('unknown_rates') === 'null' ? null : 0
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
