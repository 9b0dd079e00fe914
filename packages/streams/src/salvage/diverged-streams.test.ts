import { crc32 } from 'node:zlib'
import { MemoryDisk } from '@warren/fakes'
import { rememberHistory } from '@warren/salvage'
import { expect, test, vi } from 'vitest'
import { forgetHistory } from '../../../salvage/src/history/lost-history.ts'
import { chunkOf, promisesSettled, streamRecord } from '../../test-support/stream-fakes.ts'
import { DivergedStreams } from './diverged-streams.ts'

const NAME = { uid: 7, vhost: '/', name: 's', isUnchanged: true }

function loseHistory(data: MemoryDisk, ...queues: object[]): Promise<void> {
  const metadata = {
    appliedIndex: 40,
    sites: { promotions: 0 },
    vhost: () => undefined,
    queues: () => queues,
    members: () => [],
    member: () => ({}),
  }
  return rememberHistory(data, { self: 'a', lineage: 3, incarnation: 1, metadata, partedOf: () => [] })
}

/** The lost history had the stream 7, and the node also has a log of the stream 8. */
async function withDivergedLogs() {
  const data = new MemoryDisk()
  await loseHistory(data, streamRecord())
  const diverged = await DivergedStreams.open(data, [7, 8])
  await forgetHistory(data)
  return { data, diverged, disk: await data.subdirectory('kept-aside-streams') }
}

test('a record keeps the name from the lost history through restarts and later histories, until it is removed', async () => {
  const { data, diverged } = await withDivergedLogs()
  expect([7, 8, 9].map((uid) => [diverged.has(uid), diverged.nameOf(uid)])).toEqual([
    [true, NAME],
    [true, undefined],
    [false, undefined],
  ])
  await diverged.release(8)
  expect((await DivergedStreams.open(data, [7, 8])).has(8)).toBe(false)
  await loseHistory(data)
  expect((await DivergedStreams.open(data, [7])).nameOf(7)).toEqual(NAME)
})

test('a log stays diverged while its record cannot be removed from the disk (DIVERGED-4)', async () => {
  const { data, diverged, disk } = await withDivergedLogs()
  vi.spyOn(disk, 'replaceFile').mockRejectedValueOnce(new Error('the disk is full'))
  await expect(diverged.release(7)).rejects.toThrow('the disk is full')
  expect(diverged.nameOf(7)).toEqual(NAME)
  await diverged.release(7)
  expect((await DivergedStreams.open(data, [7])).has(7)).toBe(false)
})

test('a node without diverged logs writes no file', async () => {
  const data = new MemoryDisk()
  await (await DivergedStreams.open(data, [7])).release(7)
  await loseHistory(data)
  await DivergedStreams.open(data, [])
  expect(await (await data.subdirectory('kept-aside-streams')).list()).toEqual([])
})

test('records are written one at a time', async () => {
  const { diverged, disk } = await withDivergedLogs()
  const replaceFile = vi.spyOn(disk, 'replaceFile').mockReturnValue(new Promise(() => {}))
  for (const uid of [7, 8]) void diverged.release(uid)
  await promisesSettled()
  expect(replaceFile).toHaveBeenCalledOnce()
})

test('saved files survive a restart in the order of the log, until their removal is synced', async () => {
  const { data, diverged, disk } = await withDivergedLogs()
  const fork = { offset: 9, checksum: 1 }
  for (const offset of [10, 9]) await diverged.save(NAME, fork, chunkOf(offset, ['x\n']))
  const restarted = await DivergedStreams.open(data, [])
  const [first, ...rest] = restarted.files()
  expect(restarted.sets.all()).toMatchObject([{ messages: 2, contents: { 1: [[9, 2]] } }])
  expect(await restarted.read(first)).toMatchObject({
    stream: { formatVersion: 1, ...NAME, fork, lost: { end: { lineage: 3, index: 40 }, limits: {} } },
    chunks: chunkOf(9, ['x\n']),
  })
  const syncDirectory = vi.spyOn(disk, 'syncDirectory')
  await restarted.remove(first)
  expect([rest.length, restarted.files(), (await DivergedStreams.open(data, [])).files()]).toEqual([1, rest, rest])
  expect(syncDirectory).toHaveBeenCalledOnce()
})

test.each(['{"formatVersion":2}\n', '{"formatVersion":1}x', ''])('the file %j is refused', async (text) => {
  const { diverged, disk } = await withDivergedLogs()
  await disk.replaceFile('7-0-1.chunks', Buffer.from(text))
  await expect(diverged.read('7-0-1.chunks')).rejects.toThrow('is damaged, or was written by a newer version')
})

async function startedWith(header: object, chunks: Buffer): Promise<DivergedStreams> {
  const { data, disk } = await withDivergedLogs()
  const line = `${JSON.stringify({ formatVersion: 1, ...NAME, ...header })}\n`
  await disk.replaceFile('7-0-1.chunks', Buffer.from(line), chunks)
  return DivergedStreams.open(data, [], crc32)
}

test.each([
  ['has no summary', {}],
  ['has an invalid summary', { summary: { contents: 5, messages: 9 } }],
  ['is very long', { declaration: ['x'.repeat(20_000)] }],
])('a file whose header %s is indexed by its chunks', async (_, header) => {
  const { sets } = await startedWith(header, chunkOf(4, ['x', 'y']))
  expect(sets.all()).toMatchObject([{ messages: 2, contents: { 1: [[4, 2]] } }])
  expect(sets.hasUnreadable).toBe(false)
})

test('a file with a damaged chunk and without a summary counts as unreadable', async () => {
  const chunk = chunkOf(4, ['text'])
  chunk[chunk.indexOf('text')] ^= 1
  const { sets } = await startedWith({}, chunk)
  expect(sets.all()).toEqual([])
  expect(sets.hasUnreadable).toBe(true)
})

test('a saved file records its fork, which all replicas of the lost history share', async () => {
  const { diverged } = await withDivergedLogs()
  await diverged.save(NAME, { offset: 4, checksum: 9 }, chunkOf(4, ['x']))
  expect(diverged.sets.all()[0].stream.fork).toEqual({ offset: 4, checksum: 9 })
})
