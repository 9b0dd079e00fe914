import { MemoryDisk } from '@warren/fakes'
import { SILENT_LOG } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { savedCopy } from '../../test-support/saved-copies.ts'
import { DecisionFile } from './decision-file.ts'

async function open(json?: object) {
  const disk = new MemoryDisk()
  const folder = await disk.subdirectory('kept-aside')
  if (json !== undefined) await folder.replaceFile('decisions', Buffer.from(JSON.stringify(json)))
  const error = vi.fn()
  return { file: await DecisionFile.open(disk, { ...SILENT_LOG, error }), folder, error }
}

test('a missing file is no error', async () => {
  expect((await open()).error).not.toHaveBeenCalled()
})

test.each([
  ['a later format', { formatVersion: 2, copies: [savedCopy('a')] }],
  ['no list', { formatVersion: 1 }],
  ['an invalid record', { formatVersion: 1, copies: [savedCopy('a'), {}] }],
])('a file with %s is reported, and counts as empty', async (_, json) => {
  const { file, error } = await open(json)

  expect(file.records.size).toBe(0)
  expect(error).toHaveBeenCalled()
})

test('concurrent changes have all been applied once the file has settled', async () => {
  const { file } = await open()

  for (const id of ['1', '2']) void file.change((records) => records.set(id, savedCopy('a', { id })))
  await file.settled()

  expect([...file.records.keys()]).toEqual(['1', '2'])
})

test('the file is removed with its last record, and not removed again', async () => {
  const { file, folder } = await open({ formatVersion: 1, copies: [savedCopy('a')] })

  await file.change((records) => records.clear())
  expect(await folder.list()).toEqual([])

  vi.spyOn(folder, 'remove').mockRejectedValue(new Error('no such file'))
  await expect(file.change(() => {})).resolves.toBeUndefined()
})
