/** The types of the message browsing API. */
import type { Table } from '../../state/api-types.ts'
import { durationText } from '../../text/times.ts'

export interface MessageItem {
  /** Identifies the message permanently within its queue. */
  readonly index: number
  readonly state: 'ready' | 'unacked' | 'leaving' | 'delayed' | 'scheduled'
  readonly arrived: number | null
  readonly expires?: number | null
  /** When a delayed message becomes ready. */
  readonly due?: number | null
  readonly redelivered: boolean
  readonly delivery_count?: number | null
  readonly held_by?: {
    readonly channel: string
    readonly consumer_tag: string
    readonly user: string
    readonly held_ms: number
  } | null
  readonly exchange: string
  readonly routing_key: string
  readonly properties: Table
  readonly payload: string
  readonly payload_encoding: 'string' | 'base64'
  readonly payload_bytes: number
}

export interface MessagePage {
  readonly items: readonly MessageItem[]
  /** The index at which the next page starts. */
  readonly next: number | null
  readonly scanned: number
  readonly end: boolean
}

export function headersOf({ properties }: Pick<MessageItem, 'properties'>): Table {
  const headers = properties['headers']
  return typeof headers === 'object' && headers !== null ? (headers as Table) : {}
}

export function holderText(holder: MessageItem['held_by']): string {
  if (holder === null || holder === undefined) return 'by a client'
  return `by ${holder.consumer_tag} of ${holder.user}, for ${durationText(holder.held_ms)}`
}
