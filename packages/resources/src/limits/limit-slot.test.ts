import { ManualTime } from '@warren/fakes'
import { describe, expect, test } from 'vitest'
import { ConnectionLimiter } from './connection-limiter.ts'

const VHOST = { what: 'connections', kind: 'vhost', name: '/' } as const
const USER = { what: 'connections', kind: 'user', name: 'al' } as const
const UNLIMITED = { what: 'channels', kind: 'user', name: 'al' } as const
const CLIENT = { what: 'connections', kind: 'client', name: 'sensor' } as const
const KEYS = { vhost: 'connections/vhost//', user: 'connections/user/al' }
const MAX = 2

/** The node b, whose peers answer when `reply` is called. A vhost and a user may each have `MAX` connections. */
function nodeWith(...peers) {
  const time = new ManualTime()
  const requests = []
  let handler = (_from, _payload, _respond): void => {}
  const metadata = {
    current: { members: () => peers.map((id) => ({ id, running: true })) },
    reachable: () => true,
    handle: (_name, registered) => {
      handler = registered
    },
    request: (_node, _name, payload, answer) => requests.push({ keys: JSON.parse(Buffer.from(payload)), answer }),
  }
  const limits = { of: () => ({ connections: MAX }) }
  const limiter = new ConnectionLimiter({ nodeId: 'b', metadata, limits, timers: time })
  const enter = (...scopes) => {
    const entry = { slot: limiter.createSlot(scopes), outcomes: [] }
    entry.slot.enter((full) => entry.outcomes.push(full === undefined ? 'granted' : `${full.scope.kind} ${full.max}`))
    return entry
  }
  /** Answers the oldest question with the peer's granted slots and pending requests for each limit. */
  const reply = (...counts) => requests.shift().answer({ ok: true, value: Buffer.from(JSON.stringify(counts)) })
  const askedBy = (node) => {
    let counts = []
    handler(node, Buffer.from(JSON.stringify([KEYS.vhost])), ({ value }) => {
      ;[counts] = JSON.parse(Buffer.from(value))
    })
    return counts
  }
  const granted = () => Array.from(limiter.granted(), ({ scope, granted: count }) => `${scope.what} ${count}`)
  return { time, limiter, requests, enter, reply, askedBy, granted }
}

test('slots without a limit are counted until they leave, and leaving twice counts once', () => {
  const { limiter, granted } = nodeWith('a')
  const slots = [0, 1].map(() => limiter.createSlot([UNLIMITED]))
  expect([slots.map((slot) => slot.enterIfUnlimited()), granted()]).toEqual([[true, true], ['channels 2']])
  slots[0].leave()
  slots[0].leave()
  expect([slots.map((slot) => slot.hasEnded), granted()]).toEqual([[true, false], ['channels 1']])
  slots[1].leave()
  expect([limiter.createSlot([UNLIMITED, USER]).enterIfUnlimited(), granted()]).toEqual([false, []])
})

test('a client id is granted to one connection at a time', () => {
  const { enter } = nodeWith()
  const [first, second] = [enter(CLIENT), enter(CLIENT)]
  first.slot.leave()
  expect([first, second, enter(CLIENT)].map(({ outcomes }) => outcomes)).toEqual([
    ['granted'],
    ['client 1'],
    ['granted'],
  ])
})

test('a peer is asked only about the limits that are set, and receives the granted slots and pending requests', () => {
  const { requests, enter, reply, askedBy, granted } = nodeWith('c')
  expect(askedBy('c')).toEqual([0, 0])
  const [first, second] = [enter(UNLIMITED, VHOST), enter(VHOST)]
  expect([requests[0].keys, askedBy('c')]).toEqual([[KEYS.vhost], [0, 2]])
  reply([0, 0])
  expect([first.outcomes, askedBy('c'), granted()]).toEqual([['granted'], [1, 1], ['channels 1', 'connections 1']])
  first.slot.leave()
  expect(askedBy('c')).toEqual([0, 1])
  second.slot.leave()
  expect(granted()).toEqual([])
})

describe('a request for a vhost and a user', () => {
  test.each([
    [
      'is granted below both limits',
      'a',
      [
        [1, 0],
        [0, 1],
      ],
      ['granted'],
    ],
    [
      'is refused at the first limit that is reached',
      'a',
      [
        [2, 0],
        [2, 0],
      ],
      ['vhost 2'],
    ],
    [
      'is refused at the second limit',
      'a',
      [
        [0, 0],
        [2, 0],
      ],
      ['user 2'],
    ],
    [
      'is refused at once if only the first limit depends on pending requests',
      'a',
      [
        [1, 1],
        [2, 0],
      ],
      ['user 2'],
    ],
    [
      'is refused at once if only the second limit depends on pending requests',
      'a',
      [
        [2, 0],
        [1, 1],
      ],
      ['vhost 2'],
    ],
    [
      'waits for the pending requests of a lower node (LIMITER-2)',
      'a',
      [
        [1, 1],
        [0, 0],
      ],
      [],
    ],
    [
      'goes before the pending requests of a higher node (LIMITER-1)',
      'c',
      [
        [1, 1],
        [0, 2],
      ],
      ['granted'],
    ],
  ])('%s', (_, peer, counts, expected) => {
    const { enter, reply, askedBy } = nodeWith(peer)
    const { outcomes } = enter(VHOST, USER)
    reply(...counts)
    const usage = [Number(expected[0] === 'granted'), Number(expected.length === 0)]
    expect([outcomes, askedBy(peer)]).toEqual([expected, usage])
  })

  test('waits 5 ms longer each time, up to 100 ms, and is refused at the fiftieth answer', () => {
    const { time, requests, enter, reply, granted } = nodeWith('a')
    const { outcomes } = enter(VHOST, USER)
    const waitsMs = []
    for (reply([1, 1], [1, 1]); outcomes.length === 0 && waitsMs.length < 60; reply([1, 1], [1, 1])) {
      const startMs = time.nowMs()
      time.advance(1_000, () => requests.length > 0)
      waitsMs.push(time.nowMs() - startMs)
    }
    expect(waitsMs).toEqual(Array.from({ length: 49 }, (_, i) => Math.min(5 * (i + 1), 100)))
    expect([outcomes, granted(), time.pendingTimers]).toEqual([['vhost 2'], [], 0])
  })
})

test('requests on one node are served in arrival order, whichever answer comes first (LIMITER-1)', () => {
  const { time, requests, enter, reply } = nodeWith('c')
  const [first, second] = [enter(VHOST), enter(VHOST)]
  requests.reverse()
  reply([1, 0])
  reply([1, 0])
  expect([first.outcomes, second.outcomes]).toEqual([['granted'], []])
  time.advance(5)
  reply([1, 0])
  expect(second.outcomes).toEqual(['vhost 2'])
})

test.each([0, MAX])('the answer %i is outdated if a lower node has asked meanwhile (LIMITER-1)', (count) => {
  const { time, enter, reply, askedBy } = nodeWith('a')
  const { outcomes } = enter(VHOST)
  askedBy('a')
  reply([count, 0])
  expect(outcomes).toEqual([])
  time.advance(0)
  reply([1, 0])
  expect(outcomes).toEqual(['granted'])
})

test('a slot that has left gets no outcome, and sends no further request', () => {
  const { time, requests, enter, reply, granted } = nodeWith('a')
  const [asking, waiting] = [enter(VHOST), enter(VHOST)]
  asking.slot.leave()
  reply([0, 0])
  reply([1, 1])
  waiting.slot.leave()
  time.advance(1_000)
  expect([asking.outcomes, waiting.outcomes, requests, granted()]).toEqual([[], [], [], []])
})
