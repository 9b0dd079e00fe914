import { spawn } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import { mkdir, mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { hostname, tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { directoryLockErrorText, lifeSocketOf, lockDirectory } from './directory-lock.ts'
import { openLifeSocket, startOf } from './process-life.ts'

let path = ''
beforeEach(async () => {
  path = await mkdtemp(join(tmpdir(), 'directory-lock-'))
})
afterEach(() => rm(path, { recursive: true, force: true }))

/** Without the socket by which the holder shows that it lives. */
async function files(): Promise<readonly string[]> {
  return (await readdir(path)).filter((name) => !name.endsWith('.socket'))
}

test('the second process is told who holds the directory', async () => {
  const first = await lockDirectory(path, 'rabbit@hare')
  expect(first.ok).toBe(true)
  const second = await lockDirectory(path, 'rabbit@other')
  if (second.ok) throw new Error('locked twice')
  expect(second.error.kind).toBe('held')
  const text = directoryLockErrorText(second.error)
  expect(text).toContain('rabbit@hare')
  expect(text).toContain(String(process.pid))
  expect(await files()).toEqual(['node.pid'])
})

test('a released lock can be taken again', async () => {
  const first = await lockDirectory(path, 'a@b')
  if (first.ok) await first.value.release()
  expect(await readdir(path)).toEqual([])
  expect((await lockDirectory(path, 'a@b')).ok).toBe(true)
})

test('the lock of a dead process is stale', async () => {
  const child = spawn(process.execPath, ['-e', ''])
  await once(child, 'exit')
  const stale = { pid: child.pid, host: hostname(), name: 'old@hare', started: 'boot/1', token: 'x' }
  await writeFile(join(path, 'node.pid'), JSON.stringify(stale))
  expect((await lockDirectory(path, 'new@hare')).ok).toBe(true)
  expect(await readFile(join(path, 'node.pid'), 'utf8')).toContain('new@hare')
  expect(await files()).toEqual(['node.pid'])
})

test('a process id that another process has by now is stale', async () => {
  const reused = { pid: process.pid, host: hostname(), name: 'old@hare', started: 'an-earlier-boot/17', token: 'x' }
  await writeFile(join(path, 'node.pid'), JSON.stringify(reused))
  expect((await lockDirectory(path, 'new@hare')).ok).toBe(true)
})

/** As a process of that name has left it, which runs on another host. */
async function leave(holder: object): Promise<void> {
  const common = { pid: process.pid, host: 'elsewhere', name: 'a@elsewhere', token: 'x' }
  await writeFile(join(path, 'node.pid'), JSON.stringify({ ...common, ...holder }))
}

test('a holder on another host counts as alive, and the lock file is named', async () => {
  await leave({})
  const result = await lockDirectory(path, 'new@hare')
  if (result.ok) throw new Error('locked')
  expect(directoryLockErrorText(result.error)).toMatch(/on elsewhere\).*node\.pid\. If that process has exited, remove/)
})

describe.runIf(process.platform === 'linux')('a container that comes back under another host name', () => {
  const processes = 'pid:[1]' // Of another container: its process ids mean nothing here.

  test('takes over when the old one is dead', async () => {
    await leave({ started: await startOf(process.pid), processes })
    expect((await lockDirectory(path, 'new@hare')).ok).toBe(true)
  })

  test('does not while the old one lives', async () => {
    const socket = await openLifeSocket(path, lifeSocketOf({ token: 'x' }))
    await leave({ started: await startOf(process.pid), processes })
    const result = await lockDirectory(path, 'new@hare')
    expect(result.ok ? undefined : result.error.kind).toBe('held')
    await socket?.close()
    expect((await lockDirectory(path, 'new@hare')).ok).toBe(true)
  })

  test('takes over after its machine has started anew', async () => {
    await leave({ started: 'an-earlier-boot/17' })
    expect((await lockDirectory(path, 'new@hare')).ok).toBe(true)
  })
})

test('a directory with a long path can be locked', async () => {
  const deep = join(path, ...Array.from({ length: 10 }, () => 'a-long-name-of-a-directory'))
  await mkdir(deep, { recursive: true })
  const first = await lockDirectory(deep, 'a@hare')
  expect(first.ok).toBe(true)
  if (first.ok) await first.value.release()
  expect(await readdir(deep)).toEqual([])
})

test('a lock file that is not ours is not removed', async () => {
  await writeFile(join(path, 'node.pid'), 'something else\n')
  const result = await lockDirectory(path, 'new@hare')
  if (result.ok) throw new Error('locked')
  expect(directoryLockErrorText(result.error)).toContain('names no process')
})

test('of many that find a stale lock at once, one gets it', async () => {
  const stale = { pid: process.pid, host: hostname(), name: 'old@hare', started: 'an-earlier-boot/17', token: 'x' }
  await writeFile(join(path, 'node.pid'), JSON.stringify(stale))
  const results = await Promise.all(Array.from({ length: 20 }, (_, i) => lockDirectory(path, `n${i}@hare`)))
  expect(results.filter((result) => result.ok).length).toBe(1)
})

describe('a start that was killed while it claimed the lock', () => {
  const DEAD = { pid: process.pid, host: hostname(), name: 'old@hare', started: 'an-earlier-boot/17', token: 'x' }
  const leaveClaim = (holder) => writeFile(join(path, `node.pid.${randomUUID()}`), JSON.stringify(holder))

  describe.each([
    ['an empty lock file', { 'node.pid': '' }],
    ['the second lock', { 'node.pid': JSON.stringify(DEAD), 'node.pid.breaking': '' }],
    ['both', { 'node.pid': '', 'node.pid.breaking': '' }],
  ])('and has left %s', { timeout: 30_000 }, (_, left) => {
    beforeEach(async () => {
      for (const [name, text] of Object.entries(left)) await writeFile(join(path, name), text)
      await leaveClaim(DEAD)
    })

    test('does not prevent the next start', async () => {
      expect((await lockDirectory(path, 'new@hare')).ok).toBe(true)
      expect(await files()).toEqual(['node.pid'])
    })

    test('is not cleaned up while another claimant may be alive', async () => {
      await leaveClaim({ pid: process.pid, host: 'elsewhere', name: 'a@elsewhere', token: 'y' })
      const before = await files()
      expect((await lockDirectory(path, 'new@hare')).ok).toBe(false)
      expect(await files()).toEqual(before)
    })

    test('lets at most one of many starts succeed', async () => {
      const start = (at) => lockDirectory(path, `n${at}@hare`)
      const results = await Promise.all([0, 1, 2, 3, 4].map(start))
      results.push(await start(5))
      expect(results.filter((result) => result.ok).length).toBe(1)
    })
  })
})
