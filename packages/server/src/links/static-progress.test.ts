import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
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
  return { directory, open: (...names: string[]) => openStaticProgress(directory, names, SILENT_LOG) }
}

test('progress survives a restart, unless the node has started without the shovel', () => {
  const { open } = emptyDirectory()
  const first = open('a', 'b')
  for (const name of ['a', 'b']) first.set(name, `of ${name}`)
  open('a')
  expect(['a', 'b'].map(open('a', 'b').get)).toEqual(['of a', undefined])
})

test('a damaged file is ignored, and progress that could not be written does not count as stored', () => {
  const { directory, open } = emptyDirectory()
  writeFileSync(join(directory, 'static-shovels.json'), '{"progress":')
  const progress = open('a')
  rmSync(directory, { recursive: true })
  progress.set('a', 'of a')
  expect(progress.get('a')).toBeUndefined()
})

test('progress survives a reset, as the shovel and its remote stream do', async () => {
  const { directory, open } = emptyDirectory()
  open('a').set('a', 'of a')
  await removals(await NodeDisk.open(directory)).wipe()
  expect(open('a').get('a')).toBe('of a')
})

test.each(['{"version":1}', '{"version":2,"progress":[["a","of a"]]}'])('the file %s is reported', (text) => {
  const { directory } = emptyDirectory()
  writeFileSync(join(directory, 'static-shovels.json'), text)
  const error = vi.fn()
  expect(openStaticProgress(directory, ['a'], { error }).get('a')).toBeUndefined()
  expect(error).toHaveBeenCalledOnce()
})
