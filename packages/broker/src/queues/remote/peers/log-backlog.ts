/**
 * Bounds the messages that this node holds in memory for its mirrors while its disk is slower than their leaders.
 *
 * LOGBACKLOG-1 A node reports to its peers that its log has too many unsynced bytes, and when it has caught up. Meanwhile
 * they treat its mirrors like those behind a congested lane. All other traffic continues.
 */
import type { MessageLog } from '@warren/storage'
import type { MirrorLane } from '../../mirror/mirrored-queue.ts'
import { KIND_LOG_BACKLOG } from '../../records/wire/peer-codec.ts'

/** The node's own publishers stop at the limit itself, and so cannot keep its mirrors from catching up. */
const LIMIT_FACTOR = 1.5

export interface LogBacklogOptions {
  readonly messageLog: Pick<MessageLog, 'unsyncedBytes'>
  readonly unsyncedBytesMax: number
}

export class LogBacklog {
  readonly #options: LogBacklogOptions
  /** The open lanes on which the backlog has been reported. */
  readonly #reported = new Set<MirrorLane>()

  constructor(options: LogBacklogOptions) {
    this.#options = options
  }

  /** A batch has arrived on the open lane. */
  received(lane: MirrorLane): void {
    const { messageLog, unsyncedBytesMax } = this.#options
    if (messageLog.unsyncedBytes <= LIMIT_FACTOR * unsyncedBytesMax || this.#reported.has(lane)) return
    this.#reported.add(lane)
    report(lane, true)
  }

  /** The log may have fewer unsynced bytes. */
  synced(): void {
    const { messageLog, unsyncedBytesMax } = this.#options
    if (this.#reported.size === 0 || messageLog.unsyncedBytes > unsyncedBytesMax / 2) return
    for (const lane of this.#reported) report(lane, false)
    this.#reported.clear()
  }

  /** A report ends with the session of its lane. */
  closed(lane: MirrorLane): void {
    this.#reported.delete(lane)
  }
}

function report(lane: MirrorLane, hasBacklog: boolean): void {
  const { writer } = lane
  writer.begin(KIND_LOG_BACKLOG, 1)
  writer.buffer[writer.offset] = Number(hasBacklog)
  writer.end()
  lane.scheduleFlush()
}
