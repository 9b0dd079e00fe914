/** The types of the message browsing API. */
import type { MessagesPage, MessageView } from '@warren/operations/types'
import type { Table } from '../../state/api-types.ts'
import { durationText } from '../../text/times.ts'

export type MessageItem = Omit<MessageView, 'properties'> & { readonly properties: Table }
export type MessagePage = Omit<MessagesPage, 'items'> & { readonly items: readonly MessageItem[] }

export function headersOf({ properties }: Pick<MessageItem, 'properties'>): Table {
  const headers = properties['headers']
  return typeof headers === 'object' && headers !== null ? (headers as Table) : {}
}

export function holderText(holder: MessageItem['held_by']): string {
  if (holder === null || holder === undefined) return 'by a client'
  return `by ${holder.consumer_tag} of ${holder.user}, for ${durationText(holder.held_ms)}`
}
