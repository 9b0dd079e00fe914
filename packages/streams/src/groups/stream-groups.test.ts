/** `StreamGroups` with its `GroupLink`s, against a stream whose coordinator the test plays. */

import { ManualTime } from '@warren/fakes'
import { fail, ok } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { StreamGroups } from './stream-groups.ts'

const OPTIONS = { group: 'g', label: 'tag', user: 'guest' }

class LinkedStream {
  isDeleted = false
  isDown = false
  isConnected = true
  links = 0
  listener = undefined
  readonly sent = []
  readonly relayed = []

  linkCoordinator(listener) {
    this.listener = listener
    this.links += 1
    return {
      isConnected: this.isConnected,
      send: (message) => this.sent.push(message),
      relay: (message) => this.relayed.push(message),
      close: () => {
        this.links = 0
      },
    }
  }

  notify(id: number, kind: string, more = {}): void {
    this.listener.received({ incarnation: 5, id, kind, ...more })
  }

  /** The kinds of the messages since the last call. */
  kinds(): string[] {
    return this.sent.splice(0).map(({ kind }) => kind)
  }
}

function setUp() {
  const time = new ManualTime()
  const listeners = new Map()
  const listen = (name) => (listener) => {
    listeners.set(name, listener)
    return () => listeners.delete(name)
  }
  const members = new Map()
  const metadata = {
    hasLease: true,
    isCurrent: () => metadata.hasLease,
    onRestored: listen('restored'),
    onEvents: listen('events'),
    current: { member: (node) => members.get(node) },
  }
  const groups = new StreamGroups({ metadata, nodeId: 'self', incarnation: 5, clock: time, timers: time })
  const stream = new LinkedStream()
  const join = (to = stream) => {
    const sink = { activate: vi.fn(), deactivate: vi.fn((done) => done()), resume: vi.fn() }
    const claim = groups.join(to, OPTIONS, sink)
    return { claim, sink, id: claim.report().id }
  }
  const answers = []
  const request = (): number => {
    groups.request(stream, { kind: 'position', group: 'g' }, (answer) => answers.push(answer))
    return stream.sent.at(-1)?.id
  }
  return { time, listeners, members, metadata, groups, stream, join, answers, request }
}

