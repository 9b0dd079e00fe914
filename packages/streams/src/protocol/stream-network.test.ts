import { ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { recordWriter } from '../../test-support/directory-node.ts'
import { StreamNetwork } from './stream-network.ts'

/** Node a has a lane only to b. */
function setUp(random = 1) {
  const lane = { writer: recordWriter(() => {}), isCongested: false, scheduleFlush: vi.fn() }
  const host = { nodeId: 'a', random: { below: () => random }, openLane: (node) => (node === 'b' ? lane : undefined) }
  const network = new StreamNetwork(host, () => {})
  const done = vi.fn()
  return {
    lane,
    network,
    done,
    ask: (node = 'b') => network.askLeader(node, { uid: 7, epoch: 1 }, { kind: 'status' }, done),
  }
}

test('a node can reach itself without a lane', () => {
  expect(setUp().network.isOpen('a')).toBe(true)
})

test('a message makes its lane flush, and is dropped if there is no lane', () => {
  const { ask, lane } = setUp()
  ask('b')
  ask('c')
  expect(lane.scheduleFlush).toHaveBeenCalledOnce()
})

test.each(['writable', 'closed'])('a sender that waits for a congested lane retries once when it is %s', (event) => {
  const { network, lane, done } = setUp()
  lane.isCongested = true
  expect(network.mustWait('b', done)).toBe(true)

  network[event]('b')
  network[event]('b')
  expect(done).toHaveBeenCalledOnce()
})

test('a closed lane fails neither answered nor forgotten questions', () => {
  const { network, ask, done } = setUp()
  network.replied('b', ask(), ok(1))
  network.forget(ask())
  network.closed('b')
  expect(done.mock.calls).toEqual([[ok(1), undefined]])
})

test('an answer to a previous incarnation matches no question', () => {
  const formerId = setUp(1).ask()
  const { network, ask, done } = setUp(2)
  ask()
  network.replied('b', formerId, ok(1))
  expect(done).not.toHaveBeenCalled()
})
