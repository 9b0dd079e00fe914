import { ManualTime } from '@warren/fakes'
import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { LargeReads } from './large-reads.ts'

/** The share has 100 bytes. A reader that is woken asks again, unless it has lost its credit. */
function start() {
  const time = new ManualTime({ soonIsTimer: true })
  const memory = new NodeMemory(time)
  memory.setLimit('cache', 100)
  const reads = new LargeReads(memory.open(), time)
  const events: string[] = []
  const open = (name: string, bytes: number) => {
    const reader = {
      isLoading: false,
      hasCredit: true,
      wake() {
        if (reader.hasCredit && reads.take(reader, bytes)) events.push(`${name} loads`)
      },
      reclaim() {
        events.push(`${name} gives up`)
        reads.release(reader)
      },
    }
    reader.wake()
    return reader
  }
  const taken = () => {
    time.advance(1)
    return events.splice(0)
  }
  return { time, reads, open, taken }
}

test('readers load as many chunks as fit the share, and the others follow in order (LARGEREAD-1)', () => {
  const { reads, open, taken } = start()
  const [a, b] = [open('a', 50), open('b', 50), open('c', 60), open('d', 10)]
  expect(taken()).toEqual(['a loads', 'b loads'])
  reads.release(a)
  a.wake()
  expect(taken(), 'nobody overtakes c').toEqual([])
  reads.release(b)
  expect(taken()).toEqual(['c loads', 'd loads'])
})

test('only a lone reader reads ahead, within a quarter of the free share (LARGEREAD-4)', () => {
  const { reads, open, taken } = start()
  const ahead = { wake: () => expect.unreachable('a refused reader does not wait') }
  expect(reads.takeAhead(ahead, 26)).toBe(false)
  const a = open('a', 10)
  expect(reads.takeAhead(ahead, 25)).toBe(false)
  open('b', 100)
  reads.release(a)
  expect(reads.takeAhead(ahead, 25), 'b is waiting').toBe(false)
  expect(taken()).toEqual(['a loads', 'b loads'])
})

test('a chunk that is read ahead counts against the share (LARGEREAD-1)', () => {
  const { reads, open, taken } = start()
  const ahead = {}
  expect(reads.takeAhead(ahead, 25)).toBe(true)
  open('a', 75)
  open('b', 1)
  expect(taken()).toEqual(['a loads'])
  reads.release(ahead)
  expect(taken()).toEqual(['b loads'])
})

test('a chunk that is larger than the share is loaded alone', () => {
  const { reads, open, taken } = start()
  const [a] = [open('a', 1_000), open('b', 1_000)]
  expect(taken()).toEqual(['a loads'])
  reads.release(a)
  expect(taken()).toEqual(['b loads'])
})

test('a reader that has lost its credit loses its turn (LARGEREAD-2)', () => {
  const { reads, open, taken } = start()
  const [a, b] = [open('a', 100), open('b', 100), open('c', 100)]
  b.hasCredit = false
  reads.release(a)
  expect(taken()).toEqual(['a loads', 'c loads'])
})

test('a reader gives up a chunk that it does not pass on, but not while it loads or nobody waits (LARGEREAD-2)', () => {
  const { reads, open, taken } = start()
  const a = open('a', 100)
  const ticks = (count: number) => {
    for (let n = 0; n < count; n += 1) reads.tick()
    return taken()
  }
  expect(ticks(10)).toEqual(['a loads'])
  a.isLoading = true
  open('b', 100)
  expect(ticks(10)).toEqual([])
  a.isLoading = false
  expect(ticks(1)).toEqual([])
  expect(ticks(1)).toEqual(['a gives up', 'b loads'])
})

test('readers whose deliveries a busy node defers still get their turns (LARGEREAD-3)', () => {
  const { time, reads, open, taken } = start()
  const first = open('first', 100)
  const loaded: string[] = []
  const deferred = (turns: number, action: () => void) =>
    turns === 0 ? action() : time.soon(() => deferred(turns - 1, action))
  let attemptsLeft = 100
  for (const name of ['a', 'b', 'c']) {
    const read = () => {
      attemptsLeft -= 1
      if (attemptsLeft < 0 || !reads.take(reader, 100)) return
      loaded.push(name)
      deferred(5, () => reads.release(reader))
    }
    const reader = { isLoading: false, wake: () => deferred(3, read), reclaim() {} }
    read()
  }
  reads.release(first)
  taken()
  expect(loaded.sort()).toEqual(['a', 'b', 'c'])
})
