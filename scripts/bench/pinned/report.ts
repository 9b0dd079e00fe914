// Prints the costs of one row, and the first system's messages per CPU second as a multiple of each other system's.
import { median } from '@warren/testkit/operator'
import { withRange } from '../messages/report.ts'
import type { Cost } from './cost.ts'

/** The samples of one system. Samples at the same index of two series were taken at the same moment. */
export interface CostSeries {
  readonly name: string
  readonly costs: Cost[]
}

export interface Comparison {
  readonly name: string
  /** Above 1, the first system is faster. */
  readonly ratios: readonly number[]
  readonly mainThreadRatios: readonly number[]
}

/** Compares the first series with each other one. The comparison with the fastest of the others comes first. */
export function compareCosts([ours, ...others]: readonly CostSeries[]): Comparison[] {
  const ratiosOf = (costs: readonly Cost[], figure: keyof Cost): number[] =>
    costs.map((cost, i) => cost[figure] / (ours?.costs[i]?.[figure] ?? Number.NaN))
  return others
    .map(({ name, costs }) => ({
      name,
      ratios: ratiosOf(costs, 'micros'),
      mainThreadRatios: ratiosOf(costs, 'mainThreadMicros'),
    }))
    .sort((a, b) => median(a.ratios) - median(b.ratios))
}

export function printCosts(title: string, unit: string, series: readonly CostSeries[]): void {
  console.log(`\n${title}`)
  for (const { name, costs } of series) {
    const column = (figure: keyof Cost): string =>
      withRange(
        costs.map((cost) => cost[figure]),
        2,
      )
    console.log(
      `  ${name.padEnd(15)} CPU ${column('micros')} us per ${unit}, main threads ${column('mainThreadMicros')}`,
    )
  }

  const comparisons = compareCosts(series)
  // `self` shows the error of the measurement, and is no version to beat.
  const versions = comparisons.filter(({ name }) => name !== 'self')
  for (const { name, ratios, mainThreadRatios } of comparisons) {
    const label = versions.length > 1 && name === versions[0]?.name ? `${name}, the best,` : name
    console.log(`  ratio to ${label} ${withRange(ratios, 3)}; main threads ${withRange(mainThreadRatios, 3)}`)
  }
}
