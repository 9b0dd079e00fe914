import { ManualTime } from '@warren/fakes'
import { describe, expect, test, vi } from 'vitest'
import { RaftDriver } from './raft-driver.ts'

const ENTRY = { index: 7, data: new Uint8Array(1) }
const HARD_STATE = { term: 2, commitIndex: 7 }
const SNAPSHOT = { index: 9, state: new Uint8Array(1) }
const acceptance = (matchIndex, term = 2) => ({ kind: 'appendEntriesReply', term, matchIndex })

/** A driver whose Readys and write completions the test supplies. */
function driven({ role = 'follower', isBlocked = false, storesCommitFirst = false } = {}) {
  const time = new ManualTime({ soonIsTimer: true, startMs: 0 })
  const [readys, writes, sent] = [[], [], []]
  const node = {
    configuration: { voters: ['a', 'b', 'c'] },
    role,
    term: 2,
    commitIndex: 5,
    appliedIndex: 5,
    logBytes: 0,
    ready: () => readys.shift(),
    takeMessagesNow: () => [],
    advance: vi.fn(),
    setDiskFirst: vi.fn(),
    setWriteBehind: vi.fn(),
  }
  const host = {
    send: (message) => sent.push(message),
    storesCommitFirst: () => storesCommitFirst,
    apply: vi.fn(() => 1),
    beginRestore: () => ({ step: () => true }),
    setAheadOfStore: vi.fn(),
    readyHandled: vi.fn(),
    failed: vi.fn(),
  }
  const store = { isBlocked, persist: (parts, done) => writes.push({ ...parts, done }) }
  const driver = new RaftDriver({
    node,
    host,
    store,
    clock: time,
    timers: time,
    snapshotLogBytes: 1000,
    snapshotBytes: 0,
    turnChangesMax: 2,
  })
  const offer = (ready) => readys.push({ messagesNow: [], messages: [], entries: [], committed: [], ...ready })
  const handle = (ready) => {
    offer(ready)
    driver.run()
    driver.wake()
    time.advance(0)
  }
  return { time, node, host, store, driver, writes, sent, offer, handle }
}

test('a commit index alone is stored with the next write, and only once', () => {
  const { handle, writes } = driven()
  handle({ hardState: HARD_STATE, committed: [ENTRY] })
  expect(writes).toEqual([])

  handle({ entries: [ENTRY] })
  writes[0].done()
  handle({ entries: [ENTRY] })
  expect(writes.map(({ hardState }) => hardState)).toEqual([HARD_STATE, undefined])
})

test('a commit index is stored by itself once the log is idle', () => {
  const { handle, writes, time } = driven()
  time.advance(1_000)
  handle({ hardState: HARD_STATE, committed: [ENTRY] })
  expect(writes.map(({ hardState }) => hardState)).toEqual([HARD_STATE])
})

test('on request, entries are applied only after their commit index is durable (DRIVER-10)', () => {
  const { handle, writes, host } = driven({ storesCommitFirst: true })
  handle({ hardState: HARD_STATE })
  expect(writes).toEqual([])

  handle({ committed: [{ ...ENTRY, index: 6 }] })
  expect(host.apply).not.toHaveBeenCalled()

  writes[0].done()
  handle({ committed: [ENTRY] })
  expect(host.apply).toHaveBeenCalledTimes(2)
})

test('a turn ends when it has made the maximum number of changes (DRIVER-6)', () => {
  const { offer, driver, host } = driven()
  offer({ committed: [ENTRY, ENTRY, ENTRY] })
  driver.run()

  expect(host.apply).toHaveBeenCalledTimes(2)
})

