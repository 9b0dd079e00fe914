/**
 * The sub-batches that consumers are reading, unpacked. Consumers in the same sub-batch share it. It is dropped when the
 * last one leaves or the node reclaims it, and a consumer that still needs it then unpacks it again.
 */

import { type Decompress, unpackSubBatch } from '@warren/codec'
import { ok, type QueueUid, type Result } from '@warren/kernel'
import type { Account, CacheHolder } from '@warren/resources'

export interface UnpackedSubBatch {
  /** The simple entries. Undefined once the node has reclaimed them. */
  readonly entries: Buffer | undefined
  /** Call it once. */
  release(): void
}

interface CachedSubBatch extends UnpackedSubBatch, CacheHolder {
  entries: Buffer | undefined
  users: number
}

export class SubBatchCache {
  readonly #account: Account
  readonly #decompress: Decompress | undefined
  readonly #cached = new Map<string, CachedSubBatch>()

  constructor(account: Account, decompress: Decompress | undefined) {
    this.#account = account
    this.#decompress = decompress
  }

  /** Opens the compressed sub-batch at `entryAt`, whose first message has this offset. */
  open(stream: QueueUid, offset: number, chunk: Buffer, entryAt: number): Result<UnpackedSubBatch, string> {
    const key = `${stream} ${offset}`
    let cached = this.#cached.get(key)
    if (cached === undefined) {
      const unpacked = unpackSubBatch(chunk, entryAt, this.#decompress)
      if (!unpacked.ok) return unpacked
      cached = this.#add(key, unpacked.value)
    }
    cached.users += 1
    this.#account.hold(cached, cached.entries?.length ?? 0)
    return ok(cached)
  }

  #add(key: string, entries: Buffer): CachedSubBatch {
    const cached: CachedSubBatch = {
      entries,
      users: 0,
      reclaim: () => {
        cached.entries = undefined
        this.#cached.delete(key)
      },
      release: () => {
        cached.users -= 1
        if (cached.users > 0 || cached.entries === undefined) return
        this.#account.hold(cached, 0)
        cached.reclaim()
      },
    }
    this.#cached.set(key, cached)
    return cached
  }
}
