/** The publish counters of the exchanges, summed over all nodes. */
import { gatherRows, type Place } from '@warren/operations'

type ExchangeCounters = { publish_in: number; publish_out: number; nack: number }

interface ExchangeSums {
  /** By `exchangeKey`. An exchange that has received no message is absent. */
  readonly sums: ReadonlyMap<string, Readonly<ExchangeCounters>>
  /** A node did not respond. */
  readonly isPartial: boolean
}

/** The key of an exchange in `Rates`. */
export function exchangeKey(vhost: unknown, name: unknown): string {
  return `exchange ${JSON.stringify([vhost, name])}`
}

export async function exchangeSums(place: Place): Promise<ExchangeSums> {
  const columns = ['vhost', 'name', 'published', 'routed', 'nacked']
  const { rows, warnings } = await gatherRows(place, { what: 'exchanges', columns })
  const sums = new Map<string, ExchangeCounters>()
  for (const row of rows) {
    const key = exchangeKey(row['vhost'], row['name'])
    const sum = sums.get(key) ?? { publish_in: 0, publish_out: 0, nack: 0 }
    sum.publish_in += Number(row['published'])
    sum.publish_out += Number(row['routed'])
    sum.nack += Number(row['nacked'])
    sums.set(key, sum)
  }
  return { sums, isPartial: warnings.length > 0 }
}
