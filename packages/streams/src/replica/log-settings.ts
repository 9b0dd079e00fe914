/** Translates a stream's settings for its log. */
import { type QueueRecord, valuesOf } from '@warren/model'
import type { StreamSettings } from '@warren/storage'
import { compactionBy } from '../protocol/compaction-key.ts'

/** The log of a stream that the metadata does not have is only read, and must lose nothing. */
const WITHOUT_RETENTION: StreamSettings = { segmentBytes: Number.MAX_SAFE_INTEGER }
/** Smaller segments would turn every chunk into files of its own. */
const SEGMENT_BYTES_MIN = 512
/** A stream exceeds its size limit by up to one segment, so the default segment is a small part of that limit. */
const SEGMENTS_PER_LIMIT = 10
/** A busy stream would start smaller segments many times a second, and each takes several syncs. */
const DERIVED_SEGMENT_BYTES_MIN = 8_000_000

export function logSettings(record: QueueRecord | undefined): StreamSettings {
  const stream = record?.settings.stream
  if (record === undefined || stream === undefined) return WITHOUT_RETENTION

  const derivedBytes = Math.max(
    Math.ceil((stream.bytesMax ?? Infinity) / SEGMENTS_PER_LIMIT),
    DERIVED_SEGMENT_BYTES_MIN,
  )
  const isDefault = valuesOf(record.settings).segmentBytes === undefined
  const segmentBytes = isDefault ? Math.min(stream.segmentBytes, derivedBytes) : stream.segmentBytes
  return {
    segmentBytes: Math.max(segmentBytes, SEGMENT_BYTES_MIN),
    maxBytes: stream.bytesMax,
    maxAgeMs: stream.ageMsMax,
    compaction: stream.compactionKey === undefined ? undefined : compactionBy(stream.compactionKey),
  }
}
