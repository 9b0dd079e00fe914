/** The message that an exchange has kept until its time has come, as it goes on. */
import {
  type ByteWriter,
  contentRoutingKey,
  readAcceptedHeaders,
  readContentHeaders,
  rewriteContent,
} from '@warren/codec'
import { assert } from '@warren/kernel'
import { keptHeaders, routedHeaders } from '@warren/model'
import { type DeadLetter, type DeadLetterFacts, keysOf } from './dead-letter.ts'

/** Writes it from the content from `start` to `end` of `source`. */
export function writeDueMessage(
  source: Buffer,
  start: number,
  end: number,
  { hiddenKeys, recentDeaths }: Pick<DeadLetterFacts, 'hiddenKeys' | 'recentDeaths'>,
  writer: ByteWriter,
): DeadLetter {
  const read = readContentHeaders(source, start, readAcceptedHeaders)
  assert(read.ok, 'only well-formed publishes become content')
  const headers = keptHeaders(read.value)
  rewriteContent(source, start, end, { headers }, writer)
  const extraKeys = [...keysOf(headers, 'CC'), ...hiddenKeys]
  return {
    routingKey: contentRoutingKey(source, start),
    extraKeys,
    hiddenKeys,
    headers: routedHeaders(headers),
    recentDeaths,
  }
}
