import { expect, test } from 'vitest'
import { IdleHeap, IdleProcess } from './idle-collection.ts'

const MIB = 1024 * 1024

test('a heap that has grown is collected once the node is at rest, and once only', () => {
  const heap = new IdleHeap()
  expect(heap.isDue(50 * MIB, 50 * MIB, 0.01)).toBe(false)
  expect(heap.isDue(90 * MIB, 90 * MIB, 0.9)).toBe(false)
  expect(heap.isDue(90 * MIB, 90 * MIB, 0.01)).toBe(false) // It may be between two crowds.
  expect(heap.isDue(90 * MIB, 90 * MIB, 0.01)).toBe(true)
  heap.collected(85 * MIB) // All of that lives.
  expect(heap.isDue(90 * MIB, 90 * MIB, 0.01)).toBe(false)
})

test('nobody waits for the collection of a large heap', () => {
  const heap = new IdleHeap()
  heap.isDue(50 * MIB, 50 * MIB, 0)
  expect(heap.isDue(500 * MIB, 500 * MIB, 0)).toBe(false)
})

test('a process that has grown gets one thorough collection after six samples without work, if its heap is small', () => {
  const dueSamples = (heapMib: number, residentMib: number, busyShare: number): readonly number[] => {
    const idle = new IdleProcess()
    idle.isDue(30 * MIB, 100 * MIB, 0.9)
    const samples = Array.from({ length: 20 }, (_, i) => i + 1)
    return samples.filter(() => idle.isDue(heapMib * MIB, residentMib * MIB, busyShare))
  }
  expect(dueSamples(30, 130, 0.01)).toEqual([6])
  expect([dueSamples(30, 110, 0.01), dueSamples(30, 130, 0.05), dueSamples(100, 200, 0.01)]).toEqual([[], [], []])
})

test('a backlog that grows under light traffic causes no further thorough collection until the next load', () => {
  const idle = new IdleProcess()
  const samples = Array.from({ length: 60 }, (_, i) => i)
  const due = samples.filter((i) => idle.isDue(30 * MIB, (100 + 5 * i) * MIB, i % 40 === 0 ? 0.9 : 0.01))
  expect(due).toEqual([6, 46])
})
