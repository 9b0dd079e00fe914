import { expect, test, vi } from 'vitest'
import { ContentFetcher } from './content-fetcher.ts'

/** Each read-ahead takes one disk read, and covers ten messages. */
function open(state = {}) {
  const machine = {
    readyCount: 50,
    readyBytes: 500,
    counts: { delivered: 0, got: 0, diskReads: 0 },
    stored: {},
    ...state,
  }
  const reads = []
  const paging = {
    readCount: 7,
    fetchAhead() {
      this.readCount += 1
      return 10
    },
  }
  const messageLog = { hasPagedOut: true, paging, fetch: (_position, done) => reads.push(done) }
  return { machine, reads, fetcher: new ContentFetcher(machine, messageLog, () => {}) }
}

test.each([
  [{ canPump: true, isFirstPagedOut: true }, 1],
  [{ canPump: false, isFirstPagedOut: true }, 0],
  [{ canPump: true, isFirstPagedOut: false }, 0],
  [{ selective: { pagedOutPosition: 5 } }, 1],
])('repeated pumps of a queue with %j start %i reads', (state, count) => {
  const { fetcher, reads } = open(state)

  fetcher.pumped()
  fetcher.pumped()

  expect(reads).toHaveLength(count)
})

test('a queue reads ahead after its first get, and again when consumers have caught up', () => {
  const { fetcher, machine } = open()

  const readCounts = [0, 1, 10, 11].map((got) => {
    machine.counts.got = got
    fetcher.pumped()
    return machine.counts.diskReads
  })

  expect(readCounts).toEqual([0, 1, 1, 2])
})

test('a waiter is called once, although its read ends after the queue has closed', () => {
  const { fetcher, reads } = open()
  const act = vi.fn()
  fetcher.whenInMemory(act)

  fetcher.close()
  reads[0]()

  expect(act).toHaveBeenCalledTimes(1)
  expect(fetcher.waitingCount).toBe(0)
})
