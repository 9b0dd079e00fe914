import type { Disk, Log, MessageRef } from '@warren/kernel'
import type { Crc32 } from './block.ts'
import type { Pause } from './pause.ts'

export type TakeContent = (message: MessageRef, source: Buffer, start: number, end: number) => void

export interface MessageLogOptions {
  readonly disk: Disk
  readonly crc32: Crc32
  readonly log: Log
  /** Whose log this is: written into each segment and checked when one is opened. */
  readonly nodeId?: string
  /** A random number below 2^32, another one each time: makes checksums that nobody can guess. */
  readonly salt?: number
  /** 64 MiB; a larger record has a larger segment. */
  readonly segmentBytes?: number
  /** 1 MiB; at most 4 MiB. */
  readonly pageBytes?: number
  /**
   * What dead messages may keep of the disk, and of memory, before live ones are moved away from among them: 8
   * segments, and 64 chunks. Beyond it the disk may take 4 times the live bytes, memory twice.
   */
  readonly diskSlackBytes?: number
  readonly memorySlackBytes?: number
  /** Of contents in memory: what is beyond it leaves, and is read back when it is wanted. Without one everything stays. */
  readonly memoryBytes?: number
  /** Waited for now and then while the log is opened, so that the process does other things too. */
  readonly pause?: Pause
  /** What is found of a format without heads gets one: takes the content from `start` to `end` in hand. */
  readonly takeContent?: TakeContent
  /** In ms since 1970: when such messages count as having arrived, if this version comes upon them for the first time. */
  readonly nowMs?: number
  /** A write or sync failed: nothing becomes durable any more, the node must stop. Called at most once. */
  onFailure(error: Error): void
}
