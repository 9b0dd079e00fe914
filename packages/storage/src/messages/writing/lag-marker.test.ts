import { DiskFullError } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { isPending, nextTurn, RecordingDisk } from '../../../test-support/messages/recording-disk.ts'
import { LagByte } from './lag-byte.ts'
import { LagMarker } from './lag-marker.ts'

/** The marker's byte has no file, and never gets one, so only the name can be set. */
function setUp(...names: string[]) {
  const disk = new RecordingDisk()
  for (const name of names) disk.files.set(name, Buffer.alloc(0))
  const failures: Error[] = []
  const byte = { wasSet: false, state: 'absent', store: async () => {} } as unknown as LagByte
  const marker = new LagMarker(disk, names, byte, (error) => failures.push(error))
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

describe("the marker's byte", () => {
  /** The name cannot be set, because its rename never ends. */
  async function withByte(content?: readonly number[]) {
    const disk = new RecordingDisk()
    disk.files.set('log.current', Buffer.alloc(0))
    if (content !== undefined) disk.files.set('log.lag', Buffer.from(content))
    disk.delayOnce(/^rename/)
    const failures: Error[] = []
    const listed = await disk.list()
    const marker = new LagMarker(disk, listed, await LagByte.read(disk, listed), (error) => failures.push(error))
    const stored = async (): Promise<number[]> => {
      await nextTurn()
      return [...(disk.files.get('log.lag') ?? [])]
    }
    return { disk, marker, failures, stored }
  }

  test('is created in advance, counts once it is synced, and is cleared when the log has caught up', async () => {
    const { disk, marker, stored } = await withByte()
    marker.maintain(0)
    expect(await stored()).toEqual([0])

    const proceed = disk.delayOnce(/^sync log.lag/)
    marker.mark(5)
    await nextTurn()
    expect(marker.mark(5), 'before the sync').toBe(false)
    proceed()
    expect(await stored()).toEqual([1])
    expect(marker.mark(5)).toBe(true)

    marker.maintain(4)
    expect(await stored()).toEqual([1])
    marker.maintain(5)
    expect(marker.mark(6), 'while it is being cleared').toBe(false)
    expect(await stored()).toEqual([0])
    expect(disk.openFiles).toBe(0)
  })

  test.each([
    [undefined, false],
    [[0], false],
    [[1], true],
    [[], true],
  ])('with the content %j, a start finds the marker: %s', async (content, wasSet) => {
    const { marker } = await withByte(content)
    expect(marker.wasSet).toBe(wasSet)
    expect(marker.mark(5), 'nothing is synced yet').toBe(false)
  })

  test('counts as set at a start that cannot read it', async () => {
    const { disk } = await withByte([0])
    disk.isUnreadable = () => true
    expect((await LagByte.read(disk, ['log.lag'])).wasSet).toBe(true)
  })

  test('is written again after a sync that has found the disk full', async () => {
    const { disk, marker, failures } = await withByte([0])
    disk.failOnce(/^sync log.lag/, new DiskFullError('ENOSPC'))
    marker.mark(5)
    await nextTurn()
    disk.takeCalls()
    expect(marker.mark(5)).toBe(false)
    await nextTurn()
    expect(disk.takeCalls(/^(write|sync)/)).toEqual(['write log.lag at 0', 'sync log.lag'])
    expect(marker.mark(5)).toBe(true)
    expect(failures).toEqual([])
  })

  test('reports any other error, and is not written again', async () => {
    const { disk, marker, failures } = await withByte([0])
    disk.failOnce(/^sync log.lag/, new Error('EIO'))
    marker.mark(5)
    await nextTurn()
    marker.mark(5)
    await nextTurn()
    expect(marker.mark(5)).toBe(false)
    expect(failures).toMatchObject([{ message: 'writing the file log.lag failed' }])
  })
})
