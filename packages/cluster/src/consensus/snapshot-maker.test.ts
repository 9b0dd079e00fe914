import type { RaftNode, Snapshot } from '@warren/raft'
import { expect, test } from 'vitest'
import type { RaftStore } from '../interfaces/raft-store.ts'
import { SnapshotMaker } from './snapshot-maker.ts'

const PIECE_BYTES = 600 * 1024

test('one that is begun in the turn in which another was abandoned has all its pieces, in order', () => {
  const turns: (() => void)[] = []
  const stored: Snapshot[] = []
  let begun = 0
  const maker = new SnapshotMaker({
    node: {
      appliedIndex: 9,
      commitIndex: 9,
      logBytes: 1_000,
      firstIndex: 1,
      snapshotAt: (index: number, state: Uint8Array) => ({ index, term: 1, state }),
      compact: () => undefined,
    } as never as RaftNode,
    store: { compact: (snapshot: Snapshot) => stored.push(snapshot) } as never as RaftStore,
    timers: { soon: (callback: () => void) => void turns.push(callback) } as never,
    clock: { nowMs: () => 0 } as never,
    logBytesMax: 10,
    stateBytes: 0,
    made: () => undefined,
    failed: () => undefined,
    begin: () => {
      begun += 1
      let at = 0
      return { next: () => (at === 5 ? undefined : new Uint8Array(PIECE_BYTES).fill(10 * begun + at++)) }
    },
  })
  maker.consider(false)
  maker.abandon()
  maker.consider(false)
  for (let turn = turns.shift(); turn !== undefined; turn = turns.shift()) turn()
  expect(stored).toHaveLength(1)
  const state = stored[0]?.state ?? new Uint8Array()
  expect(state.length).toBe(5 * PIECE_BYTES)
  expect([0, 1, 2, 3, 4].map((i) => [state[i * PIECE_BYTES], state[(i + 1) * PIECE_BYTES - 1]])).toEqual(
    [20, 21, 22, 23, 24].map((value) => [value, value]),
  )
})
