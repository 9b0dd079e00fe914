/** Free space of the file system that holds a path. */
import type { StatsFs } from 'node:fs'
import { statfs } from 'node:fs/promises'

interface FreeDiskSpace {
  /** Free bytes that an unprivileged process can use. */
  readonly availableBytes: number
  /** Includes the blocks that are reserved for root. */
  readonly freeBytes: number
  readonly totalBytes: number
}

type BlockCounts = Pick<StatsFs, 'blocks' | 'bfree' | 'bavail' | 'bsize' | 'frsize'>

/** Undefined if the file system reports no size. */
export async function freeDiskSpace(path: string): Promise<FreeDiskSpace | undefined> {
  return freeSpaceOf(await statfs(path))
}

/** Blocks are counted in units of `frsize`. `bsize` is the preferred I/O size: 256 times larger on Docker Desktop's shares. */
export function freeSpaceOf({ blocks, bfree, bavail, bsize, frsize }: BlockCounts): FreeDiskSpace | undefined {
  const blockBytes = frsize || bsize
  return blocks === 0
    ? undefined
    : { availableBytes: bavail * blockBytes, freeBytes: bfree * blockBytes, totalBytes: blocks * blockBytes }
}
