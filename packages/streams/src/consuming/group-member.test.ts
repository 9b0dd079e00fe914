/** `GroupMember` and its `GroupPartition`s on the super stream of p and q, whose coordinators the test plays. */
import { Turn } from '@warren/broker'
import { ok } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { FakeStream, fakeNode, streamRecord } from '../../test-support/stream-fakes.ts'
import { GroupMember } from './group-member.ts'
import { JOINED_PARTITION_BYTES } from './group-partition.ts'
import { PARENT_END_STATE } from './parent-gate.ts'

const START = { position: 0, missed: 0, deliveredEnd: 0 }

function partitionOf(name: string) {
  const consumers = new Set()
  return Object.assign(new FakeStream(), {
    record: streamRecord({ name }),
    consumers,
    tracking: (done) => done(ok({ states: new Map([[PARENT_END_STATE, '5']]) })),
    addConsumer(facts) {
      consumers.add(facts)
      return () => consumers.delete(facts)
    },
  })
}

/** The permission checks stay open until the test calls `permit`. */
function setUp(options = {}) {
  const node = fakeNode()
  const streams = { p: partitionOf('p'), q: partitionOf('q') }
  const metadata = {
    router: { partitionsOf: () => [{ name: 'p' }, { name: 'q', parent: 0 }] },
    queueByUid: () => streams.p?.record,
    queue: (_vhost, name) => streams[name]?.record,
  }
  const [claims, reports, checks] = [[], [], []]
  const groups = {
    identify: ({ group }) => ({ group }),
    isDetached: (stream) => stream === streams.q,
    update: (_stream, member) => reports.push(member.report()),
    request: vi.fn(),
    join({ record }, _options, sink) {
      const claim = {
        name: record.name,
        sink,
        hasLeft: false,
        commit() {},
        dropFilter() {},
        leave: () => (claim.hasLeft = true),
      }
      claims.push(claim)
      return claim
    },
  }
  const group = { name: 'g', superStream: 'x', checkRead: (names, done) => checks.push({ names, done }), ...options }
  const subscription = {
    options: {},
    streamOptions: { group },
    filters: { filters: [] },
    facts: (active) => ({ active }),
    wake: vi.fn(),
    remove() {},
    abort: vi.fn(),
  }
  const dependencies = {
    ...node,
    groups,
    turn: new Turn(node.time),
    contents: { formatOf() {} },
    metadata: { current: metadata },
    streamOf: ({ name }) => streams[name],
  }
  const stopped = vi.fn()
  const member = new GroupMember(streams.p, group, subscription, dependencies, stopped)
  return {
    ...node,
    streams,
    claims,
    reports,
    checks,
    groups,
    subscription,
    stopped,
    member,
    permit: () => checks.pop().done(true),
    assign: (...partitions: string[]) => member.notified({ kind: 'assign', partitions }),
  }
}

function started() {
  const parts = setUp()
  parts.member.refresh()
  parts.permit()
  return parts
}

describe('a member', () => {
  test('of a single stream joins it without a share or further permissions', () => {
    const { member, checks, permit, claims, reports } = setUp({ superStream: undefined })
    member.refresh()
    expect(checks).toMatchObject([{ names: [] }])

    permit()
    expect(claims).toMatchObject([{ name: 'p' }])
    expect(reports).toEqual([])
  })

  test('of a super stream asks for a share, and names the partitions that it cannot reach', () => {
    const { reports } = started()
    expect(reports).toMatchObject([{ share: { partitions: ['p', 'q'], assigned: [], unreachable: ['q'] } }])
  })

  test('joins and leaves only the partitions whose assignment changes', () => {
    const { member, assign, claims } = started()
    assign('p', 'q')
    assign('p')
    assign('p', 'q')
    member.notified({ kind: 'revoke', generation: 0 })

    expect(claims).toMatchObject([
      { name: 'p', hasLeft: false },
      { name: 'q', hasLeft: true },
      { name: 'q', hasLeft: false },
    ])
  })

  test('checks its permissions again only if a partition has changed', () => {
    const { member, checks, streams } = started()
    member.refresh()
    expect(checks).toEqual([])

    streams.q = partitionOf('q')
    member.refresh()
    expect(checks).toMatchObject([{ names: ['p', 'q'] }])
  })

  test('ignores the late permission for an outdated list of partitions', () => {
    const { member, streams, permit, reports } = setUp()
    member.refresh()
    streams.q = undefined
    member.refresh()

    permit()
    permit()

    expect(reports).toMatchObject([{ share: { partitions: ['p'] } }])
  })

  test('is cancelled if its stream is deleted before it starts', () => {
    const { member, streams, permit, subscription } = setUp()
    streams.p = undefined
    member.refresh()
    permit()
    expect(subscription.abort).toHaveBeenCalledOnce()
  })
})

describe('a stopped member', () => {
  test('reports that it leaves, and frees its partitions', () => {
    const { member, assign, reports, account, streams, stopped } = started()
    assign('p')
    expect(account.node.shares.subscription.bytes).toBe(JOINED_PARTITION_BYTES)

    member.stop()

    expect(reports.at(-1).isLeaving).toBe(true)
    expect(account.node.shares.subscription.bytes).toBe(0)
    expect(streams.p.consumers.size).toBe(0)
    expect(stopped).toHaveBeenCalledOnce()
  })

  test('ignores assignments and changes of the partitions', () => {
    const { member, assign, claims, streams, checks } = started()
    member.stop()
    assign('p')
    streams.q = undefined
    member.refresh()

    expect(claims).toEqual([])
    expect(checks).toEqual([])
  })

  test('does not report again after a late permission', () => {
    const { member, permit, reports } = setUp()
    member.refresh()
    member.stop()
    permit()
    expect(reports).toHaveLength(1)
  })
})

describe('a partition', () => {
  function granted(name: string) {
    const parts = started()
    parts.assign(name)
    const [{ sink }] = parts.claims
    const [facts] = parts.streams[name].consumers
    sink.activate(START)
    return { ...parts, sink, facts }
  }

  test('is listed as active for the time of its grant', () => {
    const { sink, facts } = granted('p')
    expect(facts()).toEqual({ active: true })
    sink.deactivate(() => {})
    expect(facts()).toEqual({ active: false })
  })

  test('continues to deliver when the node has a lease again (GROUP-3)', () => {
    const { sink, subscription } = granted('p')
    subscription.wake.mockClear()
    sink.resume()
    expect(subscription.wake).toHaveBeenCalled()
  })

  test('does not start if its grant ends while its group is still reading the parent', () => {
    const { sink, facts, groups } = granted('q')
    const [[, request, reply]] = groups.request.mock.calls
    expect(request).toEqual({ kind: 'position', group: 'g' })

    sink.deactivate(() => {})
    reply(ok({ position: 5 }))

    expect(facts()).toEqual({ active: false })
  })
})

test('the coordinator of the shares or of a partition can cancel a member for its filters (GROUP-8)', () => {
  const { member, checks, claims, subscription } = setUp()
  member.refresh()
  checks[0].done(true)
  member.notified({ kind: 'assign', partitions: ['p'] })

  member.notified({ kind: 'otherFilter' })
  claims[0].sink.otherFilter()

  expect(subscription.abort).toHaveBeenCalledTimes(2)
})
