/** On a file system of 4 MiB. Only root can make one. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmdirSync } from 'node:fs'
import { readdir, statfs, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { crc32 } from 'node:zlib'
import { DiskFullError, type LogFields, SILENT_LOG } from '@warren/kernel'
import { RaftLog } from '@warren/storage'
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { diskAdvice, errorWithAdvice } from './disk-errors.ts'
import { NodeDisk } from './node-disk.ts'

const path = mkdtempSync(join(tmpdir(), 'full-disk-'))
const isMounted = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=4m', 'tmpfs', path]).status === 0
afterAll(() => {
  if (isMounted) spawnSync('umount', ['--lazy', path])
  rmdirSync(path)
})

async function freeBytes(): Promise<number> {
  const { bfree, bsize } = await statfs(path)
  return bfree * bsize
}

describe.runIf(isMounted)('a full disk', () => {
  beforeAll(async () => {
    const disk = await NodeDisk.open(path)
    await disk.replaceFile('kept', Buffer.alloc(100_000, 'k'))
    await writeFile(join(path, 'others'), Buffer.alloc((await freeBytes()) - 300_000))
  })

  test('a file that finds no room to grow is as it was, and leaves the rest to others', async () => {
    const disk = await NodeDisk.open(path)
    const file = await disk.open('growing', 'create')
    await file.preallocate(8192)
    const before = await freeBytes()
    await expect(file.preallocate(400_000)).rejects.toBeInstanceOf(DiskFullError) // Found out by filling.
    await expect(file.preallocate(9_000_000)).rejects.toBeInstanceOf(DiskFullError) // By asking.
    expect([await file.size(), await freeBytes()]).toEqual([8192, before])
    await file.close()
  })

  test('a file that finds no room to be replaced is as it was, and the error says what to do', async () => {
    const disk = await NodeDisk.open(path)
    const error: unknown = await disk.replaceFile('kept', Buffer.alloc(2_000_000)).catch((reason: unknown) => reason)
    expect(error).toBeInstanceOf(DiskFullError)
    expect(errorWithAdvice(error)).toContain(join(path, 'kept'))
    expect(errorWithAdvice(error)).toMatch(/ENOSPC.*free up disk space/)
    expect((await disk.readFile('kept'))?.length).toBe(100_000)
    expect(await readdir(path)).not.toContain('kept.tmp')
  })

  test('the Raft log goes on in the room that it has, and says once why it waits for more', async () => {
    const said: (LogFields | undefined)[] = []
    const disk = await NodeDisk.open(path, { ...SILENT_LOG, error: (_text, fields) => said.push(fields) })
    const { log } = await RaftLog.open(disk, crc32, { reserveBytes: 50_000 })
    const persist = (term: number) =>
      new Promise<Error | undefined>((done) => {
        log.persist({ hardState: { term, votedFor: 'hare', commitIndex: 0 } }, done)
      })
    expect(await persist(1)).toBeUndefined()
    await writeFile(join(path, 'more'), Buffer.alloc(1_000_000)).catch(() => undefined) // As much as there is.
    for (let term = 2; term < 1200; term += 1) expect(await persist(term)).toBeUndefined()
    expect(log.isDiskFull).toBe(true)
    await vi.waitFor(() => expect(said).toHaveLength(1), 20_000)
    expect(String(said[0]?.['reason'])).toContain('raft.log')
    await log.close()
    expect((await RaftLog.open(disk, crc32)).hardState.term).toBe(1199)
  })
})

test('advice is found behind the causes of an error', () => {
  const cause = Object.assign(new Error('EIO: i/o error, write'), { code: 'EIO' })
  const error = new Error('writing the log failed', { cause: new Error('/data/a: EIO: i/o error, write', { cause }) })
  expect(errorWithAdvice(error)).toBe(`writing the log failed: /data/a: EIO: i/o error, write (${diskAdvice(error)})`)
  expect(diskAdvice(error)).toContain('dmesg')
  expect(diskAdvice(new Error('another'))).toBeUndefined()
})
