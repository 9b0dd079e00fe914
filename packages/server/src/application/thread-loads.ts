/** The part of the time for which the main thread and each I/O thread have had work, including waits for a core. */
import type { ThreadLoad } from '@warren/operations'
import type { IoThreadFacts } from '../listeners/threads/io-threads.ts'

export const LOAD_SAMPLE_MS = 5_000
/** The samples that span a minute. */
const SAMPLES_MAX = 13

interface LoadSources {
  nowMs(): number
  /** The main thread's busy time so far. */
  mainBusyMs(): number
  ioThreads(): readonly IoThreadFacts[]
}

/** The main thread comes first. */
type Sample = { readonly atMs: number; readonly busyMs: readonly number[] }

export class ThreadLoads {
  readonly #sources: LoadSources
  readonly #samples: Sample[] = []

  constructor(sources: LoadSources) {
    this.#sources = sources
    this.sample()
  }

  /** Call it every `LOAD_SAMPLE_MS`. */
  sample(): void {
    this.#samples.push(this.#now())
    if (this.#samples.length > SAMPLES_MAX) this.#samples.shift()
  }

  read(): readonly ThreadLoad[] {
    const now = this.#now()
    const ioThreads = this.#sources.ioThreads()
    const recent = this.#samples.at(-2) ?? this.#samples[0] ?? now
    const oldest = this.#samples.length === SAMPLES_MAX ? this.#samples[0] : undefined
    return now.busyMs.map((_, index) => ({
      name: index === 0 ? 'main' : `io-${index}`,
      load: loadBetween(recent, now, index),
      ...(oldest && { minuteLoad: loadBetween(oldest, now, index) }),
      ...(index > 0 && { connections: ioThreads[index - 1]?.connections ?? 0 }),
    }))
  }

  #now(): Sample {
    const { nowMs, mainBusyMs, ioThreads } = this.#sources
    return { atMs: nowMs(), busyMs: [mainBusyMs(), ...ioThreads().map(({ busyMs }) => busyMs)] }
  }
}

function loadBetween(from: Sample, to: Sample, index: number): number {
  const load = ((to.busyMs[index] ?? 0) - (from.busyMs[index] ?? 0)) / Math.max(1, to.atMs - from.atMs)
  return Math.round(Math.min(1, Math.max(0, load)) * 1000) / 1000
}
