/** What a search for one message compares, in a queue and in the history of refusals. */
import { isUtf8 } from 'node:buffer'
import type { ContentTest } from '@warren/broker'
import { ContentIds, readContentHeader } from '@warren/codec'
import { type KeptMessage, REFUSED_ID_BYTES_MAX } from '@warren/kernel'
import { z } from 'zod'
import { headerHasText } from './message-view.ts'

/** Longer than any id that a client library generates. */
const TEXT = z.string().min(1).max(1024)
const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i

/** A message must meet all criteria that are given. */
export const MESSAGE_CRITERIA = z.object({
  messageId: TEXT.optional().describe('The message id; a binary one in base64'),
  correlationId: TEXT.optional().describe('The correlation id; a binary one in base64'),
  header: TEXT.optional().describe('A header as name=value, or a name alone for any value'),
})
export type MessageCriteria = z.output<typeof MESSAGE_CRITERIA>

/** The address and the ids of a message. An id that is not UTF-8 is in base64. */
export type MessageLabel = {
  readonly exchange: string
  readonly routing_key: string
  readonly message_id: string | null
  readonly correlation_id: string | null
}

/** The test allocates nothing for a message that lacks the ids, or a header of the wanted name. */
export function contentTest({ messageId, correlationId, header }: MessageCriteria): ContentTest {
  const [messageIds, correlationIds] = [messageId, correlationId].map((id) => id && idForms(id))
  const [name = '', ...value] = header?.split('=') ?? []
  // The lookup compares one byte with each character.
  const [nameBytes, text] = [Buffer.from(name).toString('latin1'), value.join('=')]
  const ids = new ContentIds()

  return (source, start) => {
    if (messageIds || correlationIds) ids.read(source, start)
    if (messageIds && !isAnyOf(messageIds, source, ids.messageIdStart, ids.messageIdEnd)) return false
    if (correlationIds && !isAnyOf(correlationIds, source, ids.correlationIdStart, ids.correlationIdEnd)) return false
    return header === undefined || headerHasText(readContentHeader(source, start, nameBytes), text)
  }
}

/** Compares only the ids, because a refusal keeps no headers. */
export function keptTest({ messageId, correlationId }: MessageCriteria): (message: KeptMessage) => boolean {
  const [messageIds, correlationIds] = [messageId, correlationId].map((id) =>
    id === undefined ? undefined : idForms(id).map((form) => form.subarray(0, REFUSED_ID_BYTES_MAX)),
  )
  const matches = (forms: readonly Buffer[] | undefined, id: Buffer): boolean =>
    forms === undefined || isAnyOf(forms, id, 0, id.length)
  return (message) => matches(messageIds, message.messageId) && matches(correlationIds, message.correlationId)
}

export function labelOf({ exchange, routingKey, messageId, correlationId }: Omit<KeptMessage, 'atMs'>): MessageLabel {
  return { exchange, routing_key: routingKey, message_id: idText(messageId), correlation_id: idText(correlationId) }
}

function idText(id: Buffer): string | null {
  if (id.length === 0) return null
  return id.toString(isUtf8(id) ? 'utf8' : 'base64', 0, REFUSED_ID_BYTES_MAX)
}

/** The bytes that an id with this text may have. A binary id can be valid UTF-8 by chance. */
function idForms(text: string): readonly Buffer[] {
  const forms = [Buffer.from(text)]
  const decoded = Buffer.from(text, 'base64')
  if (decoded.toString('base64') === text) forms.push(decoded)
  if (UUID.test(text)) forms.push(Buffer.from(`urn:uuid:${text.toLowerCase()}`)) // As a UUID of AMQP 1.0 is stored.
  return forms
}

/** Compares from the end, because the ids of one publisher often share a prefix. */
function isAnyOf(forms: readonly Buffer[], source: Buffer, start: number, end: number): boolean {
  for (const form of forms) {
    if (form.length !== end - start) continue
    let at = form.length - 1
    while (at >= 0 && form[at] === source[start + at]) at -= 1
    if (at < 0) return true
  }
  return false
}
