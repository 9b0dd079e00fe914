import { ManualTime } from '@warren/fakes'
import { expect, test, vi } from 'vitest'
import { GroupStore } from './group-store.ts'
import { PreparedSettlements } from './prepared-settlements.ts'

const HOLDER = { node: 'a', incarnation: 5, id: 1 }
const ATTEMPT = { id: 'c', attempt: 1, coordinator: 7 }

/** `HOLDER` holds generation 3 of the group `g`, whose position is 2. */
function setUp() {
  const time = new ManualTime()
  const values = { offset: new Map(), state: new Map() }
  const uncommitted = []
  const store = new GroupStore({
    offset: (name) => values.offset.get(name),
    state: (name) => values.state.get(name),
    track(entries, committed) {
      for (const { kind, name, value } of entries) values[kind].set(name, value)
      uncommitted.push(committed)
    },
  })
  const commit = (): void => {
    for (const committed of uncommitted.splice(0)) committed()
  }
  store.write('g', { holder: HOLDER, generation: 3 }, 2)
  commit()
  const commits = { inquire: vi.fn(), isDeleted: vi.fn(() => false) }
  const prepared = new PreparedSettlements(store, values.state, { timers: time, commits, ended() {} })
  const send = (kind: string, changes = {}) => {
    const settlement = { group: 'g', member: HOLDER, generation: 3, position: 4, missed: 0, finished: [], rejected: [] }
    return prepared.answer({ kind, ...ATTEMPT, text: JSON.stringify([{ ...settlement, ...changes }]) })
  }
  const prepare = (changes = {}) => send('prepare', changes)
  const end = (kind: string) => prepared.answer({ kind, ...ATTEMPT })
  return { time, store, commit, commits, prepared, send, prepare, end }
}

test.each([{ generation: 2 }, { member: { ...HOLDER, node: 'b' } }])('%j is not the holder (SETTLE-1)', (changes) => {
  const { prepared, prepare } = setUp()
  expect([prepare(changes), prepared.isPending('g')]).toEqual([{ obstacle: 'reassigned' }, false])
})

test('the ranges of several commits are merged, and the position never moves back', () => {
  const { store, prepare, end } = setUp()
  const commit = (position: number, range: number[]): void => {
    prepare({ position, finished: [range] })
    end('apply')
  }
  commit(4, [7, 9])
  commit(3, [5, 7])
  expect([store.position('g'), store.state('g').finished]).toEqual([4, [[5, 9]]])
})

test('an apply without a part is answered only after a write (SETTLE-3)', () => {
  const { store, commit, end } = setUp()
  const replied = vi.fn()
  expect(end('apply')).toEqual({ isAbsent: true })
  store.afterCommit(replied)
  expect(replied).not.toHaveBeenCalled()
  commit()
  expect(replied).toHaveBeenCalled()
})

test('a part asks until it is aborted, and a later apply from a deleted coordinator is refused', () => {
  const { time, store, commits, prepared, prepare, end } = setUp()
  prepare()
  for (const isAborted of [false, true]) {
    expect(prepared.isPending('g')).toBe(true)
    time.advance(1_000)
    commits.inquire.mock.calls.pop()[1](isAborted)
  }
  commits.isDeleted.mockReturnValue(true)
  expect([prepared.isPending('g'), end('apply'), store.position('g')]).toEqual([false, { obstacle: 'unavailable' }, 2])
})

test('a commit after a rewind succeeds, and stores nothing', () => {
  const { store, prepare, end } = setUp()
  store.write('g', { isRewound: true }, 1)
  expect([prepare(), end('apply'), store.position('g')]).toEqual([{}, {}, 1])
})

test('a repeated commit changes nothing, and is answered only after a write (SETTLE-3, SETTLE-5)', () => {
  const { store, commit, send } = setUp()
  const first = { finished: [[7, 9]] }
  send('commit', first)
  send('commit', { position: 5 })
  commit()
  const replied = vi.fn()
  expect([send('commit', first), store.position('g'), store.state('g').finished]).toEqual([{}, 5, [[7, 9]]])
  store.afterCommit(replied)
  expect(replied).not.toHaveBeenCalled()
  commit()
  expect(replied).toHaveBeenCalled()
})

test.each([
  ['holds the partition', { isRewound: true }, {}],
  ['has released the partition', { holder: undefined }, { obstacle: 'reassigned' }],
  ['has a new grant', { generation: 4 }, { obstacle: 'reassigned' }],
])('a repeated commit does not undo a rewind if its member %s (SETTLE-5)', (_, state, reply) => {
  const { store, send } = setUp()
  const settlement = { finished: [[7, 9]] }
  send('commit', settlement)
  store.write('g', { ...state, finished: undefined }, 1)
  expect([send('commit', settlement), store.position('g'), store.state('g').finished]).toEqual([reply, 1, undefined])
})

test('a commit that leaves more than 4,096 ranges is refused', () => {
  const { prepare } = setUp()
  const finished = Array.from({ length: 4_096 }, (_, at) => [10 + 2 * at, 11 + 2 * at])
  expect([prepare({ finished }), prepare({ finished, rejected: [[4, 5]] })]).toEqual([{}, { obstacle: 'scattered' }])
})

test('aborting an unknown part succeeds', () => {
  expect(setUp().end('abort')).toEqual({})
})

test('a part that was prepared twice leaves no inquiry behind', () => {
  const { prepare, end, time } = setUp()
  prepare()
  prepare()
  end('apply')
  expect(time.pendingTimers).toBe(0)
})

test('a leader that has resigned does not repeat an open inquiry', () => {
  const { prepare, prepared, time, commits } = setUp()
  prepare()
  time.advance(1_000)
  prepared.close()

  commits.inquire.mock.calls[0][1](false)

  expect(time.pendingTimers).toBe(0)
})
