import { ManualTime } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { SnapshotMaker } from './snapshot-maker.ts'

/** More applied changes than this cause a snapshot, however short the log is. */
const CHANGES_MAX = 250_000

/** The state has 200 bytes, and the log may grow by 100. */
function making(state = {}, logBytesMax = 100) {
  const time = new ManualTime({ soonIsTimer: true })
  const node = {
    firstIndex: 1,
    appliedIndex: 1000,
    commitIndex: 1000,
    logBytes: 101,
    snapshotAt: (index) => ({ index }),
    supplySnapshot: vi.fn(),
    compact: vi.fn(),
    ...state,
  }
  const writes = []
  const begin = vi.fn(() => {
    const pieces = [new Uint8Array(200)]
    return { next: () => pieces.pop() }
  })
  const callbacks = { begin, made: vi.fn(), failed: vi.fn() }
  const store = { compact: (_snapshot, done) => writes.push(done) }
  const maker = new SnapshotMaker({ node, store, clock: time, timers: time, logBytesMax, stateBytes: 0, ...callbacks })
  const consider = (isNeeded = false) => {
    maker.consider(isNeeded)
    time.advance(0)
  }
  return { ...callbacks, time, node, maker, writes, consider }
}

test.each([
  ['the log is within its limit', { logBytes: 100 }],
  ['nothing is applied', { appliedIndex: 0, commitIndex: 0 }],
  ['a long replay is under way', { commitIndex: 5000 }],
  ['a received snapshot replaces the state', { snapshotAt: () => undefined }],
])('no snapshot is stored if %s', (_, state) => {
  const { consider, writes } = making(state)
  consider()

  expect(writes).toEqual([])
})

test.each([
  [59_999, 200_000, 0],
  [60_000, 100_000, 0],
  [60_000, 200_000, 1],
])('a slowly growing log is compacted early: after %i ms with %i bytes', (elapsedMs, logBytes, snapshots) => {
  const { time, consider, begin } = making({ logBytes }, 1_000_000)
  time.advance(elapsedMs)

  consider()

  expect(begin).toHaveBeenCalledTimes(snapshots)
})

test('one snapshot is made and stored at a time', () => {
  const { maker, consider, begin } = making()
  maker.consider(false)
  consider()
  consider()

  expect(begin).toHaveBeenCalledTimes(1)
})

test.each([
  [500, []],
  [501, [[1]]],
])('a stored snapshot at %i retains 500 entries', (index, compactions) => {
  const { consider, writes, node } = making({ appliedIndex: index, commitIndex: index })
  consider()
  writes.pop()()

  expect(node.compact.mock.calls).toEqual(compactions)
})

test.each([
  [200, 0],
  [201, 1],
])('after a snapshot of 200 bytes, %i more bytes of log cause %i snapshots', (bytes, count) => {
  const { maker, consider, writes, node } = making()
  maker.applied(4 * CHANGES_MAX)
  consider()
  writes.pop()()
  node.logBytes += bytes
  consider()

  expect(writes).toHaveLength(count)
})

test('a snapshot for a peer is supplied once, and does not count as a stored one', () => {
  const { maker, consider, writes, node, made } = making({ logBytes: 0 })
  maker.applied(CHANGES_MAX)
  consider(true)
  expect(writes).toEqual([])

  maker.applied(1)
  consider()
  expect(writes).toHaveLength(1)
  expect(node.supplySnapshot).toHaveBeenCalledTimes(1)
  expect(made).toHaveBeenCalledTimes(1)
})

test.each([
  [false, 1],
  [true, 0],
])('a failed snapshot leaves the log (stopped: %s), and is reported %i times', (isStopped, count) => {
  const { maker, consider, writes, node, failed } = making()
  consider()
  if (isStopped) maker.stop()
  writes.pop()(new Error('disk'))

  expect(failed).toHaveBeenCalledTimes(count)
  expect(node.compact).not.toHaveBeenCalled()
})

test('a stop ends the snapshot in progress, and prevents another', () => {
  const { maker, consider, writes } = making()
  maker.consider(false)
  maker.stop()
  consider()

  expect(writes).toEqual([])
})
