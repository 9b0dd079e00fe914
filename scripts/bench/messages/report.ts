// Prints the samples of one scenario: each system's median and range, and the ratio of the first system to each other.
import { median } from '@warren/testkit/operator'
import type { Sample } from './sample.ts'
import type { Scenario } from './scenarios.ts'

/** The samples of one system. Samples at the same index of two series form a pair. */
export interface Series {
  readonly system: string
  readonly samples: Sample[]
  /** Of each node, after the last sample. */
  residentMib: string
}

export function report(
  scenario: Pick<Scenario, 'name' | 'text' | 'figure' | 'neighbour'>,
  series: readonly Series[],
  options: { seconds: number; json: boolean },
): void {
  const { name, text, figure } = scenario
  const [ours = [], theirs = []] = series.map(({ samples }) => samples)
  if (options.json) {
    const { ratios, cpuRatios } = compare(ours, theirs, figure)
    const ratio = ratios.length === 0 ? undefined : median(ratios)
    const processorRatio = cpuRatios.length === 0 ? undefined : median(cpuRatios)
    const totals = { scenario: name, pairs: ours.length, seconds: options.seconds, ratio, processorRatio }
    console.log(JSON.stringify({ ...totals, ratios, systems: series.map(summary) }))
    return
  }
  console.log(`\n${name}: ${text}; ${ours.length} pairs of ${options.seconds} s`)
  for (const each of series) {
    const values = each.samples.map((sample) => sample[figure])
    const { deliverRateMedian, processorMicros, confirmP50Ms, confirmP99Ms, deliverP99Ms } = summary(each)
    const cpuRates = each.samples.map((sample) => 1_000_000 / sample.processorMicros)
    const parts = [
      each.system.padEnd(15),
      figure === 'rate' ? `${withRange(values, 0)} /s` : `${withRange(values, 2)} ms`,
      scenario.neighbour === undefined ? '' : `neighbour ${deliverRateMedian} /s`,
      figure === 'rate' ? `${withRange(cpuRates, 0)} per CPU second` : '',
      processorMicros > 0 ? `CPU ${processorMicros.toFixed(processorMicros < 2 ? 2 : 1)} us each` : '',
      confirmP50Ms > 0 ? `confirm p50 ${confirmP50Ms.toFixed(2)} ms, p99 ${confirmP99Ms.toFixed(2)} ms` : '',
      deliverP99Ms > 0 ? `delivery p99 ${deliverP99Ms.toFixed(2)} ms` : '',
      `RSS ${each.residentMib} MiB`,
    ]
    console.log(`  ${parts.filter((part) => part !== '').join('  ')}`)
  }
  for (const { system, samples } of series.slice(1)) {
    const { ratios, cpuRatios } = compare(ours, samples, figure)
    const cpu = cpuRatios.some((ratio) => ratio > 0) ? `; per CPU second ${withRange(cpuRatios, 2)}` : ''
    console.log(`  ratio ${series.length > 2 ? `to ${system} ` : ''}${withRange(ratios, 2)}${cpu}`)
  }
}

/** Above 1, the first system is better. */
function compare(
  ours: readonly Sample[],
  theirs: readonly Sample[],
  figure: Scenario['figure'],
): Record<'ratios' | 'cpuRatios', number[]> {
  const pairs = theirs.flatMap((other, i) => (ours[i] === undefined ? [] : [[ours[i], other] as const]))
  return {
    ratios: pairs.map(([own, other]) => (figure === 'rate' ? own.rate / other.rate : other[figure] / own[figure])),
    cpuRatios: pairs.map(([own, other]) => other.processorMicros / own.processorMicros).filter(Number.isFinite),
  }
}

interface Summary extends Omit<Required<Sample>, 'rate'> {
  readonly system: string
  readonly deliverRateMedian: number
  readonly perCpuSecond: number
  readonly deliverRateRange: readonly number[]
  readonly residentMib: string
}

function summary({ system, samples, residentMib }: Series): Summary {
  const medianOf = (figure: keyof Sample): number => median(samples.map((sample) => sample[figure] ?? 0))
  const processorMicros = medianOf('processorMicros')
  const rates = samples.map(({ rate }) => rate)
  return {
    system,
    deliverRateMedian: Math.round(median(rates)),
    deliverRateRange: [Math.min(...rates), Math.max(...rates)],
    processorMicros,
    perCpuSecond: processorMicros === 0 ? 0 : Math.round(1_000_000 / processorMicros),
    confirmP50Ms: medianOf('confirmP50Ms'),
    confirmP99Ms: medianOf('confirmP99Ms'),
    deliverP99Ms: medianOf('deliverP99Ms'),
    longestGapMs: medianOf('longestGapMs'),
    toolCoreShare: medianOf('toolCoreShare'),
    residentMib,
  }
}

export function withRange(values: readonly number[], digits: number): string {
  const [middle, low, high] = [median(values), Math.min(...values), Math.max(...values)].map((n) => n.toFixed(digits))
  return `${middle} (${low} to ${high})`
}