describe('members', () => {
  test('share one link, which closes when the coordinator has forgotten the last (GROUP-5)', () => {
    const { stream, join, time } = setUp()
    const [first, second] = [join(), join()]
    expect([stream.kinds(), stream.links, time.pendingTimers]).toEqual([['hello', 'report', 'report'], 1, 0])
    stream.notify(second.id, 'grant', { generation: 1, incarnation: 4 })
    stream.notify(first.id, 'grant', { generation: 1 })
    expect([first.claim.mayDeliver, second.claim.mayDeliver]).toEqual([true, false])
    stream.notify(first.id, 'forgotten')
    expect(stream.links).toBe(1)
    stream.notify(second.id, 'forgotten')
    expect(stream.links).toBe(0)
    join()
    expect([stream.kinds(), stream.links]).toEqual([['hello', 'report'], 1])
  })

  test('are reported again once when their node has returned from an absence (GROUP-7)', () => {
    const { stream, join, members, listeners, time } = setUp()
    join()
    stream.kinds()
    const member = { incarnation: 5, running: true, returns: 1 }
    members.set('self', member)
    for (const kind of ['nodeUp', 'memberChanged']) {
      listeners.get('events')([{ kind, member }])
      time.step()
    }
    expect(stream.kinds()).toEqual(['hello'])
  })

  test('and requests are sent again to each new coordinator, and nothing before the hello message', () => {
    const { stream, join, request, time } = setUp()
    const { claim } = join()
    const [before] = stream.sent.splice(0)
    stream.listener.disconnected()
    claim.leave()
    request()
    stream.listener.connected()
    expect(stream.sent).toEqual([
      { kind: 'hello', incarnation: 5, sequence: expect.any(Number), members: [claim.report()] },
      { kind: 'request', id: expect.any(Number), request: { kind: 'position', group: 'g' } },
    ])
    time.advance(10_000)
    expect([stream.sent[0].sequence > before.sequence, stream.relayed]).toEqual([true, []])
  })

  test('give up the stream after 7 s without its leader, and report that once a second (GROUP-6)', () => {
    const { groups, stream, join, time } = setUp()
    const { claim, id } = join()
    stream.notify(id, 'grant', { generation: 3 })
    stream.listener.disconnected()
    time.advance(1000)
    stream.listener.disconnected()
    time.advance(6999)
    expect([claim.mayDeliver, groups.isDetached(stream)]).toEqual([true, false])
    time.advance(1001)
    const detached = { kind: 'detached', incarnation: 5, members: [{ id, generation: 3, isHolding: false }] }
    expect(stream.relayed).toMatchObject([detached, detached])
    expect([claim.mayDeliver, groups.isDetached(stream)]).toEqual([false, true])
    stream.listener.connected()
    expect(groups.isDetached(stream)).toBe(false)
  })

  test.each([
    [false, 1],
    [true, 0],
  ])('of a stream that was never reachable detach unless it is down: %s', (isDown, reports) => {
    const { stream, join, time } = setUp()
    Object.assign(stream, { isConnected: false, isDown })
    join()
    time.advance(7000)
    expect([stream.sent, stream.relayed.length]).toEqual([[], reports])
  })

  test('that ask for a share report again, once, whenever a partition is detached or reachable again', () => {
    const { groups, stream, join, time } = setUp()
    join()
    groups.update(stream, { report: () => ({ id: 99, share: {} }) })
    const partitions = [new LinkedStream(), new LinkedStream()]
    for (const partition of partitions) join(partition)
    stream.kinds()
    const reported = () => {
      time.step()
      return stream.sent.splice(0).map(({ member }) => member.id)
    }
    expect(reported()).toEqual([])
    for (const partition of partitions) partition.listener.disconnected()
    time.advance(7000)
    expect(reported()).toEqual([99])
    time.advance(1000)
    expect(reported()).toEqual([])
    partitions[0].listener.connected()
    expect(reported()).toEqual([99])
  })

  test.each(['joins', 'is disconnected', 'waits for the leader'])(
    'of a deleted stream are dropped when a member %s',
    (event) => {
      const { stream, join, time } = setUp()
      stream.isConnected = event !== 'waits for the leader'
      join()
      stream.isDeleted = true
      if (event === 'joins') join()
      else if (event === 'is disconnected') stream.listener.disconnected()
      else time.advance(7000)
      expect([stream.links, time.pendingTimers, stream.relayed]).toEqual([0, 0, []])
    },
  )

  test('resume once when the node has its lease again (GROUP-3)', () => {
    const { stream, join, time, metadata } = setUp()
    const joined = [join(), join()]
    for (const { id } of joined) stream.notify(id, 'grant', { generation: 1 })
    const resumed = () => joined.map(({ sink }) => sink.resume.mock.calls.length)
    metadata.hasLease = false
    expect([joined.map(({ claim }) => claim.mayDeliver), time.pendingTimers]).toEqual([[false, false], 1])
    time.advance(300)
    expect(resumed()).toEqual([0, 0])
    metadata.hasLease = true
    time.advance(100)
    expect([resumed(), time.pendingTimers]).toEqual([[1, 1], 0])
    metadata.hasLease = false
    expect(joined[0].claim.mayDeliver).toBe(false)
    metadata.hasLease = true
    time.advance(100)
    expect(resumed()).toEqual([2, 1])
  })
})

