import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { MemoryDisk } from '@warren/fakes'
import { expect, test } from 'vitest'
import { unpackLog } from '../../../test-support/stored-log/stored-log.ts'
import {
  drainedLastIndex,
  fillWithSummaries,
  heldQueues,
  noteOf,
  openSummarized,
} from '../../../test-support/stored-log/summarized-log.ts'

/** By the format's number; make-summarized.ts has made them. */
const STORED = ['summaries-1']

function summariesOn(disk: MemoryDisk): readonly string[] {
  return [...disk.files.keys()].filter((name) => name.endsWith('.summary'))
}

test('a start by summaries finds what one by the segments finds', async () => {
  const disk = new MemoryDisk()
  const queues = await fillWithSummaries(disk)
  expect(summariesOn(disk).length).toBeGreaterThan(5)
  const without = new MemoryDisk()
  for (const [name, bytes] of disk.files) if (!name.endsWith('summary')) without.files.set(name, Buffer.from(bytes))
  for (const [each, isPagedOut] of [
    [disk, true],
    [without, false],
  ] as const) {
    const { log, recovered } = await openSummarized(each)
    expect(log.hasPagedOut).toBe(isPagedOut) // Nothing else leaves here: there is no budget.
    expect(await heldQueues(log, recovered)).toEqual(queues)
    expect([drainedLastIndex(recovered), noteOf(recovered)]).toEqual([49, 'text'])
    await log.close()
  }
})

test('where everything stays in memory summaries are neither read nor kept', async () => {
  const disk = new MemoryDisk()
  const queues = await fillWithSummaries(disk)
  const { log, recovered } = await openSummarized(disk, undefined, undefined, Number.POSITIVE_INFINITY)
  expect(log.hasPagedOut).toBe(false)
  expect(await heldQueues(log, recovered)).toEqual(queues)
  expect(summariesOn(disk)).toEqual([])
  await log.close()
})

test('pages of the usual size are read back, too', async () => {
  const disk = new MemoryDisk()
  const segmentBytes = 131_072
  const queues = await fillWithSummaries(disk, segmentBytes)
  const { log, recovered } = await openSummarized(disk, segmentBytes, 1024 * 1024)
  expect(log.hasPagedOut).toBe(true)
  expect(await heldQueues(log, recovered)).toEqual(queues)
  await log.close()
})

test('a summary that is damaged, or of another segment, counts for nothing (SUMMARY-2)', async () => {
  const disk = new MemoryDisk()
  const queues = await fillWithSummaries(disk)
  const [first = '', second = '', third = ''] = summariesOn(disk)
  disk.files.get(first)?.writeUInt8(1, 60)
  disk.files.set(second, Buffer.from(disk.files.get(third) ?? []))
  disk.files.set(third, Buffer.alloc(0))
  disk.files.set('messages-999999.summary', Buffer.alloc(10))
  const { log, recovered } = await openSummarized(disk)
  expect(await heldQueues(log, recovered)).toEqual(queues)
  expect(disk.files.has('messages-999999.summary')).toBe(false)
  await log.close()
})

test.each(STORED)('%s are read', async (name) => {
  const { files, queues } = unpackLog(
    readFileSync(resolve(import.meta.dirname, `../../../test-support/stored-log/${name}.data`)),
  )
  const disk = new MemoryDisk()
  for (const [file, { bytes, content }] of files) disk.files.set(file, Buffer.concat([content], bytes))
  const { log, recovered } = await openSummarized(disk)
  expect(log.hasPagedOut).toBe(true)
  expect(await heldQueues(log, recovered)).toEqual(queues)
  await log.close()
})
