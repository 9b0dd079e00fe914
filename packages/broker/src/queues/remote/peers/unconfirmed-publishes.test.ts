import { MessageRef, NO_TTL } from '@warren/kernel'
import { BufferPool } from '@warren/storage'
import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import type { ConfirmParts } from '../../../confirm-parts.ts'
import { SlabPool, UnconfirmedPublishes } from './unconfirmed-publishes.ts'

const TRACKER: ConfirmParts = { expect: () => {}, partDone: () => {}, partFailed: () => {} }
/** From one that fits many times into a slab to those that need one for themselves. */
const sizes = fc.oneof(fc.nat(100), fc.integer({ min: 1_000, max: 5_000 }), fc.integer({ min: 60_000, max: 300_000 }))
const steps = fc.array(
  fc.oneof(
    fc.record({ kind: fc.constant('add' as const), bytes: sizes, flags: fc.nat(3) }),
    fc.record({ kind: fc.constant('take' as const), back: fc.nat(40) }),
    fc.record({ kind: fc.constant('send' as const), back: fc.nat(40), epoch: fc.integer({ min: 1, max: 9 }) }),
  ),
  { maxLength: 120 },
)

interface Known {
  readonly content: Buffer
  readonly flags: number
  firstEpoch: number
}

test('what is kept is what a map of objects would keep, whatever settles when', async () => {
  await fc.assert(
    fc.property(steps, (run) => {
      const kept = new UnconfirmedPublishes(new SlabPool(new BufferPool()))
      const known = new Map<number, Known>()
      for (const step of run) {
        if (step.kind === 'add') add(kept, known, step.bytes, step.flags)
        else if (step.kind === 'take') take(kept, known, kept.next - step.back)
        else send(kept, known, kept.next - step.back, step.epoch)
        expect(kept.oldest).toBe(Math.min(kept.next, ...known.keys()))
        expect(kept.isEmpty).toBe(known.size === 0)
      }
      for (let sequence = 0; sequence <= kept.next; sequence += 1) check(kept, known, sequence)
    }),
    { numRuns: 200 },
  )
})

test('a ring that held many works on when it is small again', () => {
  const kept = new UnconfirmedPublishes(new SlabPool(new BufferPool()))
  const known = new Map<number, Known>()
  for (let round = 0; round < 2; round += 1) {
    for (let i = 0; i < 3_000; i += 1) add(kept, known, 20, 1)
    for (let sequence = kept.oldest; !kept.isEmpty; sequence += 1) take(kept, known, sequence)
  }
  add(kept, known, 20, 1)
  check(kept, known, 6_001)
})

test('empty buffers keep no memory for the records of a broadcast', () => {
  const pool = new SlabPool(new BufferPool())
  const memories = new Set()
  for (let queue = 0; queue < 100; queue += 1) {
    const kept = new UnconfirmedPublishes(pool)
    const known = new Map<number, Known>()
    add(kept, known, 10_000, 1)
    check(kept, known, 1)
    memories.add(kept.found.source.buffer)
    take(kept, known, 1)
  }
  expect(memories.size).toBe(1)
})

function add(kept: UnconfirmedPublishes, known: Map<number, Known>, bytes: number, flags: number): void {
  const sequence = kept.next
  const content = Buffer.alloc(bytes, sequence)
  const source = Buffer.concat([Buffer.from('before'), content, Buffer.from('behind')])
  const message = new MessageRef()
  message.begin(source, 6, 6 + bytes, true, bytes, 0, NO_TTL)
  expect(kept.add(message, flags, TRACKER, sequence * 2, sequence)).toBeGreaterThan(bytes)
  source.fill(0xee) // Nothing of it is kept.
  known.set(sequence, { content, flags, firstEpoch: 0 })
}

function take(kept: UnconfirmedPublishes, known: Map<number, Known>, sequence: number): void {
  expect(kept.take(sequence)).toBe(known.has(sequence))
  if (!known.delete(sequence)) return
  expect(kept).toMatchObject({ takenTracker: TRACKER, takenSeqNo: sequence * 2 })
}

