import { expect, test, vi } from 'vitest'
import { GroupStore } from './group-store.ts'

/** The stream admits no new names. Each element of `writes` commits one write. */
function setUp() {
  const values = { offset: new Map(), state: new Map([['amq.claim.p', '1']]) }
  const writes = []
  const store = new GroupStore({
    tracking: { states: values.state },
    offset: (name) => values.offset.get(name),
    state: (name) => values.state.get(name),
    admitName: () => false,
    track(entries, committed) {
      for (const { kind, name, value } of entries) values[kind].set(name, value)
      writes.push(committed)
    },
  })
  return { store, writes }
}

test('a group with a state is listed, and is admitted although the stream is full', () => {
  const { store } = setUp()
  store.write('g', { generation: 1 })
  expect([...store.coordinated()]).toEqual(['g'])
  expect(store.admit('g', 'guest')).toBe(true)
  expect(store.admit('new', 'guest')).toBe(false)
})

test('unchanged values are not written again', () => {
  const { store, writes } = setUp()
  store.write('g', { generation: 1 }, 4)
  store.write('g', { generation: 1 }, 4)
  expect(writes).toHaveLength(1)
})

test('a callback waits for the last write, although an earlier one is committed (GROUP-1)', () => {
  const { store, writes } = setUp()
  const done = vi.fn()
  for (const generation of [1, 2]) store.write('g', { generation })
  writes[0]()
  store.afterCommit(done)
  expect(done).not.toHaveBeenCalled()

  writes[1]()
  expect(done).toHaveBeenCalledOnce()
})
