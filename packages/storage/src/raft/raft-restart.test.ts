import { crc32 } from 'node:zlib'
import { expect, test, vi } from 'vitest'
import { isPending, nextTurn, RecordingDisk } from '../../test-support/messages/recording-disk.ts'
import { claimedSalt } from '../file-header.ts'
import { NO_PAUSE, STEP_BYTES } from '../pause.ts'
import { FILE_NAME } from './raft-file.ts'
import { RaftLog } from './raft-log.ts'

const SNAPSHOT = { index: 1, term: 1, configuration: { voters: ['a'], learners: [] }, state: Uint8Array.of(1) }
const VOTE = { hardState: { term: 2, votedFor: 'a', commitIndex: 0 } }

const open = async (disk, options = {}) => (await RaftLog.open(disk, crc32, { reserveBytes: 1024, ...options })).log
const persist = (log, parts) => new Promise((resolve) => log.persist(parts, resolve))

test('a start does not write the first block again, because that block was synced with its file', async () => {
  const disk = new RecordingDisk()
  await persist(await open(disk), { snapshot: SNAPSHOT })

  await open(disk)

  expect(disk.takeCalls(/^write/)).toEqual([])
})

test('the reserve of an earlier run stores a vote on a full disk (RAFTLOG-4)', async () => {
  const disk = new RecordingDisk()
  await persist(await open(disk), { snapshot: SNAPSHOT })
  disk.bytesMax = 0

  expect(await isPending(persist(await open(disk), VOTE))).toBe(false)
})

test('a replaced file gets the salt of the current run', async () => {
  const disk = new RecordingDisk()
  await open(disk, { salt: 1 })

  await persist(await open(disk, { salt: 2 }), { snapshot: SNAPSHOT })

  expect(claimedSalt(disk.files.get(FILE_NAME))).toBe(2)
})

test('a large snapshot is stored with pauses', async () => {
  const pause = vi.fn(NO_PAUSE)
  const log = await open(new RecordingDisk(), { pause })
  pause.mockClear()

  await persist(log, { snapshot: { ...SNAPSHOT, state: new Uint8Array(STEP_BYTES + 1) } })

  expect(pause).toHaveBeenCalled()
})

test('a log that starts on a full disk notices free space without another write', async () => {
  const disk = new RecordingDisk()
  await persist(await open(disk), VOTE)
  disk.bytesMax = 0
  const log = await open(disk, { spareBytes: 4096 })
  await persist(log, VOTE)
  expect(log.isDiskFull).toBe(true)

  disk.bytesMax = Number.POSITIVE_INFINITY
  await nextTurn()

  expect(log.isDiskFull).toBe(false)
})