function send(kept: UnconfirmedPublishes, known: Map<number, Known>, sequence: number, epoch: number): void {
  const one = known.get(sequence)
  if (one === undefined) return
  if (one.firstEpoch === 0) one.firstEpoch = epoch
  expect(kept.sent(sequence, epoch)).toBe(one.firstEpoch)
}

function check(kept: UnconfirmedPublishes, known: Map<number, Known>, sequence: number): void {
  const one = known.get(sequence)
  expect(kept.find(sequence, 10_000)).toBe(one !== undefined)
  if (one === undefined) return
  expect(kept.foundFlags).toBe(one.flags)
  const { source, contentStart, contentEnd } = kept.found
  expect(source.subarray(contentStart, contentEnd).equals(one.content)).toBe(true)
  expect(kept.found.arrivalAt(20_000)).toBe(10_000 + sequence) // It waited since it was added.
}

test('a reused slot has neither the origin nor the epoch of a forwarded message', () => {
  const kept = new UnconfirmedPublishes(new SlabPool(new BufferPool()))
  const known = new Map<number, Known>()
  add(kept, known, 20, 0)
  kept.setOrigin(77, 3)
  take(kept, known, 1)

  add(kept, known, 20, 0)

  check(kept, known, 2)
  expect(kept.foundOrigin).toBe(0)
  expect(kept.sent(2, 4)).toBe(4)
})

test('an origin belongs to the last publish, and answers out of order leave the others intact', () => {
  const kept = new UnconfirmedPublishes(new SlabPool(new BufferPool()))
  const known = new Map<number, Known>()
  for (let count = 0; count < 4; count += 1) add(kept, known, 20, 0)
  kept.setOrigin(77, 3)

  for (const sequence of [2, 2, 5]) take(kept, known, sequence)
  for (const bytes of [20, 300]) add(kept, known, bytes, 0)

  for (const sequence of known.keys()) check(kept, known, sequence)
  expect(kept.sent(4, 9)).toBe(3)
})

test('content that is read after its publish has settled does not fill the next publish', () => {
  const kept = new UnconfirmedPublishes(new SlabPool(new BufferPool()))
  kept.addPagedOut(500, 0, TRACKER, 1, 0)
  kept.take(1)
  kept.addPagedOut(500, 0, TRACKER, 2, 0)

  expect(kept.fill(1, new MessageRef())).toBe(0)
  expect(kept.isPagedOut(2)).toBe(true)
})

test('a spare slab is reused only for a record that fits', () => {
  const pool = new SlabPool(new BufferPool())
  const slab = pool.take(10, undefined)

  pool.keepSpare(slab)
  expect(pool.take(slab.buffer.length, undefined)).toBe(slab)

  pool.keepSpare(slab)
  expect(pool.take(slab.buffer.length + 1, undefined)).not.toBe(slab)
})

test('a large record is pinned only until its publish has settled', () => {
  const buffers = new BufferPool()
  const unpin = vi.spyOn(buffers, 'unpin')
  const kept = new UnconfirmedPublishes(new SlabPool(buffers))
  const known = new Map<number, Known>()
  add(kept, known, 300_000, 0)
  check(kept, known, 1)
  const { source } = kept.found
  const isUnpinned = () => unpin.mock.calls.some(([buffer]) => buffer === source)
  expect(isUnpinned()).toBe(false)

  take(kept, known, 1)
  expect(isUnpinned()).toBe(true)
})

test('two buffers never write to the same spare slab', () => {
  const pool = new SlabPool(new BufferPool())
  const [first, second] = [new UnconfirmedPublishes(pool), new UnconfirmedPublishes(pool)]
  const [ofFirst, ofSecond] = [new Map<number, Known>(), new Map<number, Known>()]
  add(first, ofFirst, 20, 0)
  take(first, ofFirst, 1)

  add(second, ofSecond, 20, 0)
  add(first, ofFirst, 20, 0)

  check(first, ofFirst, 2)
  check(second, ofSecond, 1)
  expect(first.found.source).not.toBe(second.found.source)
})
