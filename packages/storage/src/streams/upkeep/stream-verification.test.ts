import { expect, test, vi } from 'vitest'
import { isPending } from '../../../test-support/messages/recording-disk.ts'
import { TestStream } from '../../../test-support/streams/test-stream.ts'

async function run(pass, afterRead = async () => {}) {
  let bytes = 0
  for (;;) {
    const { done, value } = await pass.next()
    if (done) return { bytes, isRead: value }
    bytes += value
    await afterRead()
  }
}

const damagedIn = ({ log }) => log.damaged.map(({ firstIndex }) => firstIndex)

test('a pass finds the damage in every segment, also of cached chunks, and the next one reads only new chunks', async () => {
  const stream = await TestStream.of(0)
  stream.log.reader({ offset: 0 }, () => {})
  await stream.add(12)
  for (const index of [1, 11]) stream.damage(index)
  const verification = stream.log.verification()
  expect(await run(verification.pass())).toEqual({ bytes: 1_000, isRead: true })
  expect(damagedIn(stream)).toEqual([1, 11])

  await stream.add(2)
  expect(await run(verification.pass())).toEqual({ bytes: 200, isRead: true })
})

test('a segment that is repaired during a pass is left to the next one (READBACK-4)', async () => {
  const stream = await TestStream.of(12)
  stream.damage(1)
  const repair = async () => {
    for (const damage of stream.log.damaged) await stream.log.repair(damage, stream.chunks[1])
  }
  const verification = stream.log.verification()
  expect(await run(verification.pass(), repair)).toMatchObject({ isRead: false })
  expect(await run(verification.pass())).toEqual({ bytes: 500, isRead: true })
})

test('the chunks that replace a truncated end are read (READBACK-4)', async () => {
  const stream = await TestStream.of(4)
  const verification = stream.log.verification()
  await run(verification.pass())
  await stream.log.truncate(2)
  await stream.add(2)
  stream.damage(2)

  await run(verification.pass())
  expect(damagedIn(stream)).toEqual([2])
})

test('a pass ends where the log ended at its start, although the log keeps growing', async () => {
  const stream = await TestStream.of(2)
  const pass = stream.log.verification().pass()
  await pass.next()

  await stream.add(2)

  expect(await pass.next()).toEqual({ done: true, value: true })
})

test.each([
  ['a truncation before its last read', 8, ({ log }) => log.truncate(7)],
  ['a truncation after its last read', 4, ({ log }) => log.truncate(3)],
  ['closing', 4, ({ store }) => store.close()],
])('a pass ends as incomplete after %s', async (_, count, interrupt) => {
  const stream = await TestStream.of(count)
  const pass = stream.log.verification().pass()
  await pass.next()

  await interrupt(stream)

  expect(await pass.next()).toEqual({ done: true, value: false })
})

test('a pass waits for its share of the disk while queues write', async () => {
  const timers = { after: vi.fn() }
  let writes = 0
  const stream = await TestStream.of(0, {}, { sharing: { timers, queueWrites: () => (writes += 1) } })
  for (const bytes of [1, 300_000, 300_000, 1000, 1]) stream.append('x'.repeat(bytes))
  await stream.flush()

  expect(await isPending(run(stream.log.verification().pass()))).toBe(true)
  expect(timers.after).toHaveBeenCalled()
})
