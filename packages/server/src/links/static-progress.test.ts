import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SILENT_LOG } from '@warren/kernel'
import { NodeDisk } from '@warren/platform'
import { expect, onTestFinished, test, vi } from 'vitest'
import { removals } from '../lifecycle/removal/data-removal.ts'
import { openStaticProgress } from './static-progress.ts'

function emptyDirectory() {
  const directory = mkdtempSync(join(tmpdir(), 'static-progress-'))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  const disk = { replaceFile: vi.fn((name, bytes) => writeFile(join(directory, name), bytes)) }
  return { directory, disk, open: (...names: string[]) => openStaticProgress(directory, disk, names, SILENT_LOG) }
}

const store = (progress, name, value = `of ${name}`) => new Promise((settled) => progress.set(name, value, settled))

test('reports wait for a hung disk, and then share one write', async () => {
  const { disk, open } = emptyDirectory()
  const hang = Promise.withResolvers()
  disk.replaceFile.mockReturnValueOnce(hang.promise)
  const progress = open('a')
  const reports = [store(progress, 'a', '1')]
  await expect.poll(() => disk.replaceFile).toHaveBeenCalled()
  reports.push(store(progress, 'a', '2'), store(progress, 'a', '3'))
  expect(progress.get('a')).toBeUndefined()
  hang.resolve()
  await Promise.all(reports)
  expect(disk.replaceFile).toHaveBeenCalledTimes(2)
  expect(open('a').get('a')).toBe('3')
})

test('progress survives a restart, unless the node has started without the shovel', async () => {
  const { open } = emptyDirectory()
  const first = open('a', 'b')
  for (const name of ['a', 'b']) await store(first, name)
  await open('a').written()
  expect(['a', 'b'].map(open('a', 'b').get)).toEqual(['of a', undefined])
})

test('a damaged file is ignored, and progress that could not be written does not count as stored', async () => {
  const { directory, open } = emptyDirectory()
  writeFileSync(join(directory, 'static-shovels.json'), '{"progress":')
  const progress = open('a')
  rmSync(directory, { recursive: true })
  await store(progress, 'a')
  expect(progress.get('a')).toBeUndefined()
})

test('progress survives a reset, as the shovel and its remote stream do', async () => {
  const { directory, open } = emptyDirectory()
  await store(open('a'), 'a')
  await removals(await NodeDisk.open(directory)).wipe()
  expect(open('a').get('a')).toBe('of a')
})

test.each(['{"version":1}', '{"version":2,"progress":[["a","of a"]]}'])('the file %s is reported', (text) => {
  const { directory } = emptyDirectory()
  writeFileSync(join(directory, 'static-shovels.json'), text)
  const error = vi.fn()
  expect(openStaticProgress(directory, {}, ['a'], { error }).get('a')).toBeUndefined()
  expect(error).toHaveBeenCalledOnce()
})
