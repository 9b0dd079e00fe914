import { expect, test } from 'vitest'
import { nextTurn } from '../../../test-support/messages/recording-disk.ts'
import { append, flush, maintain, openTestLog, QUEUE, segmentName } from '../../../test-support/messages/test-log.ts'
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
