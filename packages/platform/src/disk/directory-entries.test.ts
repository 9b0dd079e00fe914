// A file system that reports a full disk at the sync, and then discards the changes of the directory that it had to write.
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import { constants, tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { DiskFullError } from '@warren/kernel'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { errorWithAdvice } from './disk-errors.ts'
import { NodeDisk } from './node-disk.ts'
import { StartReserve } from './start-reserve.ts'

const system = vi.hoisted(() => ({}))

vi.mock('node:timers/promises', () => ({ setTimeout: () => new Promise((resolve) => setTimeout(resolve, 1)) }))
vi.mock('node:fs/promises', async (original) => {
  const real = await original()
  const changed = (path) => dirname(path) === system.root && system.dirty.push(basename(path))
  return {
    ...real,
    async rename(from, to) {
      system.beforeRename(basename(from), basename(to))
      await real.rename(from, to)
      changed(to)
    },
    async mkdir(path, options) {
      const created = await real.mkdir(path, options)
      if (created) changed(path)
      return created
    },
    async open(path, flags, mode) {
      const handle = await real.open(path, flags, mode)
      if (flags === 'wx+') changed(path)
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
  system.beforeRename = vi.fn()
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

const [[, NO_SPACE]] = FULL

test('a wait counts for its directory and those above it, and for no other', async () => {
  const [waiting, other] = [await disk.subdirectory('waiting'), await disk.subdirectory('other')]
  system.directoryError = NO_SPACE
  const syncing = waiting.syncDirectory()
  await vi.waitFor(() => expect(waiting.isWaitingForSpace).toBe(true), 10_000)
  expect(disk.isWaitingForSpace).toBe(true)
  expect(other.isWaitingForSpace).toBe(false)
  system.directoryError = undefined
  await syncing
  expect(disk.isWaitingForSpace).toBe(false)
})

test('while an entry cannot be moved back, it stays listed, and other files can be read and removed', async () => {
  const file = await disk.open('new', 'create')
  await new Promise((resolve) => file.write([Buffer.from('text')], 0, resolve))
  await file.close()
  system.directoryError = NO_SPACE
  system.beforeRename.mockImplementation((_from, to) => {
    system.directoryError = undefined
    if (to === 'new') throw NO_SPACE
  })
  const syncing = disk.syncDirectory()
  await vi.waitFor(() => expect(readdirSync(system.root)).not.toContain('new'), 10_000)

  const reading = disk.readFile('new')
  expect(await disk.list()).toEqual(['new', 'old'])
  expect(String(await disk.readFile('old'))).toBe('old')
  await disk.remove('old')

  system.beforeRename.mockReset()
  await syncing
  expect(String(await reading)).toBe('text')
  expect(readdirSync(system.root)).toEqual(['new'])
})

test('the repeated replacement of a file takes its space from the start reserve', async () => {
  const reserve = new StartReserve(system.root)
  await reserve.refill()
  const reservedBytes = () => statSync(join(system.root, 'start-reserve')).size
  const fullBytes = reservedBytes()
  const covered = await NodeDisk.open(system.root, undefined, reserve)
  system.directoryError = NO_SPACE
  const replacing = covered.replaceFile('old', Buffer.from('new'))
  await vi.waitFor(() => expect(covered.isWaitingForSpace).toBe(true), 10_000)
  system.beforeRename.mockImplementation(() => {
    if (reservedBytes() === fullBytes) throw NO_SPACE
  })
  system.directoryError = undefined
  await replacing
  expect(reservedBytes()).toBeLessThan(fullBytes)
})

test.each([
  ['a durable file is not moved', async () => 'old', []],
  [
    'a renamed file moves to its former name',
    () => disk.rename('old', 'new').then(() => 'new'),
    [
      ['new', 'old'],
      ['old', 'new'],
    ],
  ],
])('after `create` has truncated it, %s', async (_, prepare, moves) => {
  const file = await disk.open(await prepare(), 'create')
  expect(await file.size()).toBe(0)
  await file.close()
  system.beforeRename.mockClear()
  system.directoryError = NO_SPACE
  const syncing = disk.syncDirectory()
  await vi.waitFor(() => expect(disk.isWaitingForSpace).toBe(true), 10_000)
  system.directoryError = undefined
  await syncing
  expect(system.beforeRename.mock.calls.slice(0, 2)).toEqual(moves)
})
