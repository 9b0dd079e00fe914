/** Opens a node's stream logs and its saved chunks of lost histories. */
import type { QueueUid } from '@warren/kernel'
import { StreamStore, type StreamStoreOptions } from '@warren/storage'
import { ReleasedIndexes } from './replica/released-indexes.ts'
import type { StreamStorage } from './replica/stream-node.ts'
import { DivergedStreams } from './salvage/diverged-streams.ts'

/**
 * `options.disk` is the data directory. Call this before `saveForSalvage`, and close `store` and `released` after the
 * broker has stopped. It opens no log, so its time does not depend on the streams' sizes.
 */
export async function openStreamStorage(options: StreamStoreOptions): Promise<StreamStorage> {
  const disk = await options.disk.subdirectory('streams')
  const store = await StreamStore.open({ ...options, disk })
  const released = await ReleasedIndexes.open(disk, options.log)
  return {
    store,
    released,
    diverged: await DivergedStreams.open(options.disk, storedUids(store), options.crc32),
    crc32: options.crc32,
  }
}

/** A log is named after its stream's uid. Other directories were set aside for the operator. */
export function storedUids(store: StreamStore): readonly QueueUid[] {
  return [...store.names].filter((name) => /^\d+$/.test(name)).map((name) => Number(name) as QueueUid)
}
