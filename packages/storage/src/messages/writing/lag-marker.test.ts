import { DiskFullError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { isPending, nextTurn, RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { LagMarker } from './lag-marker.ts'

function setUp(...names: string[]) {
  const disk = new RecordingDisk()
  for (const name of names) disk.files.set(name, Buffer.alloc(0))
  const failures: Error[] = []
  const marker = new LagMarker(disk, names, (error) => failures.push(error))
  const calls = async (): Promise<string[]> => {
    await nextTurn()
    return disk.takeCalls()
  }
  return { disk, marker, failures, calls }
}

test('the file is created once, in advance, so that setting the marker needs no disk space', async () => {
  const { marker, calls } = setUp()
  expect(marker.wasSet).toBe(false)
  marker.maintain(0)
  expect(await calls()).toEqual(['create log.current', 'close log.current', 'sync directory'])
  marker.maintain(0)
  expect(await calls()).toEqual([])
  expect(marker.mark(5)).toBe(false)
  expect(await calls()).toEqual(['rename to log.behind', 'sync directory'])
})

test('the marker counts as set only after the directory is synced (LAG-1)', async () => {
  const { disk, marker, calls } = setUp('log.current')
  const proceed = disk.delayOnce(/^sync/)
  marker.mark(5)
  await nextTurn()
  expect([marker.wasSet, marker.mark(5)]).toEqual([false, false])
  proceed()
  expect(await calls()).toEqual(['rename to log.behind', 'sync directory'])
  expect([marker.mark(5), await calls()]).toEqual([true, []])
})

test('a marker found at the start is synced before it counts as set', async () => {
  const { marker, calls } = setUp('log.behind')
  expect([marker.wasSet, marker.mark(5), await calls(), marker.mark(5)]).toEqual([
    true,
    false,
    ['sync directory'],
    true,
  ])
})

test('the marker is cleared when the last marked entry is durable, and is not set while it is being cleared', async () => {
  const { marker, calls } = setUp('log.behind')
  marker.mark(5)
  await calls()
  marker.mark(7)
  marker.maintain(6)
  expect(await calls()).toEqual([])
  marker.maintain(7)
  expect(marker.mark(8)).toBe(false)
  expect(await calls()).toEqual(['rename to log.current', 'sync directory'])
})

test('a sync that fails on a full disk is repeated by the next call', async () => {
  const { disk, marker, failures, calls } = setUp()
  marker.maintain(0)
  await calls()
  disk.failOnce(/^sync/, new DiskFullError('ENOSPC'))
  marker.mark(5)
  await calls()
  expect([marker.mark(5), await calls(), marker.mark(5), failures]).toEqual([false, ['sync directory'], true, []])
})

test('any other error is reported once and never retried', async () => {
  const { disk, marker, failures, calls } = setUp('log.current')
  const cause = new Error('EIO')
  disk.failOnce(/^sync/, cause)
  marker.mark(5)
  await calls()
  expect([marker.mark(5), await calls()]).toEqual([false, []])
  expect(failures).toMatchObject([{ message: 'writing the file log.behind failed', cause }])
})

test('closing waits for the change in progress, and no other follows', async () => {
  const { disk, marker, calls } = setUp('log.current')
  const proceed = disk.delayOnce(/^rename/)
  marker.mark(5)
  const closing = marker.close()
  expect(await isPending(closing)).toBe(true)
  proceed()
  await calls()
  marker.maintain(5)
  expect(await calls()).toEqual([])
})

test('the marker stays set while the directory waits for space, because it could not be set again', async () => {
  const { disk, marker, calls } = setUp('log.current')
  marker.mark(5)
  await calls()
  disk.isWaitingForSpace = true
  marker.maintain(5)
  expect(await calls()).toEqual([])
  expect(marker.mark(6)).toBe(true)

  disk.isWaitingForSpace = false
  marker.maintain(6)
  expect(await calls()).toEqual(['rename to log.current', 'sync directory'])
})
