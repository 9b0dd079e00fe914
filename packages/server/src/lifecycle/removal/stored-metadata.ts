/** Reads the metadata of a disc node whose application is stopped. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { endOfHistory } from '@warren/cluster'
import type { Disk, Log, NodeId } from '@warren/kernel'
import { Metadata } from '@warren/model'
import { randomSalt } from '@warren/platform'
import { RaftLog } from '@warren/storage'

/** Includes changes that may not be committed. Undefined if the Raft log is unreadable, which a reset must survive. */
export async function readStoredMetadata(disk: Disk, nodeId: NodeId, log: Log): Promise<Metadata | undefined> {
  try {
    const options = { nodeId, salt: randomSalt(), pause: nextTurn }
    const {
      log: store,
      hardState,
      entries,
      snapshot,
    } = await RaftLog.open(await disk.subdirectory('raft'), crc32, options)
    await store.close()
    const metadata = snapshot === undefined ? new Metadata() : Metadata.restore(snapshot.state)
    return endOfHistory(metadata, snapshot?.index ?? 0, { hardState, entries, snapshot })
  } catch (error) {
    log.warn('cannot read the stored metadata: deleted queues will not be named', { error })
    return undefined
  }
}
