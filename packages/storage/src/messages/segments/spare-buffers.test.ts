import { expect, test } from 'vitest'
import { SpareBuffers } from './spare-buffers.ts'

const MIB = 1024 * 1024

test('a buffer is reused for a message of about its size, and only once', () => {
  const spares = new SpareBuffers()
  const first = spares.take(MIB)
  spares.giveBack(first)
  expect(spares.take(MIB + 1).buffer === first.buffer).toBe(false)
  expect(spares.take(MIB / 2).buffer === first.buffer).toBe(false)
  const again = spares.take(MIB - 100)
  expect([again.buffer === first.buffer, again.length]).toEqual([true, MIB - 100])
  expect(spares.take(MIB).buffer === first.buffer).toBe(false)
})

test('a buffer is not reused until every view of it is unpinned', () => {
  const spares = new SpareBuffers()
  const first = spares.take(MIB)
  const views = [first.subarray(0, 10), first.subarray(10)]
  for (const view of views) spares.pin(view)
  spares.giveBack(first)
  for (const view of views) {
    expect(spares.take(MIB).buffer === first.buffer).toBe(false)
    spares.unpin(view)
  }
  expect(spares.take(MIB).buffer === first.buffer).toBe(true)
})

test('at most 32 MiB are kept, and none while no large message arrives', () => {
  const spares = new SpareBuffers()
  const taken = Array.from({ length: 6 }, () => spares.take(8 * MIB))
  const reused = () => taken.map(() => spares.take(8 * MIB)).filter((one) => taken.some((t) => t.buffer === one.buffer))
  for (const buffer of taken) spares.giveBack(buffer)
  const kept = reused()
  expect(kept.length).toBe(4)
  for (const buffer of kept) spares.giveBack(buffer)
  spares.releaseUnused()
  spares.releaseUnused()
  expect(reused().length).toBe(0)
})
