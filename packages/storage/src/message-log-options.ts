import type { Disk, Log, MessageRef } from '@warren/kernel'
import type { Crc32 } from './block.ts'
import type { Pause } from './pause.ts'

export type TakeContent = (message: MessageRef, source: Buffer, start: number, end: number) => void

/** For a user of the log that can get lost entries again. */
export interface LossWatcher {
  /** While this is false, the log neither reports a loss nor records its segments. */
  readonly isActive: () => boolean
  /** An earlier value of `MessageLog.syncedBlock` that was recorded elsewhere, or 0. */
  readonly syncedBlock: () => Promise<number>
  /**
   * Called during recovery if the log is new, or has lost entries that it cannot identify. The evidence stays on disk until
   * the promise resolves, so an interrupted recovery reports the loss again. `end`: the log ends before `syncedBlock`.
   */
  readonly report: (lost: 'files' | 'end' | 'entries') => Promise<void>
}

export interface MessageLogOptions {
  readonly disk: Disk
  readonly crc32: Crc32
  readonly log: Log
  /** Written into each segment header and checked during recovery. */
  readonly nodeId?: string
  /** A random number below 2^32, different for each run. Makes the checksums unpredictable. */
  readonly salt?: number
  /** Default 64 MiB. A larger record gets a larger segment. */
  readonly segmentBytes?: number
  /** Default 1 MiB, at most 4 MiB. */
  readonly pageBytes?: number
  /**
   * The length of the cycle of page numbers: a power of two, by default 2^31. A shorter cycle uses the highest numbers and
   * reuses them soon, as on a node that has run for years. It grows when more than half of it is in use.
   */
  readonly pageNumbers?: number
  /**
   * The disk space and memory that dead messages may occupy, beyond twice the live bytes, before compaction starts. The
   * defaults are 8 segments and 64 pages. The disk slack applies to recently filled segments only.
   */
  readonly diskSlackBytes?: number
  readonly memorySlackBytes?: number
  /** The memory budget for message contents. The excess is paged out. Unlimited by default. */
  readonly memoryBytes?: number
  /** Awaited regularly during recovery and long checksums, so that the process stays responsive. */
  readonly pause?: Pause
  /** Parses the content from `start` to `end` into `message`. Needed for format 1, whose messages have no head. */
  readonly takeContent?: TakeContent
  /** Unix time in ms. Becomes the arrival time of format 1 messages when they are first recovered. */
  readonly nowMs?: number
  readonly lossWatcher?: LossWatcher
  /** Called at most once, after an I/O failure. Nothing becomes durable afterwards, so the node must stop. */
  onFailure(error: Error): void
}
