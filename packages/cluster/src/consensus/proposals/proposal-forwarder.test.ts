import { ManualTime } from '@warren/fakes'
import { fail, ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { UNAVAILABLE } from '../../../test-support/scripted-node.ts'
import { entryOf } from '../../../test-support/stored-log.ts'
import { addVhost } from '../../../test-support/test-cluster.ts'
import { ProposalBook } from './proposal-book.ts'
import { decodeBatch, decodeBatchAnswer, encodeBatch, ProposalForwarder } from './proposal-forwarder.ts'

/** Raft accepts `capacity` further proposals. */
function forwarding(role, capacity = 10) {
  const time = new ManualTime()
  const appended = []
  const node = {
    role,
    leader: role === 'leader' ? 'a' : 'b',
    term: 1,
    lastIndex: 5,
    commitIndex: 4,
    capacity,
    propose(data) {
      if (appended.length >= this.capacity) return fail({ kind: 'tooManyPending' })
      appended.push(data)
      return ok({ term: 1 })
    },
  }
  const batches = []
  const request = (_to, _name, payload, done) => batches.push({ size: decodeBatch(payload).value.length, done })
  const requests = { request, handle: vi.fn(), forget: vi.fn() }
  const book = new ProposalBook({ proposer: 'a', pendingMax: 10 })
  const wake = vi.fn()
  const forwarder = new ProposalForwarder({
    node,
    book,
    requests,
    clock: time,
    isSameLineage: (id) => id === 'b',
    wake,
    hurry: wake,
    retryMs: 100,
  })

  const add = (kibibytes = 0) =>
    book.add({ ...addVhost('v'), description: 'x'.repeat(kibibytes * 1024) }, 60_000, () => {})
  const tick = (ms) => {
    time.advance(ms)
    forwarder.tick(time.nowMs())
  }
  const receive = (from, proposals) => {
    const counts = []
    const [[, handler]] = requests.handle.mock.calls
    handler(from, encodeBatch(proposals), ({ value }) => counts.push(decodeBatchAnswer(value)))
    return counts
  }
  return { node, appended, batches, requests, forwarder, wake, add, tick, receive }
}

const VALID = entryOf(1, addVhost('v')).data

test('a leader retries its own refused proposal after the delay', () => {
  const { node, add, tick, appended, wake } = forwarding('leader', 0)
  add()
  tick(0)
  node.capacity = 10
  tick(99)
  expect(wake).not.toHaveBeenCalled()

  tick(1)
  expect(appended).toHaveLength(1)
  expect(wake).toHaveBeenCalled()
})

test('a batch has at most 256 KiB, unless it is one proposal', () => {
  const { add, tick, batches } = forwarding('follower')
  for (const kibibytes of [257, 0, 130, 130]) add(kibibytes)
  tick(0)

  expect(batches).toMatchObject([{ size: 1 }, { size: 2 }, { size: 1 }])
})

test('a failed batch is sent again after the delay', () => {
  const { add, tick, batches } = forwarding('follower')
  add()
  tick(0)
  batches.pop().done(UNAVAILABLE)
  tick(99)
  expect(batches).toEqual([])

  tick(1)
  expect(batches).toHaveLength(1)
})

test('a failure from an earlier leader does not repeat a batch', () => {
  const { node, add, tick, batches } = forwarding('follower')
  add()
  tick(0)
  node.term = 2
  tick(0)
  batches[0].done(UNAVAILABLE)
  tick(100)

  expect(batches).toHaveLength(2)
})

test('a request is dropped when its whole batch is applied', () => {
  const { add, tick, forwarder, requests } = forwarding('follower')
  const [first, second] = [add(), add()]
  tick(0)
  forwarder.settled(first)
  expect(requests.forget).not.toHaveBeenCalled()

  forwarder.settled(second)
  expect(requests.forget).toHaveBeenCalledWith(1)
})

test.each([
  ['from another lineage', 0, 'x', [VALID]],
  ['with an undecodable proposal', 1, 'b', [VALID, Uint8Array.of(255), VALID]],
  ['that exceeds the capacity', 2, 'b', [VALID, VALID, VALID]],
])('a batch %s is answered at once with %i', (_, count, from, proposals) => {
  const { receive, appended, wake } = forwarding('leader', 2)

  expect(receive(from, proposals)).toEqual([count])
  expect(appended).toHaveLength(count)
  expect(wake).toHaveBeenCalledTimes(Math.min(count, 1))
})

test('a whole batch is answered once if it stays uncommitted for half a second', () => {
  const { receive, tick } = forwarding('leader')
  const counts = receive('b', [VALID])
  tick(499)
  expect(counts).toEqual([])

  tick(1)
  tick(100)
  expect(counts).toEqual([1])
})
