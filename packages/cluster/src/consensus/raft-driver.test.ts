import { ManualTime } from '@warren/fakes'
import { type Message, RaftNode } from '@warren/raft'
import { expect, test, vi } from 'vitest'
import type { RaftStore } from '../interfaces/raft-store.ts'
import { MemoryRaftStore } from '../interfaces/raft-store.ts'
import { RaftDriver, type RaftDriverHost } from './raft-driver.ts'

const COMMANDS = 10
const TURN_CHANGES_MAX = 5
/** Of a disk that the leader's entries do not wait for. */
const SLOW_MS = 4

const QUIET_HOST: Omit<RaftDriverHost, 'apply'> = {
  send: () => undefined,
  storesCommitFirst: () => false,
  beginRestore: () => ({ step: () => true }),
  beginSnapshot: () => ({ next: () => undefined }),
  readyHandled: () => undefined,
  failed: (error) => {
    throw error
  },
}

/** A driver of a group of one whose commands make so many changes each; what it applied in each round of the event loop. */
function driverOf(changesEach: number, host: Partial<RaftDriverHost> = {}) {
  const time = new ManualTime({ startMs: 0, soonIsTimer: true })
  const snapshots: number[] = []
  const store = new MemoryRaftStore(time)
  const compact: RaftStore['compact'] = (snapshot, done) => {
    snapshots.push(snapshot.index)
    store.compact(snapshot, done)
  }
  const node = new RaftNode({
    id: 'a',
    configuration: { voters: ['a'], learners: [] },
    entries: [],
    hardState: { term: 0, votedFor: undefined, commitIndex: 0 },
    snapshotIndex: 0,
    snapshotTerm: 0,
    appliedIndex: 0,
    random: { next: () => 0.5, below: () => 0 },
  })
  const turns: number[][] = []
  let turn: number[] = []
  const driver = new RaftDriver({
    node,
    clock: time,
    timers: time,
    snapshotBytes: 0,
    snapshotLogBytes: 1_000_000,
    store: { persist: (parts, done) => store.persist(parts, done), compact },
    turnChangesMax: TURN_CHANGES_MAX,
    host: {
      ...QUIET_HOST,
      ...host,
      apply: (entry) => {
        if (turn.length === 0) {
          turns.push(turn)
          time.soon(() =>
            time.soon(() => {
              turn = []
            }),
          )
        }
        turn.push(entry.index)
        return entry.data.length === 0 ? 0 : changesEach
      },
    },
  })
  node.campaign()
  driver.wake()
  time.advance(10)
  turns.length = 0
  for (let i = 0; i < COMMANDS; i += 1) expect(node.propose(Uint8Array.of(i)).ok).toBe(true)
  driver.wake()
  return { time, node, driver, turns, snapshots }
}

test('what changes much is applied over several turns, in order and once (DRIVER-3)', () => {
  const { time, turns } = driverOf(2)
  time.advance(10)
  expect(turns.every((turn) => turn.length <= 3)).toBe(true)
  const [first = 0] = turns.flat()
  expect(turns.flat()).toEqual(Array.from({ length: COMMANDS }, (_, i) => first + i))
})

test('one command is applied in one turn, whatever it changes', () => {
  const { time, turns } = driverOf(1000)
  time.advance(10)
  expect(turns.map((turn) => turn.length)).toEqual(Array(COMMANDS).fill(1))
})

test('of two commands that change much the second waits for the next round, though it was committed later (DRIVER-6)', () => {
  const { time, node, driver, turns } = driverOf(1000)
  time.advance(10)
  turns.length = 0
  expect(node.propose(Uint8Array.of(1)).ok).toBe(true)
  driver.run() // Writes it.
  expect(node.propose(Uint8Array.of(2)).ok).toBe(true)
  time.advance(10)
  expect(turns.map((turn) => turn.length)).toEqual([1, 1])
})

test('a short log that takes long to apply is replaced by a snapshot', () => {
  const quick = driverOf(100)
  quick.time.advance(50)
  expect(quick.snapshots).toEqual([])
  const slow = driverOf(300_000)
  slow.time.advance(50)
  expect(slow.snapshots).toEqual([slow.turns.flat().at(-1)])
})

test('no entry is applied while a snapshot collects its records (DRIVER-9)', () => {
  const appliedAtSteps: number[] = []
  const parts = {
    get isCollecting() {
      return appliedAtSteps.length < 50
    },
    next() {
      if (!this.isCollecting) return undefined
      if (appliedAtSteps.length === 0) node.propose(Uint8Array.of(1))
      appliedAtSteps.push(turns.flat().length)
      driver.wake()
      return new Uint8Array(0)
    },
  }
  const { time, node, driver, turns } = driverOf(300_000, { beginSnapshot: () => parts })
  time.advance(50)

  expect(new Set(appliedAtSteps)).toEqual(new Set([COMMANDS]))
  expect(turns.flat()).toHaveLength(COMMANDS + 1)
})

