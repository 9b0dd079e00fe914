/**
 * The leader's part of NEWER-2 (newer-messages.ts). A client can write a key after a republishing node has searched the
 * stream for it. So that node begins a watch before its last search, and the leader records the keys written since.
 *
 * WATCH-1 A watched batch is stored without the entries of those keys. If the watch is gone, because the leader has changed
 * or the keys took too much memory, nothing of it is stored. The sender finds that out when it ends the watch, and retries.
 */
import { ChunkBuilder, EntryCursor } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import { INTERNAL_PUBLISHERS } from '@warren/model'
import type { StreamCompaction } from '@warren/storage'
import { compactionBy, KEY_OVERHEAD_BYTES } from '../protocol/compaction-key.ts'
import type { Batch } from '../protocol/stream-messages.ts'
import { ID_BYTES } from './publisher-ids.ts'

/** About 150,000 keys. A watch lasts for a few round trips. */
const WATCH_BYTES_MAX = 16_777_216
/** The leader gives the entries their location and checksum later. */
const UNASSIGNED = { epoch: 0, firstIndex: 0, firstOffset: 0, timeMs: 0 }

interface Watch {
  /** Undefined for a stream that has only a size limit. */
  readonly compaction: StreamCompaction | undefined
  /** As in `RepublishedRun`. */
  readonly savedEnd: number
  readonly keys: Set<string>
  bytes: number
}

export class KeyWatches {
  readonly #byNode = new Map<NodeId, Watch>()

  begin(node: NodeId, header: string | undefined, savedEnd: number): void {
    const compaction = header === undefined ? undefined : compactionBy(header)
    this.#byNode.set(node, { compaction, savedEnd, keys: new Set(), bytes: 0 })
  }

  /** Returns false if the watch was gone. */
  end(node: NodeId): boolean {
    return this.#byNode.delete(node)
  }

  /** Hot. Records the keys of a batch that is not watched. */
  record(chunk: Buffer): void {
    if (this.#byNode.size === 0) return
    for (const [node, watch] of this.#byNode) {
      if (watch.compaction === undefined) continue
      for (const entry = new EntryCursor().open(chunk); entry.next();) {
        const key = keyOf(entry, watch.compaction)
        if (key === undefined || watch.keys.has(key)) continue
        watch.keys.add(key)
        watch.bytes += KEY_OVERHEAD_BYTES + key.length
      }
      if (watch.bytes > WATCH_BYTES_MAX) this.end(node)
    }
  }

  /** WATCH-1. The part of a watched batch that may be stored, if there is one. */
  filter(
    from: NodeId,
    batch: Batch,
    chunk: Buffer,
  ): { readonly batch: Batch; readonly chunk: Buffer; readonly savedEnd: number } | undefined {
    const watch = this.#byNode.get(from)
    if (watch === undefined) return undefined

    const allIds = Buffer.from(batch.ids, 'base64')
    const ids: Buffer[] = []
    const builder = new ChunkBuilder()
    const entry = new EntryCursor().open(chunk)
    for (let idAt = 0; entry.next(); idAt += ID_BYTES) {
      const key = watch.compaction && keyOf(entry, watch.compaction)
      if (key !== undefined && watch.keys.has(key)) continue
      builder.copyEntry(entry)
      ids.push(allIds.subarray(idAt, idAt + ID_BYTES))
    }
    if (ids.length === 0) return undefined

    const publisher = batch.publisher.slice(INTERNAL_PUBLISHERS.salvageWatched.length)
    return {
      batch: { ...batch, publisher, ids: Buffer.concat(ids).toString('base64') },
      chunk: builder.seal(UNASSIGNED, () => 0),
      savedEnd: watch.savedEnd,
    }
  }
}

/** Undefined for an entry that compaction never removes. */
export function keyOf(entry: EntryCursor, compaction: StreamCompaction): string | undefined {
  return entry.isSubBatch ? undefined : compaction.keyOf(entry)?.key
}
