import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SILENT_LOG } from '@warren/kernel'
import { expect, onTestFinished, test } from 'vitest'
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