test('the others hear of a commit before it is applied here: whoever asked for it waits for them too', () => {
  const time = new ManualTime({ startMs: 0, soonIsTimer: true })
  const node = new RaftNode({
    id: 'a',
    configuration: { voters: ['a', 'b', 'c'], learners: [] },
    entries: [],
    hardState: { term: 0, votedFor: undefined, commitIndex: 0 },
    snapshotIndex: 0,
    snapshotTerm: 0,
    appliedIndex: 0,
    random: { next: () => 0.5, below: () => 0 },
  })
  const seen: string[] = []
  const store = new MemoryRaftStore(time)
  const slowStore: RaftStore = {
    persist: (parts, done) => store.persist(parts, (error) => time.after(SLOW_MS, () => done(error))),
    compact: (snapshot, done) => store.compact(snapshot, done),
  }
  const driver = new RaftDriver({
    node,
    clock: time,
    timers: time,
    store: slowStore,
    snapshotBytes: 0,
    snapshotLogBytes: 1_000_000,
    turnChangesMax: TURN_CHANGES_MAX,
    host: {
      ...QUIET_HOST,
      send: (message) => {
        if (message.kind === 'appendEntries' && message.to === 'b') seen.push(message.isNews ? 'news' : 'entries')
        const reply = { from: 'b', to: 'a', term: message.term }
        if (message.kind === 'requestVote' && message.to === 'b') {
          time.soon(() => step({ ...reply, kind: 'requestVoteReply', preVote: message.preVote, granted: true }))
        }
        if (message.kind === 'appendEntries' && message.to === 'b' && !message.isNews) {
          const matchIndex = message.previousIndex + message.entries.length
          const agreed = { accepted: true, matchIndex, rejectedIndex: 0, hintIndex: 0, hintTerm: 0 }
          time.soon(() => step({ ...reply, ...agreed, kind: 'appendEntriesReply' }))
        }
      },
      apply: () => {
        seen.push('applied')
        time.soon(() => seen.push('answered'))
        return 1
      },
    },
  })
  const step = (message: Message) => {
    node.step(message)
    driver.wake()
  }
  node.campaign()
  driver.wake()
  time.advance(50)
  seen.length = 0
  expect(node.propose(Uint8Array.of(1)).ok).toBe(true)
  driver.wake()
  time.advance(5 * SLOW_MS)
  expect(seen).toEqual(['entries', 'news', 'applied', 'answered'])
})

test('the disk writes while what was committed before is applied (DRIVER-3)', () => {
  const time = new ManualTime({ startMs: 0, soonIsTimer: true })
  const node = new RaftNode({
    id: 'a',
    configuration: { voters: ['a'], learners: [] },
    entries: [],
    hardState: { term: 0, votedFor: undefined, commitIndex: 0 },
    snapshotIndex: 0,
    snapshotTerm: 0,
    appliedIndex: 0,
    random: { next: () => 0.5, below: () => 0 },
  })
  const seen: string[] = []
  const store = new MemoryRaftStore(time)
  const driver = new RaftDriver({
    node,
    clock: time,
    timers: time,
    snapshotBytes: 0,
    snapshotLogBytes: 1_000_000,
    turnChangesMax: TURN_CHANGES_MAX,
    store: {
      persist: (parts, done) => {
        if (parts.entries?.length) seen.push(`writes ${parts.entries.at(-1)?.index}`)
        store.persist(parts, done)
      },
      compact: (snapshot, done) => store.compact(snapshot, done),
    },
    host: {
      ...QUIET_HOST,
      apply: (entry) => {
        seen.push(`applies ${entry.index}`)
        return 1
      },
    },
  })
  node.campaign()
  driver.wake()
  time.advance(1, () => seen.includes('writes 1'))
  expect(node.propose(Uint8Array.of(0)).ok).toBe(true)
  time.advance(10)
  expect(seen).toEqual(['writes 1', 'writes 2', 'applies 1', 'applies 2'])
})

test('a driver that is stopped between two turns applies no more', () => {
  const { time, driver, turns } = driverOf(1000)
  time.advance(10, () => turns.length === 2)
  driver.stop()
  time.advance(10)
  expect(turns.length).toBe(2)
})

/** A driver whose node has the given Ready, and whose store finishes a write only when the test says so. */
function scriptedDriver(ready: object, host: Partial<RaftDriverHost>) {
  const time = new ManualTime({ startMs: 0, soonIsTimer: true })
  const empty = { entries: [], committed: [], messages: [], messagesNow: [] }
  const node = {
    ready: vi.fn().mockReturnValueOnce({ ...empty, ...ready }),
    advance: vi.fn(),
    setDiskFirst() {},
    takeMessagesNow: () => [],
  }
  const persist = vi.fn()
  const limits = { snapshotBytes: 0, snapshotLogBytes: 1_000_000, turnChangesMax: TURN_CHANGES_MAX }
  const parts = { node, store: { persist }, host: { ...QUIET_HOST, ...host } }
  new RaftDriver({ ...parts, ...limits, clock: time, timers: time }).run()
  return { time, node, finishWrite: () => persist.mock.calls[0][1]() }
}

test('the messages of a Ready wait for its write, and the urgent ones do not (DRIVER-2)', () => {
  const sent = []
  const ready = { mustSync: true, messages: ['vote'], messagesNow: ['heartbeat'] }
  const { time, finishWrite } = scriptedDriver(ready, { send: (message) => sent.push(message) })
  time.advance(10)
  expect(sent).toEqual(['heartbeat'])
  finishWrite()
  expect(sent).toEqual(['heartbeat', 'vote'])
})

test('a snapshot is restored over several turns, and its Ready ends with the last step (DRIVER-5)', () => {
  let steps = 0
  const beginRestore = () => ({ step: () => ++steps === 3 })
  const { time, node, finishWrite } = scriptedDriver({ snapshot: { index: 9 } }, { beginRestore })
  finishWrite()
  expect([steps, node.advance.mock.calls.length]).toEqual([1, 0])
  time.advance(10)
  expect([steps, node.advance.mock.calls.length]).toEqual([3, 1])
})

test('a large state applies more entries in a turn than an ordinary Ready has (DRIVER-12)', () => {
  const { time, node, turns } = driverOf(1, { batchScale: () => 16 })
  for (let i = COMMANDS; i < 100; i += 1) node.propose(Uint8Array.of(i))
  time.advance(10)
  expect(turns.map((turn) => turn.length)).toEqual([80, 20])
})
