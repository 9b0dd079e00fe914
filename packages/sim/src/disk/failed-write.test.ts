/**
 * A write fails, the process restarts, and the power fails later. The data that the restart found must survive that.
 */
import { crc32 } from 'node:zlib'
import { ManualTime, writeMessage } from '@warren/fakes'
import { type Disk, type QueueUid, SeededRandom, SILENT_LOG } from '@warren/kernel'
import { MessageLog, RaftLog } from '@warren/storage'
import { expect, test } from 'vitest'
import { SimDisk } from './sim-disk.ts'

const SEEDS = 60
const UID = 7 as QueueUid

function setUp(seed: number) {
  const timers = new ManualTime({ startMs: 0, soonIsTimer: true })
  return { timers, disk: new SimDisk({ timers, random: new SeededRandom(seed) }) }
}

/** Until this is called again no write reaches the disk for certain. */
function fail(disk: SimDisk, isFailing: boolean): void {
  disk.fault = (operation) =>
    isFailing && (operation === 'write' || operation === 'sync') ? new Error('input/output error') : undefined
}

test('the Raft log keeps the entries of a restart through a later power loss', async () => {
  const found = new Set<number>()
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const { timers, disk } = setUp(seed)
    const open = async (on: Disk) => (await timers.until(RaftLog.open(on, crc32, { salt: seed }))).log
    const persist = (log: RaftLog) => {
      const entry = { index: log.lastIndex + 1, term: 1, kind: 'command' as const, data: Buffer.alloc(600, 'e') }
      return timers.until(new Promise<Error | undefined>((done) => log.persist({ entries: [entry] }, done)))
    }
    const first = await open(disk)
    expect(await persist(first)).toBeUndefined()
    fail(disk, true)
    expect(await persist(first)).toBeInstanceOf(Error)
    fail(disk, false)
    const again = disk.restart()
    const { lastIndex } = await open(again)
    found.add(lastIndex)
    expect((await open(again.crash('allLost'))).lastIndex).toBe(lastIndex)
  }
  expect([...found].sort()).toEqual([1, 2])
})

test('the message log keeps the messages of a restart, and later confirmed ones, through a power loss', async () => {
  const found = new Set<string>()
  for (let seed = 1; seed <= SEEDS; seed += 1) {
    const { timers, disk } = setUp(seed)
    const open = async (on: Disk) => {
      let hasFailed = false
      const onFailure = () => {
        hasFailed = true
      }
      const options = {
        disk: on,
        crc32,
        log: SILENT_LOG,
        salt: seed,
        segmentBytes: 65536,
        pageBytes: 65536,
        onFailure,
      }
      const { log, recovered } = await timers.until(MessageLog.open(options))
      return { log, indexes: [...(recovered.get(UID)?.indexes ?? [])], hasFailed: () => hasFailed }
    }
    const publish = async ({ log, hasFailed }: Awaited<ReturnType<typeof open>>, index: number): Promise<boolean> => {
      const { sequence } = writeMessage(log, Buffer.alloc(6000, index), [[UID, index]])
      log.flush()
      while (log.durableSequence < sequence && !hasFailed()) await timers.nextTimer()
      return log.durableSequence >= sequence
    }
    const first = await open(disk)
    expect(await publish(first, 1)).toBe(true)
    fail(disk, true)
    expect(await publish(first, 2)).toBe(false)
    fail(disk, false)
    const again = disk.restart()
    const second = await open(again)
    found.add(second.indexes.join())
    expect(await publish(second, 3)).toBe(true)
    expect((await open(again.crash('allLost'))).indexes).toEqual([...second.indexes, 3])
  }
  expect([...found].sort()).toEqual(['1', '1,2'])
})