describe('while the store waits for disk space (DRIVER-7)', () => {
  test('a follower sends no vote, no message of an earlier term, and accepts only committed entries', () => {
    const { handle, sent } = driven({ isBlocked: true })
    const votes = [
      { kind: 'requestVote', term: 2 },
      { kind: 'requestVoteReply', term: 2 },
    ]
    handle({ entries: [ENTRY], messages: [...votes, acceptance(3, 1), acceptance(4), acceptance(7)] })

    expect(sent).toEqual([acceptance(4), acceptance(5)])
  })

  test.each(['leader', 'candidate'])('a %s waits for its write', (role) => {
    const { handle, node } = driven({ role, isBlocked: true })
    handle({ entries: [ENTRY] })

    expect(node.advance).not.toHaveBeenCalled()
  })

  const HUGE = { length: 64 * 1024 ** 2 }

  test.each([
    ['entries', { entries: [{ index: 6, data: HUGE }] }],
    ['a snapshot', { snapshot: { index: 6, state: HUGE } }],
  ])('a follower waits after 64 MiB of %s', (_, ready) => {
    const { handle, node } = driven({ isBlocked: true })
    handle(ready)
    handle({ entries: [ENTRY] })

    expect(node.advance).toHaveBeenCalledTimes(1)
  })

  test('the state is ahead of the store from a snapshot until the last write has ended', () => {
    const { handle, host, writes } = driven({ isBlocked: true })
    handle({ entries: [ENTRY] })
    handle({ snapshot: SNAPSHOT })
    writes[0].done()
    expect(host.setAheadOfStore.mock.calls).toEqual([[true]])

    writes[1].done()
    expect(host.setAheadOfStore.mock.calls).toEqual([[true], [false]])
  })

  test('a failure is reported once, and nothing more is sent (DRIVER-4)', () => {
    const { handle, host, writes, sent } = driven({ isBlocked: true })
    handle({ entries: [ENTRY] })
    handle({ entries: [ENTRY] })
    for (const { done } of writes) done(new Error('disk'))
    handle({ messagesNow: [acceptance(1)] })

    expect(host.failed).toHaveBeenCalledTimes(1)
    expect(sent).toEqual([])
  })
})

describe('a stopped driver', () => {
  test.each(['run', 'begin', 'hurry', 'wake'])('ignores %s', (method) => {
    const { driver, offer, writes, time } = driven()
    driver.stop()
    offer({ entries: [ENTRY] })
    driver[method]()

    expect(writes).toEqual([])
    expect(time.pendingTimers).toBe(0)
  })

  test('does not complete a Ready whose write was pending', () => {
    const { driver, handle, writes, store, node } = driven()
    handle({ entries: [ENTRY] })
    driver.stop()
    store.isBlocked = true
    driver.run()
    writes[0].done()

    expect(node.advance).not.toHaveBeenCalled()
  })

  test.each([
    ['apply', 0],
    ['readyHandled', 1],
  ])('does not continue after a stop inside %s', (callback, handled) => {
    const { driver, handle, host, node } = driven()
    host[callback].mockImplementation(() => driver.stop())
    handle({ committed: [ENTRY] })

    expect(host.readyHandled).toHaveBeenCalledTimes(handled)
    expect(node.advance).not.toHaveBeenCalled()
  })

  test('does not continue a restore', () => {
    const { driver, handle, host, writes, time } = driven()
    const steps = [false, true]
    host.beginRestore = () => ({ step: () => steps.shift() })
    handle({ snapshot: SNAPSHOT })
    writes[0].done()
    driver.stop()
    time.advance(0)

    expect(steps).toEqual([true])
  })
})

describe('the load', () => {
  function loaded(batchSize, syncMs = 0) {
    const setup = driven({ role: 'leader' })
    for (let i = 0; i < 20; i += 1) {
      setup.handle({ entries: Array(batchSize).fill(ENTRY) })
      setup.time.advance(syncMs)
      setup.writes.pop().done()
      setup.handle({})
    }
    return setup
  }

  test.each([
    [1, 1],
    [3, 0],
  ])('of %i entries per write lets an urgent input start %i writes in the same turn', (size, count) => {
    const { driver, offer, writes, time } = loaded(size)
    offer({ entries: [ENTRY] })
    driver.hurry()
    expect(writes).toHaveLength(count)

    time.advance(0)
    expect(writes).toHaveLength(1)
  })

  test.each([
    [1, 1],
    [3, 0],
  ])('of %i entries per write lets a finished write start %i writes in the same turn', (size, count) => {
    const { driver, offer, writes, time } = loaded(size)
    offer({ entries: [ENTRY] })
    driver.begin()
    time.advance(0)
    offer({ entries: [ENTRY] })
    writes.pop().done()

    expect(writes).toHaveLength(count)
  })

  test.each([
    [3, 0, false, true],
    [1, 0, false, false],
    [3, 5, false, false],
    [3, 0, true, false],
  ])(
    'of %i entries per write of %i ms (disk full: %s) makes a leader sync before it sends: %s',
    (size, syncMs, isBlocked, expected) => {
      const { driver, store, node } = loaded(size, syncMs)
      store.isBlocked = isBlocked
      driver.run()

      expect(node.setDiskFirst.mock.calls.at(-1)).toEqual([expected])
    },
  )
})

test('a standby member whose disk is full is ahead of its store once it applies a stored entry (DRIVER-10)', () => {
  const { handle, host } = driven({ storesCommitFirst: true, isBlocked: true })

  handle({ hardState: HARD_STATE, committed: [ENTRY] })

  expect(host.apply).toHaveBeenCalledWith(ENTRY)
  expect(host.setAheadOfStore).toHaveBeenLastCalledWith(true)
})
