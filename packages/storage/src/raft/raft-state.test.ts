import { expect, test } from 'vitest'
import { StoredRaftState } from './raft-state.ts'

const entryAt = (index: number) => ({ index, term: 1, kind: 'empty', data: new Uint8Array() }) as const
const snapshotAt = (index: number) => ({
  index,
  term: 1,
  configuration: { voters: ['a'], learners: [] },
  state: new Uint8Array(),
})

test('a snapshot from the leader replaces all entries', () => {
  const state = new StoredRaftState()
  state.put(entryAt(1))

  state.install(snapshotAt(5))

  expect(state.entries).toEqual([])
})

test('an entry that the snapshot covers is ignored', () => {
  const state = new StoredRaftState()
  state.install(snapshotAt(5))
  state.put(entryAt(6))

  state.put(entryAt(5))

  expect(state.entries).toEqual([entryAt(6)])
})

test('a snapshot stays in memory until that very snapshot is stored (RAFTLOG-6)', () => {
  const state = new StoredRaftState()
  const newer = snapshotAt(9)
  state.install(newer)

  state.releaseSnapshot(snapshotAt(5))
  expect(state.snapshot).toBe(newer)

  state.releaseSnapshot(newer)
  expect(state.snapshot).toBeUndefined()
})
