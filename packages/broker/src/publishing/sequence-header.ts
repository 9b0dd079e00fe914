/** The header by which a queue recognises a numbered message that it already has (`CommittedSequences`). */
import { type ByteWriter, type FieldTable, longstr, readContentHeader, rewriteContent } from '@warren/codec'
import { TRANSACTION_ID } from '@warren/model'
import { acceptedHeaders } from '../take-content.ts'

/** It counts only if the head marks the message as committed, which no client can do. */
export const SEQUENCE_HEADER = 'x-transaction-sequence'

export interface MessageNumber {
  /** The uid of a transactional exchange's internal queue, a dot, and a lineage. */
  readonly sender: string
  readonly sequence: number
  /** The target has confirmed every lower sequence of this sender. */
  readonly floor: number
}

/** Copies the content to `out` with the header. It replaces the header of a message that a consumer has published again. */
export function writeNumbered(
  source: Buffer,
  start: number,
  end: number,
  { sender, sequence, floor }: MessageNumber,
  out: ByteWriter,
): void {
  const addedHeader = { name: SEQUENCE_HEADER, value: longstr(`${sender} ${sequence} ${floor}`) }
  const others = (): FieldTable => acceptedHeaders(source, start).filter(({ name }) => name !== SEQUENCE_HEADER)
  const isNumbered = readContentHeader(source, start, SEQUENCE_HEADER) !== undefined
  // `addedHeader` needs a table of headers, which only a staged message can lack.
  const isAppended = !isNumbered && readContentHeader(source, start, TRANSACTION_ID) !== undefined
  out.reset()
  rewriteContent(source, start, end, isAppended ? { addedHeader } : { headers: [...others(), addedHeader] }, out)
}
