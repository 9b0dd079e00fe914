import { DiskFullError, UnreadableError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { isPending, nextTurn } from '../../../test-support/messages/recording-disk.ts'
import {
  append,
  flush,
  maintain,
  openTestLog,
  PAGE_BYTES,
  QUEUE,
  segmentName,
} from '../../../test-support/messages/test-log.ts'
import { FILE_HEADER_BYTES } from '../../file-header.ts'

/** Eight messages fill a page. */
async function withMessages(count, overrides = {}) {
  const { log, disk } = await openTestLog(undefined, overrides)
  const positions = Array.from({ length: count }, (_, at) => append(log, at + 1))
  while (log.durableSequence < log.appendedSequence) await flush(log)

  const found = []
  log.damage.onFound = (messages, occasion) => {
    if (occasion === 'found') found.push(...messages.map(({ position }) => positions.indexOf(position) + 1))
  }
  const damage = (text) => {
    const bytes = [...disk.files.values()].find((file) => file.includes(text))
    bytes[bytes.indexOf(text)] ^= 1
  }
  return { log, disk, positions, found, damage }
}

/** Returns the bytes read. */
async function run(log, pass, afterRead = async () => {}) {
  let [bytes, isDone] = [0, false]
  const readAll = async () => {
    for await (const size of pass) {
      bytes += size
      if (size > 0) await afterRead()
    }
    isDone = true
  }
  void readAll()
  while (!isDone) await flush(log)
  return bytes
}

test.each([0, Number.POSITIVE_INFINITY])(
  'a pass finds the damage on disk with a memory budget of %d, and leaves nothing in memory (READBACK-1)',
  async (memoryBytes) => {
    const { log, found, damage } = await withMessages(43, { memoryBytes })
    for (const index of [1, 20, 43]) damage(`message ${index} `)
    await run(log, log.verification().pass())

    expect(found).toEqual([1, 20, 43])
    expect(log.paging.pagedOutMessages).toBe(43)
  },
)

test('a later pass reads only the new messages, and waits for their sync (READBACK-1)', async () => {
  const { log } = await withMessages(20)
  const verification = log.verification()
  await run(log, verification.pass())

  append(log, 21)
  const step = verification.pass().next()
  await nextTurn()
  await flush(log)
  expect(await step).toEqual({ done: false, value: 256 })
})

test('a later pass reads the new messages although their page numbers have wrapped around (READBACK-1)', async () => {
  const { log, positions, found, damage } = await withMessages(0, { pageNumbers: 8 })
  const verification = log.verification()
  for (let index = 1; index <= 20; index += 1) {
    positions.push(append(log, index))
    await flush(log)
    damage(`message ${index} `)
    await run(log, verification.pass())
    log.release(positions.at(-1))
    positions[index - 1] = undefined
  }
  expect(found).toHaveLength(20)
})

test('a restart after a pass recovers a note that was damaged on disk (READBACK-2)', async () => {
  const { log, disk, damage } = await withMessages(1)
  log.appendNote(QUEUE, 0, 0, 'key', 'the text')
  await flush(log)
  await maintain(log, 3)
  damage('the text')
  await run(log, log.verification().pass())
  await log.close()

  const { recovered } = await openTestLog(disk)
  expect(recovered.get(QUEUE).notes.get('key')).toBe('the text')
})

test.each([
  ['the only segment', 3],
  ['the oldest segment', 43],
])('a restart after a pass recovers %s, whose header was zeroed on disk (READBACK-5)', async (_, count) => {
  const { log, disk } = await withMessages(count)
  disk.files.get(segmentName(1)).fill(0, 0, FILE_HEADER_BYTES)
  await run(log, log.verification().pass())
  await log.close()

  const { recovered } = await openTestLog(disk)
  expect(recovered.get(QUEUE)?.indexes.length).toBe(count)
})

test('many notes are appended again in slices, and each only once (READBACK-2)', async () => {
  const { log } = await withMessages(1, { segmentBytes: 1024 * 1024 }) // No retirement repeats them.
  const count = 1_500
  for (let key = 0; key < count; key += 1) log.appendNote(QUEUE, 0, 0, `key ${key}`, 'text')
  while (log.durableSequence < log.appendedSequence) await flush(log)

  const before = log.appendedSequence
  const pass = log.verification().pass()
  await pass.next()
  expect(log.appendedSequence - before, 'in the first slice').toBe(1_024)

  await run(log, pass)
  expect(log.appendedSequence - before, 'the notes and the last index').toBe(count + 1)
})

test('a message is read although its page becomes sparse during the pass (READBACK-3)', async () => {
  const { log, positions, found, damage } = await withMessages(24, { memorySlackBytes: 0 })
  damage('message 24 ')
  const sparse = positions.slice(0, 23)
  const thinOut = async () => {
    for (const position of sparse.splice(0)) log.release(position)
    await maintain(log)
  }
  await run(log, log.verification().pass(), thinOut)
  expect(found).toEqual([24])
})

async function outcomeOf(pass): Promise<boolean> {
  for (;;) {
    const { done, value } = await pass.next()
    if (done) return value
  }
}

test('an intact header is read by the first pass only, and is not written', async () => {
  const { log, disk } = await withMessages(1)
  const verification = log.verification()
  disk.takeCalls()

  await run(log, verification.pass())
  await run(log, verification.pass())

  expect(disk.takeCalls(/1.segment at 0$/)).toEqual(['read 1.segment at 0'])
})

test('a repaired header is synced before its file is closed', async () => {
  const { log, disk } = await withMessages(0)
  disk.files.get(segmentName(1)).fill(0)
  disk.takeCalls()

  await outcomeOf(log.verification().pass())

  expect(disk.takeCalls(/^(write|sync|close)/)).toEqual(['write 1.segment at 0', 'sync 1.segment', 'close 1.segment'])
})

test.each([
  ['an unreadable header', true, /^read/, new UnreadableError('EIO')],
  ['a full disk', false, /^write/, new DiskFullError('full')],
])('with %s, the log does not fail and the pass returns %s', async (_, expected, call, error) => {
  const { log, disk, failures } = await openTestLog()
  disk.files.get(segmentName(1)).fill(0)
  disk.failOnce(call, error)

  expect(await outcomeOf(log.verification().pass())).toBe(expected)
  expect(failures).toEqual([])
})

test('closing waits for the check of a header', async () => {
  const { log, disk } = await withMessages(0)
  const proceed = disk.delayOnce(/^read/)
  void outcomeOf(log.verification().pass())
  await nextTurn()

  const closed = log.close()
  expect(await isPending(closed)).toBe(true)

  proceed()
  expect(await isPending(closed)).toBe(false)
})

test('segments are retired again after a pass', async () => {
  const { log, disk, positions } = await withMessages(32)
  await run(log, log.verification().pass())
  disk.takeCalls()

  for (const position of positions) log.release(position)
  await flush(log)

  expect(disk.takeCalls()).toContain('write 1.segment at 0')
})

test('sparse pages are merged again after a pass (READBACK-3)', async () => {
  const { log } = await withMessages(0, { memorySlackBytes: 0 })
  await outcomeOf(log.verification().pass())
  const positions = Array.from({ length: 9 }, (_, at) => append(log, at + 1))

  for (const position of positions.slice(1)) log.release(position)
  await flush(log)

  expect(log.contentBytes).toBe(PAGE_BYTES + 256)
})

test('a new verification does not find known damage again', async () => {
  const { log, found, damage } = await withMessages(3)
  damage('message 2 ')

  await run(log, log.verification().pass())
  await run(log, log.verification().pass())

  expect(found).toEqual([2])
})

test('a pass waits for a page that another reader has fetched, and then reads it from disk (READBACK-1)', async () => {
  const { log, positions, found, damage } = await withMessages(3)
  await run(log, log.verification().pass())
  await maintain(log, 3)
  await new Promise<void>((resolve) => log.fetch(positions[0], resolve))
  damage('message 2 ')

  void outcomeOf(log.verification().pass())
  await maintain(log, 4)

  expect(found).toEqual([2])
})

test('a pass skips the header of a segment that has no file yet, and the next pass repairs it', async () => {
  const { log, disk } = await withMessages(1)
  const verification = log.verification()
  const pass = verification.pass()
  await Promise.all([pass.next(), nextTurn().then(() => flush(log))])
  append(log, 2, 7500)
  await outcomeOf(pass)
  await flush(log)

  disk.files.get(segmentName(2)).fill(0, 0, FILE_HEADER_BYTES)
  await run(log, verification.pass())

  expect(disk.files.get(segmentName(2)).toString('latin1', 0, 4)).toBe('WSEG')
})
