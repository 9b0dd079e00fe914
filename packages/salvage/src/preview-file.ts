/** The dry run of republish-file.ts. It reads the same messages, and counts them against the same limits. */
import { type Clock, NO_TTL } from '@warren/kernel'
import { type QueueRecord, servedResource } from '@warren/model'
import type { Crc32 } from '@warren/storage'
import { NO_EFFECTS, type PlannedLoad, type RepublishPreview } from './copies/republish-preview.ts'
import { toIndexRuns } from './copies/runs.ts'
import { MAY_UNDO_DELETION } from './copies/saved-copy.ts'
import { SalvageFileReader } from './files/salvage-file.ts'
import type { SalvageEntry, SalvageStore } from './files/salvage-store.ts'
import { NO_ANSWER, needsCapacity, QUEUE_FULL, QueueCapacity } from './queue-capacity.ts'
import type { SalvagePort } from './salvage-port.ts'

interface PreviewOptions {
  readonly store: SalvageStore
  readonly crc32: Crc32
  readonly port: SalvagePort
  readonly clock: Clock
  readonly entry: SalvageEntry
  /** Undefined if there is no queue to send to yet. */
  readonly queue: QueueRecord | undefined
  /** The reason why all messages would wait, or empty. */
  readonly obstacle: string
  readonly planned: PlannedLoad
  /** As `askClearedHorizon` returns it. */
  readonly horizonMs: number | undefined
  readonly isForced: boolean
}

export async function previewFile(options: PreviewOptions): Promise<RepublishPreview> {
  const { store, crc32, port, clock, entry, queue, obstacle, planned, horizonMs, isForced } = options
  const { held = [], offset, formatVersion, limits } = entry.facts
  const backlog = queue !== undefined && needsCapacity(queue) ? await port.backlogOf(queue) : { messages: 0, bytes: 0 }
  const capacity = backlog && new QueueCapacity(backlog, planned)
  const preview = { ...NO_EFFECTS, reason: capacity === undefined || horizonMs === undefined ? NO_ANSWER : obstacle }

  // In the queue of a delayed or transactional exchange, a TTL ends no message.
  const expires = servedResource(entry.facts.queue)?.kind !== 'exchange'
  const queueTtlMs =
    (queue === undefined ? limits?.['message-ttl'] : queue.settings.messageTtlMs) ?? Number.POSITIVE_INFINITY
  const wallMs = clock.wallMs()
  const skipped = toIndexRuns(held)

  const file = await store.open(entry.title)
  try {
    const reader = new SalvageFileReader(file, crc32, offset, await file.size(), formatVersion)
    for (let saved = await reader.read(offset); saved !== undefined; saved = await reader.read(saved.nextOffset)) {
      if (skipped.has(saved.index)) continue
      const { message } = saved
      const ttlMs = message.ttlMs === NO_TTL ? queueTtlMs : Math.min(message.ttlMs, queueTtlMs)
      const isExpired = expires && message.arrivalAt(wallMs) + ttlMs <= wallMs
      if (isExpired) preview.expired += 1

      // Republishing could restore a topic that was cleared after this message.
      const mayBeCleared = horizonMs !== undefined && message.arrivalAt(wallMs) <= horizonMs
      if (mayBeCleared && isForced) preview.mayRestoreKeys = true
      else if (mayBeCleared) preview.reason ||= MAY_UNDO_DELETION

      if (queue !== undefined && needsCapacity(queue) && capacity?.fits(queue, message.bodyBytes) === false)
        preview.reason = QUEUE_FULL
      if (preview.reason !== '') preview.waiting += 1
      else if (!isExpired) capacity?.add(message.bodyBytes)
    }
  } finally {
    await file.close()
  }
  return preview
}
