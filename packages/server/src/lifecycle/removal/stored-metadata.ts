/** Reads the metadata of a disc node whose application is stopped. */
import { endOfHistory } from '@warren/cluster'
import type { Clock, Disk, Log, NodeId } from '@warren/kernel'
import { Metadata } from '@warren/model'
import { type Crc32, RaftLog } from '@warren/storage'

/** The ports with which the logs of a stopped application are opened. */
export interface ReadPorts {
  readonly crc32: Crc32
  readonly clock: Clock
  readonly log: Log
  readonly drawSalt: () => number
  /** Lets the event loop turn during a long recovery. */
  readonly pause: () => Promise<void>
}

/** Includes changes that may not be committed. Undefined if the Raft log is unreadable, which a reset must survive. */
export async function readStoredMetadata(disk: Disk, nodeId: NodeId, ports: ReadPorts): Promise<Metadata | undefined> {
  const { crc32, drawSalt, pause, log } = ports
  try {
    const options = { nodeId, salt: drawSalt(), pause }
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
