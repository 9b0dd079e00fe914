import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { NodeDisk } from '@warren/platform'
import { expect, onTestFinished, test } from 'vitest'
import { removals } from './data-removal.ts'

/** Creates the files, wipes the directory, and returns its remaining entries. */
async function afterWipe(files: readonly string[]): Promise<string[]> {
  const directory = mkdtempSync(join(tmpdir(), 'warren-removal-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  for (const file of files) {
    mkdirSync(dirname(join(directory, file)), { recursive: true })
    writeFileSync(join(directory, file), '')
  }
  await removals(await NodeDisk.open(directory)).wipe()
  return readdirSync(directory).sort()
}

test('a reset keeps the cookie, and the files and folders of an operator', async () => {
  const files = ['.erlang.cookie', 'backups/monday.backup', 'defs.json', 'lost+found/1', 'messages.backup']
  const remaining = await afterWipe([...files, 'raft/raft.log', 'messages/log.current'])
  expect(remaining).toEqual(['.erlang.cookie', 'backups', 'defs.json', 'lost+found', 'messages.backup'])
})

// A new kind of data must be added to data-entries.ts, or to the entries that are expected to remain.
test('a reset deletes every documented entry of the data directory, except those that outlive an identity', async () => {
  const architecture = readFileSync(join(import.meta.dirname, '../../../../../ARCHITECTURE.md'), 'utf8')
  const [table = ''] = /^\| path in the data directory .*?\n\n/ms.exec(architecture) ?? []
  const firstCells = table.split('\n').map((row) => row.split('|')[1] ?? '')
  const paths = firstCells.flatMap((cell) => [...cell.matchAll(/`(.+?)`/g)].map(([, path]) => path))
  expect(paths).toContain('raft/')

  const remaining = await afterWipe(paths.map((path) => path.replace(/\/$/, '/file')))
  expect(remaining).toEqual([
    'ignored-settings',
    'node.json',
    'node.pid',
    'node.pid.*.socket',
    'start-reserve',
    'static-shovels.json',
  ])
})
