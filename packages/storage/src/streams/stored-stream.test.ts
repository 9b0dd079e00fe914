import { readFileSync } from 'node:fs'
import { crc32 } from 'node:zlib'
import { EntryCursor } from '@warren/codec'
import { expect, test } from 'vitest'
import { unpackLog } from '../../test-support/stored-log/stored-log.ts'
import { append, commit, readAll, settled, TestStore } from '../../test-support/streams/test-store.ts'

async function storedSite() {
  const site = new TestStore()
  const directory = await site.disk.subdirectory('stream')
  const { files } = unpackLog(readFileSync(new URL('../../test-support/streams/stream-1.data', import.meta.url)))
  for (const [name, { bytes, content }] of files) directory.files.set(name, Buffer.concat([content], bytes))
  return { site, files: directory.files }
}

test('a stream of format 1 is read and continued', async () => {
  const { site } = await storedSite()
  const log = await (await site.open()).openLog('stream', { segmentBytes: 4000 })
  expect(log.isUnverified).toBe(false)
  append(log, ['new'], [], 3)
  await commit(log)
  expect(await readAll(log)).toEqual(['1 a=1', '3 no key', '5 b=2', '6 c=', `7 ${'x'.repeat(600)}`, '8 new'])
  expect(log.tracking).toMatchObject({
    sequences: new Map([['publisher', 2n ** 63n]]),
    offsets: new Map([['reader', 5n]]),
    states: new Map([['group', 'größe']]),
  })
  expect(log.epochs.map(({ epoch, firstIndex }) => `${epoch}@${firstIndex}`)).toEqual(['1@0', '2@5', '3@9'])
  expect(await log.offsetAt(1_001_001)).toBe(7)
  const reader = log.reader({ offset: 7 }, () => undefined)
  reader.read(log.endIndex)
  await settled()
  const entry = new EntryCursor().open(reader.read(log.endIndex).bytes)
  expect([entry.next(), entry.filterValue()]).toEqual([true, 'red'])
})

test('a stream of a later format is refused and left as it is', async () => {
  const { site, files } = await storedSite()
  for (const [name, bytes] of files) {
    if (!name.endsWith('.segment')) continue
    bytes.writeUInt32BE(2, 4)
    bytes.writeUInt32BE(crc32(bytes.subarray(0, 8)), 8)
  }
  const before = [...files.keys()]
  await expect((await site.open()).openLog('stream', { segmentBytes: 4000 })).rejects.toThrow('has format 2')
  expect([[...files.keys()], site.failures]).toEqual([before, []])
})
