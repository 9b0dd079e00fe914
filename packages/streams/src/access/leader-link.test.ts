import { fail, ok } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { fakeNode, streamRecord } from '../../test-support/stream-fakes.ts'
import { LeaderLink } from './leader-link.ts'

const LEADER_DOWN = fail({ kind: 'leaderDown' })

/** Node a is connected to the leader b. `pending` has the questions whose answers the network would pass on. */
function setUp() {
  const node = { ...fakeNode(), leadership: { covers: () => false } }
  const pending = new Map()
  let lastId = 0
  Object.assign(node.network, {
    askLeader(leader, _address, { kind }, reply): number {
      lastId += 1
      pending.set(lastId, { leader, kind, reply })
      return lastId
    },
    forget: (id) => pending.delete(id),
  })
  const listener = {
    connected: vi.fn(),
    disconnected: vi.fn(),
    afterWrites: (send) => send(),
    earliestTimeoutMs: () => 0,
  }
  const link = new LeaderLink(node, streamRecord(), listener)
  const update = (more = {}) => link.update(streamRecord({ leader: 'b', ...more }))
  const results = []
  update()
  return {
    ...node,
    link,
    listener,
    update,
    results,
    pending: () => [...pending.values()],
    ask: (kind = 'status') => link.ask({ kind }, (result) => results.push(result), 100),
  }
}

describe('the connection', () => {
  test('survives a change within the epoch', () => {
    const { update, listener } = setUp()
    update({ mirrors: [] })
    expect(listener.connected).toHaveBeenCalledOnce()
    expect(listener.disconnected).not.toHaveBeenCalled()
  })

  test.each([
    ['the stream is down', { state: 'down' }],
    ['the leader is unreachable', { leader: 'c' }],
    ['this node may not lead yet', { leader: 'a' }],
  ])('ends once if %s', (_, change) => {
    const { update, link, listener, network } = setUp()
    network.unreachable.add('c')
    update(change)
    update(change)
    expect(link.isConnected).toBe(false)
    expect(listener.disconnected).toHaveBeenCalledOnce()
  })

  test('does not return after `close`, which fails the open questions', () => {
    const { update, link, ask, results } = setUp()
    ask()
    link.close({ kind: 'notFound' })
    update()
    expect(link.isConnected).toBe(false)
    expect(results).toEqual([fail({ kind: 'notFound' })])
  })
})

describe('questions', () => {
  test.each(['b', 'c'])('are asked again in order when %s begins a new epoch', (leader) => {
    const { update, ask, pending, listener } = setUp()
    ask('status')
    ask('tracking')
    update({ leader, epoch: 3 })
    expect(listener.connected).toHaveBeenCalledTimes(2)
    expect(pending()).toMatchObject([
      { leader, kind: 'status' },
      { leader, kind: 'tracking' },
    ])
  })

  test('that the listener asks on a new connection are sent once', () => {
    const { link, ask, pending, listener } = setUp()
    listener.connected.mockImplementation(() => ask())
    link.reconnect()
    expect(pending()).toHaveLength(1)
  })

  test('fail while the stream is down', () => {
    const { update, ask, results, network } = setUp()
    ask()
    update({ state: 'down' })
    ask()
    network.endTurn()
    expect(results).toEqual([LEADER_DOWN, LEADER_DOWN])
  })

  test.each([
    ['b', 'timeout'],
    ['c', 'leaderDown'],
  ])('for %s fail at their deadline with %s', (leader, kind) => {
    const { link, update, ask, results, network, time, pending } = setUp()
    network.unreachable.add('c')
    update({ leader })
    ask()
    link.tick(time.nowMs() + 99)
    expect(results).toEqual([])

    link.tick(time.nowMs() + 100)
    expect(results).toEqual([fail({ kind })])
    expect(pending()).toEqual([])
  })

  test('do not time out after their answer', () => {
    const { link, ask, results, time, pending } = setUp()
    ask()
    pending()[0].reply(ok(1))
    link.tick(time.nowMs() + 100)
    expect(results).toEqual([ok(1)])
  })

  test('fail once if the failure of another closes the link', () => {
    const { link, ask, results, update } = setUp()
    link.ask({ kind: 'status' }, () => link.close({ kind: 'leaderDown' }))
    ask()
    update({ state: 'down' })
    expect(results).toEqual([LEADER_DOWN])
  })
})

test('relayed messages try the other reachable nodes in turn', () => {
  const { link, metadata, network } = setUp()
  metadata.current.members = () => [...'abcd'].map((id) => ({ id }))
  network.unreachable.add('b')
  for (let i = 0; i < 4; i += 1) link.relay({})
  expect(network.sent.map(({ to }) => to).sort()).toEqual([...'ccdd'])
})
