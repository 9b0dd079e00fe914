import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { SILENT_LOG } from '@warren/kernel'
import { LOCK_FILE } from '@warren/node-files'
import { expect, onTestFinished, test } from 'vitest'
import { NodeDisk } from '../../../platform/src/disk/node-disk.ts'
import { StartReserve } from '../../../platform/src/disk/start-reserve.ts'
import { removals } from '../lifecycle/removal/data-removal.ts'
import { writePidFile } from './pid-file.ts'

function temporaryDirectory(): string {
  const directory = mkdtempSync(join(tmpdir(), 'pid-file-'))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  return directory
}

test('the lock of the data directory is not overwritten when it is named as the PID file', () => {
  const dataDirectory = temporaryDirectory()
  const lockFile = join(dataDirectory, LOCK_FILE)
  const holder = JSON.stringify({ pid: process.pid, token: 'token' })
  writeFileSync(lockFile, holder)
  writePidFile(lockFile, { dataDirectory, keepsFile: true, log: SILENT_LOG })
  expect(readFileSync(lockFile, 'utf8')).toBe(holder)
})

test('a PID file in the data directory survives a reset, and so does the reserve for a full disk', async () => {
  const dataDirectory = temporaryDirectory()
  const pidFile = join(dataDirectory, 'rabbit.pid')
  writePidFile(pidFile, { dataDirectory, keepsFile: true, log: SILENT_LOG })
  writeFileSync(join(dataDirectory, 'lost-definitions'), '')
  await new StartReserve(dataDirectory).refill()
  await removals(await NodeDisk.open(dataDirectory, SILENT_LOG)).wipe()
  expect(readdirSync(dataDirectory).sort()).toEqual(['rabbit.pid', 'start-reserve'])
})
