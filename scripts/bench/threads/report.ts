// Prints the rows of the `threads` benchmark. Each figure is the median of a broker's samples.
import type { Cost } from '../pinned/cost.ts'
import type { Latency } from './rows.ts'

interface Broker {
  readonly name: string
  /** One thread makes the broker's decisions, so its time limits the rate. */
  readonly hasMainThread: boolean
}

const NAME_WIDTH = 19

export function printCosts(row: string, costs: ReadonlyMap<Broker, readonly Cost[]>): void {
  const [[base, first] = []] = costs
  if (base === undefined || first === undefined) return
  console.log(`${row}: µs of CPU time. The ratio divides by ${base.name}, and the gain is the inverse.`)
  for (const [{ name, hasMainThread }, own] of costs) {
    const [main, all] = [median(own, 'mainThreadMicros'), median(own, 'micros')]
    const ofAll = `all threads ${text(all)}, ratio ${text(all / median(first, 'micros'))}`
    const ofMain = `; main thread ${text(main)}, gain ${text(median(first, 'mainThreadMicros') / main)}`
    console.log(`  ${name.padEnd(NAME_WIDTH)} ${ofAll}${hasMainThread ? ofMain : ''}`)
  }
}

export function printLatencies(row: string, latencies: ReadonlyMap<Broker, readonly Latency[]>): void {
  const [[base, first] = []] = latencies
  if (base === undefined || first === undefined) return
  console.log(`${row}: µs until a confirm. The difference is to ${base.name}.`)
  for (const [{ name }, own] of latencies) {
    const p50 = median(own, 'p50Micros')
    const difference = text(p50 - median(first, 'p50Micros'))
    const figures = `median ${text(p50)}, difference ${difference}; p99 ${text(median(own, 'p99Micros'))}`
    console.log(`  ${name.padEnd(NAME_WIDTH)} ${figures}`)
  }
}

function median<Key extends string>(samples: readonly Readonly<Record<Key, number>>[], key: Key): number {
  return samples.map((sample) => sample[key]).sort((a, b) => a - b)[samples.length >> 1] ?? Number.NaN
}

function text(value: number): string {
  return String(Number(value.toPrecision(3))).padStart(6)
}