describe('a request', () => {
  test('is answered once, and the link closes after the last answer', () => {
    const { stream, request, answers, time } = setUp()
    const ids = [request(), request()]
    for (const position of [1, 2]) stream.notify(ids[0], 'reply', { reply: { position } })
    expect([answers, stream.links]).toEqual([[ok({ position: 1 })], 1])
    stream.notify(ids[1], 'reply', { reply: {} })
    expect([stream.links, time.pendingTimers]).toEqual([0, 0])
  })

  test('leaves no timer behind while members keep the link open', () => {
    const { stream, request, join, time } = setUp()
    join()
    stream.notify(request(), 'reply', { reply: {} })
    expect([stream.links, time.pendingTimers]).toEqual([1, 0])
  })

  test('times out after 15 s', () => {
    const { request, answers, time } = setUp()
    request()
    time.advance(14_999)
    expect(answers).toEqual([])
    time.advance(1)
    expect(answers).toEqual([fail({ kind: 'timeout' })])
  })

  test('fails without waiting if the stream is deleted, before or after it', () => {
    const { stream, request, answers, time } = setUp()
    request()
    stream.isDeleted = true
    stream.listener.disconnected()
    expect(answers).toEqual([fail({ kind: 'notFound' })])
    request()
    time.advance(0)
    expect(answers).toEqual([fail({ kind: 'notFound' }), fail({ kind: 'notFound' })])
  })

  test('for a description returns the groups, or the error', () => {
    const { groups, stream, answers, time } = setUp()
    for (let i = 0; i < 2; i += 1) groups.describe(stream, (answer) => answers.push(answer))
    stream.notify(stream.sent.at(-1).id, 'reply', { reply: { groups: [{ name: 'g' }] } })
    time.advance(15_000)
    expect(answers).toEqual([ok([{ name: 'g' }]), fail({ kind: 'timeout' })])
  })
})

describe('a stopping node', () => {
  test('without members does not wait', () => {
    const { groups, time } = setUp()
    const done = vi.fn()
    groups.afterLeaving(done)
    expect([done.mock.calls.length, time.pendingTimers]).toEqual([1, 0])
  })

  test.each(['forgotten', 'timeout'])('waits for its members on all streams, and ends once: %s', (end) => {
    const { groups, stream, join, time } = setUp()
    const other = new LinkedStream()
    const [first, second] = [join(), join(other)]
    const done = vi.fn()
    groups.afterLeaving(done)
    stream.notify(first.id, 'forgotten')
    time.advance(999)
    time.step()
    expect(done).not.toHaveBeenCalled()
    if (end === 'timeout') time.advance(1)
    other.notify(second.id, 'forgotten')
    time.step()
    expect([done.mock.calls.length, time.pendingTimers]).toEqual([1, 0])
  })

  test('releases its links, timers and subscriptions, and opens no new link', () => {
    const { groups, stream, join, time, request, listeners, metadata } = setUp()
    const { claim, id } = join()
    stream.notify(id, 'grant', { generation: 1 })
    metadata.hasLease = false
    request()
    stream.listener.disconnected()
    expect([claim.mayDeliver, time.pendingTimers]).toEqual([false, 3])
    groups.close()
    join()
    expect([stream.links, time.pendingTimers, listeners.size]).toEqual([0, 0, 0])
  })
})

describe('a coordinator', () => {
  function coordinating() {
    const { groups, members, listeners, time } = setUp()
    const holder = { node: 'a', incarnation: 5, id: 1 }
    const states = new Map([['group:g', JSON.stringify({ generation: 1, holder, missed: 0, deliveredEnd: 0 })]])
    const track = vi.fn()
    const host = { tracking: { states }, state: (name) => states.get(name), committed: { endOffset: 0 }, track }
    const coordinator = groups.coordinate(host)
    const isFreedAfter = (event: string): boolean => {
      listeners.get(event)([{ member: {} }])
      time.step()
      return track.mock.calls.length > 0
    }
    return { members, coordinator, isFreedAfter }
  }

  test.each([
    [undefined, true],
    [{ incarnation: 6, running: true }, true],
    [{ incarnation: 5, running: false }, true],
    [{ incarnation: 5, running: true }, false],
    [{ incarnation: 4, running: false }, false],
  ])('takes the stream from incarnation 5 of the node %j: %s (GROUP-2)', (member, isFreed) => {
    for (const event of ['events', 'restored']) {
      const { members, isFreedAfter } = coordinating()
      members.set('a', member)
      expect(isFreedAfter(event)).toBe(isFreed)
    }
  })

  test('that is closed writes nothing', () => {
    const { coordinator, isFreedAfter } = coordinating()
    coordinator.close()
    expect(isFreedAfter('restored')).toBe(false)
  })
})
