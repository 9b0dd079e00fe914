import { expect, test } from 'vitest'
import { BufferPool } from './buffer-pool.ts'

const MIB = 1024 * 1024

test('a buffer is reused for a message of about its size, and only once', () => {
  const spares = new BufferPool()
  const first = spares.take(MIB)
  spares.unpin(first)
  expect(spares.take(MIB + 1).buffer === first.buffer).toBe(false)
  expect(spares.take(MIB / 2).buffer === first.buffer).toBe(false)
  const again = spares.take(MIB - 100)
  expect([again.buffer === first.buffer, again.length]).toEqual([true, MIB - 100])
  expect(spares.take(MIB).buffer === first.buffer).toBe(false)
})

test('a buffer is not reused until every view of it is unpinned', () => {
  const spares = new BufferPool()
  const first = spares.take(MIB)
  const views = [first.subarray(0, 10), first.subarray(10)]
  for (const view of views) spares.pin(view)
  spares.unpin(first)
  for (const view of views) {
    expect(spares.take(MIB).buffer === first.buffer).toBe(false)
    spares.unpin(view)
  }
  expect(spares.take(MIB).buffer === first.buffer).toBe(true)
})

test('spares are freed when a whole period has not needed them, and pinned memory is not (POOL-3)', () => {
  const pool = new BufferPool()
  const taken = Array.from({ length: 6 }, () => pool.take(8 * MIB))
  const freed = () => taken.filter(({ buffer }) => buffer.detached).length
  pool.pin(taken[0])
  for (const buffer of taken) pool.unpin(buffer)
  pool.releaseUnused()
  expect(freed()).toBe(0)
  pool.releaseUnused()
  expect([freed(), taken[0].length]).toEqual([5, 8 * MIB])
})

test('above 32 MiB of spares, memory of another size replaces the oldest ones', () => {
  const pool = new BufferPool()
  const taken = Array.from({ length: 7 }, () => pool.take(8 * MIB))
  const freed = () => taken.flatMap(({ buffer }, at) => (buffer.detached ? [at] : []))
  for (const buffer of taken) pool.unpin(buffer)
  pool.take(6 * MIB)
  expect(freed()).toEqual([0])
  pool.take(40 * MIB)
  expect(freed()).toEqual([0, 1, 2])
})

test('a steady small load does not keep the spares of an earlier burst', () => {
  const pool = new BufferPool()
  const burst = Array.from({ length: 8 }, () => pool.take(MIB))
  for (const buffer of burst) pool.unpin(buffer)
  pool.releaseUnused()
  pool.unpin(pool.take(MIB))
  pool.releaseUnused()
  const reused = burst.map(() => pool.take(MIB)).filter((one) => burst.some(({ buffer }) => buffer === one.buffer))
  expect(reused.length).toBe(1)
})

test('received memory is adopted once, in place, and only if the record fits its headroom', () => {
  const pool = new BufferPool()
  const received = pool.takeAdoptable(MIB)
  expect(pool.adopt(received, MIB, 2 * MIB).buffer === received.buffer).toBe(false)
  const record = pool.adopt(received, MIB, MIB + 100)
  expect([record.buffer === received.buffer, record.byteOffset]).toEqual([true, received.byteOffset - 100])
  expect(pool.adopt(received, MIB, MIB + 100).buffer === received.buffer).toBe(false)
  pool.unpin(received)
  expect(pool.takeAdoptable(MIB).buffer === received.buffer).toBe(false)
  pool.unpin(record)
  expect(pool.takeAdoptable(MIB).buffer === received.buffer).toBe(true)
})

test('memory from elsewhere is neither pinned nor adopted', () => {
  const pool = new BufferPool()
  const foreign = Buffer.alloc(MIB)
  expect(pool.pin(foreign)).toBe(false)
  expect(pool.adopt(foreign, MIB, 1000).buffer === foreign.buffer).toBe(false)
})

test('a record that fills the headroom exactly is adopted', () => {
  const pool = new BufferPool()
  const received = pool.takeAdoptable(1000)
  expect(pool.adopt(received, 1000, 1256).buffer === received.buffer).toBe(true)
})

test('received memory that has become a spare is not adopted (POOL-1)', () => {
  const pool = new BufferPool()
  const received = pool.takeAdoptable(1000)
  pool.unpin(received)
  expect(pool.adopt(received, 1000, 1000).buffer === received.buffer).toBe(false)
})

test('a spare is reused if it is at most an eighth larger than needed', () => {
  const pool = new BufferPool()
  const spare = pool.take(900)
  pool.unpin(spare)
  expect([799, 800].map((bytes) => pool.take(bytes).buffer === spare.buffer)).toEqual([false, true])
})

test('spares that were replaced do not make the next periodic call free a spare in use', () => {
  const pool = new BufferPool()
  for (const buffer of Array.from({ length: 5 }, () => pool.take(8 * MIB))) pool.unpin(buffer)
  pool.releaseUnused()
  const other = pool.take(4 * MIB)
  pool.unpin(other)
  pool.releaseUnused()
  expect(other.buffer.detached).toBe(false)
})

test.each([
  ['is not adoptable', (pool) => pool.take(100)],
  ['has a second pin', (pool) => pool.hold(pool.takeAdoptable(100), 0, 100)],
  ['is not from the pool', () => Buffer.alloc(100)],
])('the front of a buffer that %s is not replaced (POOL-2)', (_, take) => {
  const pool = new BufferPool()
  const source = take(pool).fill('x')

  expect(pool.replaceFront(source, 10, 100, Buffer.from('new'))).toBeUndefined()
  expect(source.toString()).toBe('x'.repeat(100))
})

test('a new front may use all of the headroom, but no more', () => {
  const pool = new BufferPool()
  const source = pool.takeAdoptable(4).fill('body')
  const front = 'f'.repeat(source.byteOffset)

  expect(pool.replaceFront(source, 0, 4, Buffer.from(`${front}f`))).toBeUndefined()
  expect(pool.replaceFront(source, 0, 4, Buffer.from(front)).toString()).toBe(`${front}body`)
})

test('holding a range of a pooled buffer does not copy it', () => {
  const pool = new BufferPool()
  const source = pool.take(100)

  expect(pool.hold(source, 10, 20).buffer === source.buffer).toBe(true)
})
