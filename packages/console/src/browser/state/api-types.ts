/** API responses. The server builds connections, channels and pages without a type, so they are described here. */

import type { ApplicationFacts, Consumer, Counted, Traffic, UserPermission } from '@warren/operations/types'

/** Without this parameter the API reports unknown rates as 0, like RabbitMQ. */
export const UNKNOWN_RATES = { unknown_rates: 'null' } as const
export type Table = Readonly<Record<string, unknown>>

export interface Connection extends Partial<Traffic> {
  readonly name: string
  readonly user_provided_name?: string
  readonly user?: string
  readonly vhost?: string
  readonly node?: string
  readonly state?: string
  readonly protocol?: string
  /** The values that only this protocol has, such as an MQTT client id. */
  readonly protocol_details?: Readonly<Record<string, string | number | boolean>>
  readonly ssl?: boolean
  readonly ssl_protocol?: string | null
  readonly ssl_cipher?: string | null
  readonly auth_mechanism?: string
  readonly channels?: number
  readonly channel_max?: number
  readonly frame_max?: number
  readonly timeout?: number
  readonly connected_at?: number
  readonly client_properties?: Table
  /** Unix time in milliseconds. Present while an alarm blocks the connection. */
  readonly blocked_since?: number
  readonly blocked_reason?: string
  readonly recv_oct?: number
  readonly send_oct?: number
}

export type Application = ApplicationFacts & Traffic

export interface Channel {
  readonly name: string
  readonly node?: string
  readonly vhost?: string
  readonly user?: string
  readonly state?: string
  readonly confirm?: boolean
  readonly transactional?: boolean
  readonly prefetch_count?: number
  readonly global_prefetch_count?: number
  readonly consumer_count?: number
  readonly messages_unacknowledged?: number
  readonly messages_unconfirmed?: number
  readonly messages_uncommitted?: number
  readonly connection_details?: { readonly name?: string }
  readonly consumer_details?: readonly Consumer[]
  readonly message_stats?: Counted
}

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
