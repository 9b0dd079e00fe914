/** Translates a stream's settings for its log. */
import type { QueueRecord } from '@warren/model'
import type { StreamSettings } from '@warren/storage'
import { compactionBy } from '../protocol/compaction-key.ts'

/** The log of a stream that the metadata does not have is only read, and must lose nothing. */
const WITHOUT_RETENTION: StreamSettings = { segmentBytes: Number.MAX_SAFE_INTEGER }
/** Smaller segments would turn every chunk into files of its own. */
const SEGMENT_BYTES_MIN = 512

export function logSettings(record: QueueRecord | undefined): StreamSettings {
  const stream = record?.settings.stream
  if (stream === undefined) return WITHOUT_RETENTION
  return {
    segmentBytes: Math.max(stream.segmentBytes, SEGMENT_BYTES_MIN),
    maxBytes: stream.bytesMax,
    maxAgeMs: stream.ageMsMax,
    compaction: stream.compactionKey === undefined ? undefined : compactionBy(stream.compactionKey),
  }
}
