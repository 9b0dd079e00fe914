/** API responses. The server builds pages without a type, so they are described here. */

import type { ApplicationFacts, Counted, Traffic, UserPermission } from '@warren/operations/types'

export type { Channel, Connection } from '@warren/operations/types'

/** Without this parameter the API reports unknown rates as 0, like RabbitMQ. */
export const UNKNOWN_RATES = { unknown_rates: 'null' } as const
export type Table = Readonly<Record<string, unknown>>

export type Application = ApplicationFacts & Traffic

/** The API omits counters that are still zero. Returns undefined until a counter has two samples. */
export function rateOrZero(counted: Counted | undefined, name: string): number | undefined {
  const details = counted?.[`${name}_details`]
  return typeof details === 'object' ? (details.rate ?? undefined) : 0
}

export interface Page<Item> {
  readonly items: readonly Item[]
  readonly page: number
  readonly page_count: number
  readonly page_size: number
  readonly filtered_count: number
  readonly total_count: number
}

export type Permission = UserPermission
