import type { MetadataAccess } from '@warren/cluster'
import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { A, B, type RecordChanges, recordWith } from '../../../test-support/queue-fakes.ts'
import { GroupHolders } from './delivery-claims.ts'
import type { QueueHandle } from './message-dispatcher.ts'

/** A client of `A` holds a message of a queue with groups. */
function open(changes: RecordChanges) {
  const time = new ManualTime()
  const state = { record: recordWith({ settings: { groupKey: 'group' }, ...changes }), isMoved: true, closes: 0 }
  const queue = { record: state.record, isSameAs: () => true } as unknown as QueueHandle
  const holder = {
    claim() {},
    unackedSources: () => [{ queue, isMoved: state.isMoved }],
    groupsLost: () => (state.closes += 1),
  }
  const metadata = { current: { queueByUid: () => state.record } } as unknown as MetadataAccess
  const holders = new GroupHolders(new Set([holder]), { nodeId: A, metadata, clock: time, handleOf: () => queue })
  /** Lets the time pass, and returns how often the client has been closed. */
  const tick = (ms: number, generation = 1): number => {
    time.advance(ms)
    holders.tick(generation)
    return state.closes
  }
  return { holders, state, tick }
}

test('a client is closed once, when its messages have been unclaimed for 15 s (CLAIM-4)', () => {
  const { tick } = open({ leader: B })
  expect([tick(0), tick(14_999), tick(1), tick(1_000)]).toEqual([0, 0, 1, 1])
})

test('the time starts again after a claim', () => {
  const { state, tick } = open({ leader: B })
  tick(0)
  state.isMoved = false
  tick(10_000)
  state.isMoved = true
  expect([tick(10_000, 2), tick(15_000, 2)]).toEqual([0, 1])
})

test('the time during which the queue is down does not count', () => {
  const { state, tick } = open({ leader: B, state: 'down' })
  expect([tick(0), tick(60_000)]).toEqual([0, 0])
  state.record = recordWith({ state: 'running' }, state.record)
  expect([tick(14_999), tick(1)]).toEqual([0, 1])
})

test.each([
  [{ leader: B }, 1],
  [{ mirrors: [B] }, 1],
  [{}, 0],
])(
  'a node that is about to be declared down closes a client only if its queue is on another node too: %j',
  (changes, closes) => {
    const { holders, state } = open(changes)
    holders.abortAll()
    expect(state.closes).toBe(closes)
  },
)
