// A file system that reports a full disk at the sync, and then discards the changes of the directory that it had to write.
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { constants, tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { DiskFullError } from '@warren/kernel'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { errorWithAdvice } from './disk-errors.ts'
import { NodeDisk } from './node-disk.ts'

const system = vi.hoisted(() => ({ root: '', directoryError: undefined, fileError: undefined, dirty: [], durable: [] }))

vi.mock('node:timers/promises', () => ({ setTimeout: () => new Promise((resolve) => setTimeout(resolve, 1)) }))
vi.mock('node:fs/promises', async (original) => {
  const real = await original()
  const changed = (path) => dirname(path) === system.root && system.dirty.push(basename(path))
  return {
    ...real,
    rename: (from, to) => real.rename(from, to).then(() => void changed(to)),
    async mkdir(path, options) {
      const created = await real.mkdir(path, options)
      if (created) changed(path)
      return created
    },
    async open(path, flags, mode) {
      const handle = await real.open(path, flags, mode)
      if (flags === 'w+') changed(path)
      handle.sync = async () => {
        const written = path === system.root ? system.dirty.splice(0) : []
        const error = flags === 'r' ? system.directoryError : system.fileError
        if (error !== undefined) throw error
        system.durable.push(...written)
      }
      return handle
    },
  }
})

const systemError = (code, errno) => Object.assign(new Error(code), { code, errno: -errno })
const FULL = [
  ['ENOSPC', systemError('ENOSPC', constants.errno.ENOSPC)],
  ['EDQUOT', systemError(`Unknown system error -${constants.errno.EDQUOT}`, constants.errno.EDQUOT)],
]
const CHANGES = {
  'a replaced file': (disk) => disk.replaceFile('new', Buffer.from('text')),
  'a subdirectory': (disk) => disk.subdirectory('new'),
  'a created file': async (disk) => {
    await (await disk.open('new', 'create')).close()
    await disk.syncDirectory()
  },
  'a renamed file': async (disk) => {
    await disk.rename('old', 'new')
    await disk.syncDirectory()
  },
}

let disk: NodeDisk
beforeEach(async () => {
  const root = mkdtempSync(join(tmpdir(), 'entries-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  Object.assign(system, { root, directoryError: undefined, fileError: undefined, dirty: [], durable: [] })
  disk = await NodeDisk.open(root)
  await disk.replaceFile('old', Buffer.from('old'))
})

test.each(FULL.flatMap(([code, error]) => Object.keys(CHANGES).map((change) => [code, change, error])))(
  'after %s from the sync of a directory, %s waits for space and is written again',
  async (_, change, error) => {
    system.directoryError = error
    const done = vi.fn()
    const changing = CHANGES[change](disk).then(done)
    await vi.waitFor(() => expect(disk.isWaitingForSpace).toBe(true))
    expect(await disk.list(), 'the directory can be read meanwhile').not.toHaveLength(0)
    expect(done).not.toHaveBeenCalled()

    system.directoryError = undefined
    await changing
    expect(system.durable).toContain('new')
    expect(readdirSync(system.root).filter((name) => name !== 'old')).toEqual(['new'])
    expect(disk.isWaitingForSpace).toBe(false)
  },
)

test.each(Object.keys(CHANGES))('any other error from the sync of a directory fails %s', async (change) => {
  system.directoryError = systemError('EIO', constants.errno.EIO)
  const error = await CHANGES[change](disk).catch((reason) => reason)
  expect(errorWithAdvice(error)).toContain('disk I/O error')
  expect(error).not.toBeInstanceOf(DiskFullError)
})

test.each(FULL)('%s from the sync of a file is a full disk, and changes nothing', async (_, full) => {
  system.fileError = full
  const error = await disk.replaceFile('old', Buffer.from('new')).catch((reason) => reason)
  expect(error).toBeInstanceOf(DiskFullError)
  expect(errorWithAdvice(error)).toContain('free up disk space')
  expect(readFileSync(join(system.root, 'old'), 'utf8')).toBe('old')

  const file = await disk.open('growing', 'create')
  await expect(file.preallocate(4096)).rejects.toBeInstanceOf(DiskFullError)
  expect(await file.size(), 'the zeroes are written again by the next attempt').toBe(0)
  await file.close()
})
