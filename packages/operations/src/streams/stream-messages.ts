/** Reads a range of a stream's messages in the form in which the messages of a queue are browsed. */

import { MessageToContent } from '@warren/amqp10-codec'
import type { ChunkReader, PeekedMessage, Stream } from '@warren/broker'
import {
  ByteWriter,
  chunkBytes,
  chunkTimeMs,
  type Decompress,
  EntryCursor,
  readU32,
  SIMPLE_ENTRY_HEADER_BYTES,
  unpackSubBatch,
} from '@warren/codec'
import { ITEM_US, type LogIndex } from '@warren/kernel'
import { inSlices, nextSlice } from '../node/activity.ts'

/** Converting this many bytes of small messages blocks the event loop for a millisecond or two. */
const BATCH_BYTES = 65_536
/** A disk read takes far less. The reader is then stopped at damage that has not been repaired yet. */
const READ_WAIT_MS = 5_000
const READY = {
  state: 'ready',
  isRedelivered: false,
  expiresMs: undefined,
  dueMs: undefined,
  returns: undefined,
} as const

/** `index` is the offset. The content is valid only until the next message. */
export async function* streamMessages(
  stream: Stream,
  { from, end }: { readonly from: number; readonly end: number },
  decompress: Decompress | undefined,
): AsyncGenerator<PeekedMessage> {
  const converter = new MessageToContent()
  const address = { exchange: '', routingKey: stream.record.name, usesAnnotatedAddress: true }
  const writer = new ByteWriter()
  const slices = inSlices()
  for await (const bytes of batches(stream, from, end)) {
    for (const { offset, timeMs, message } of records(bytes, from, decompress)) {
      if (offset >= end) return
      slices.charge(ITEM_US.streamMessage)
      if (slices.isUsedUp) await slices.next()
      writer.reset()
      converter.convertEntry(message, 0, message.length, address, writer)
      const content = { source: writer.buffer, contentStart: 0, contentEnd: writer.length }
      yield { ...READY, ...content, index: offset as LogIndex, arrivedMs: timeMs }
    }
  }
}

/** Throws if the stream cannot be read. */
async function* batches(stream: Stream, from: number, end: number): AsyncGenerator<Buffer> {
  let wake = (_isReadable: boolean): void => {}
  const reader: ChunkReader = stream.openReader(from, { readable: () => wake(true), deleted: () => wake(true) })
  try {
    while (reader.nextOffset < end && !stream.isDeleted) {
      const batch = reader.read(BATCH_BYTES)
      if (batch !== undefined) {
        yield batch.bytes
        await nextSlice()
        continue
      }
      const isReadable = await new Promise<boolean>((resolve) => {
        const timer = setTimeout(resolve, READ_WAIT_MS, false)
        wake = (value) => {
          clearTimeout(timer)
          resolve(value)
        }
      })
      if (!isReadable) throw new Error(`stream '${stream.record.name}' cannot be read at offset ${reader.nextOffset}`)
    }
  } finally {
    reader.close()
  }
}

function* records(bytes: Buffer, from: number, decompress: Decompress | undefined) {
  for (let at = 0; at < bytes.length; at += chunkBytes(bytes, at)) {
    const timeMs = chunkTimeMs(bytes, at)
    for (const entry = new EntryCursor().open(bytes, at); entry.next();) {
      if (entry.offset + entry.records <= from) continue
      const plain = entry.isSubBatch ? unpackSubBatch(bytes, entry.entryStart, decompress) : undefined
      if (plain?.ok === false) throw new Error(`the sub-batch at offset ${entry.offset} is unreadable: ${plain.error}`)
      const entries = plain?.value ?? bytes.subarray(entry.entryStart, entry.end)
      for (let next = 0, offset = entry.offset; next < entries.length; offset += 1) {
        const start = next + SIMPLE_ENTRY_HEADER_BYTES
        next = start + readU32(entries, next)
        if (offset >= from) yield { offset, timeMs, message: entries.subarray(start, next) }
      }
    }
  }
}
