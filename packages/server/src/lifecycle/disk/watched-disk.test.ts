import { ManualTime, MemoryDisk } from '@warren/fakes'
import { SILENT_LOG } from '@warren/kernel'
import { expect, test } from 'vitest'
import { DiskWatch } from './disk-watch.ts'
import { WatchedDisk } from './watched-disk.ts'

test('a watched directory reports its wait for space', async () => {
  const disk = new MemoryDisk()
  const watched = await new WatchedDisk(disk, new DiskWatch(disk, new ManualTime(), SILENT_LOG)).subdirectory('raft')
  expect(watched.isWaitingForSpace).toBe(false)
  Object.assign(await disk.subdirectory('raft'), { isWaitingForSpace: true })
  expect(watched.isWaitingForSpace).toBe(true)
})
