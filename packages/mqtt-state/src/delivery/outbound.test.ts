import { ManualTime } from '@warren/fakes'
import { NO_TTL } from '@warren/kernel'
import { sizeEstimateOf } from '@warren/session'
import { describe, expect, test, vi } from 'vitest'
import { DeliveryTotals, Outbound } from './outbound.ts'
import { NodeWaitingMessages } from './waiting-messages.ts'

const OVERHEAD_BYTES = 256
const START = 100_000
const NODE_FULL = { kind: 'memoryLimit', use: 'backlog', max: 1 }

/** A message has a number, which is also its position in the log and its index in a queue. */
function open({ isPersistent = false, ...limits } = {}) {
  const time = new ManualTime()
  const [events, deliveries, writes, fetches] = [[], [], [], []]
  const state = { capacity: Number.POSITIVE_INFINITY, accepts: true, refusal: undefined }
  const [pagedOut, damage] = [new Set(), new Set()]
  const messageLog = {
    damage,
    retain: () => {},
    release: () => {},
    isInMemory: (position) => !pagedOut.has(position),
    fetch: (_position, done) => fetches.push(done),
    locate: (position) => Object.assign(messageLog, { located: { buffer: position } }),
  }
  const lease = { bytes: 0, resizeAdmitted: () => {}, shrink: () => {} }
  const account = { ofVhost: () => account, lease: () => lease, check: () => state.refusal }
  const waiting = new NodeWaitingMessages(messageLog, time, account)
  const closedChannels = { delivered: 0, deliveredNoAck: 0, redelivered: 0 }
  const totals = new DeliveryTotals({ of: () => ({ closedChannels }) })
  const deliver = (delivery, number) => {
    if (!state.accepts) return false
    state.capacity -= 1
    deliveries.push({ ...delivery })
    return events.push(`PUBLISH ${number}`) > 0
  }
  const receiver = {
    sink: { deliver, release: (id) => events.push(`PUBREL ${id}`) },
    output: { hasCapacity: vi.fn(() => state.capacity > 0) },
    receiveMaximum: 10_000,
    backlogBytesMax: 2 ** 30,
    node: { totals, waiting },
    space: { vhost: '/' },
    isOpen: true,
    session: { record: vi.fn() },
    end: (reason) => events.push(reason),
    capacityReturned: vi.fn(),
    countBacklog: vi.fn(),
    ...limits,
  }
  const write = (changes, done) => {
    events.push(...changes.map((change) => `write ${Object.values(change).join(' ')}`))
    if (done) writes.push(done)
  }
  const outbound = new Outbound(receiver, isPersistent ? { write } : undefined)
  const queue = { settle: (index, outcome) => events.push(`${outcome} ${index}`) }
  function offer(number, qos, { bytes = 10, isQueued = false, isRedelivered = false, terms, ...more } = {}) {
    const content = { qos, retain: more.retain ?? false }
    const range = { source: number, start: START, end: START + bytes }
    const message = { content, ...range, position: number, ttlLeftMs: more.ttlLeftMs ?? NO_TTL, waiting: [] }
    const origin = isQueued ? { queue, index: number, isOwn: true } : undefined
    outbound.offer(message, { qos: 2, retainAsPublished: true, subscriptionIds: [], ...terms }, origin, isRedelivered)
  }
  const take = () => events.splice(0)
  function drain(capacity = Number.POSITIVE_INFINITY) {
    state.capacity = capacity
    outbound.drain()
    return take()
  }
  const log = { pagedOut, damage, fetches }
  return { outbound, receiver, state, time, totals, waiting, deliveries, writes, log, offer, take, drain }
}

const retained = (position: number) => ({ position, bytes: 10, qos: 0, expiresAtMs: Infinity, holders: 0 })
const QUEUED = { isQueued: true }

describe.each([
  ['at once', 100],
  ['from the backlog', 0],
])('a message that is sent %s', (_, capacity) => {
  test('has the lower QoS, its flags, its subscription ids and the rest of its expiry interval', () => {
    const { offer, drain, state, deliveries, totals, time, waiting } = open()
    state.capacity = capacity
    offer(1, 2, { retain: true, isRedelivered: true, ttlLeftMs: 500, terms: { qos: 1, subscriptionIds: [7] } })
    offer(2, 0, { isRedelivered: true, isQueued: true })
    offer(3, 2, { retain: true, terms: { retainAsPublished: false } })
    time.advance(100)
    expect(drain()).toEqual(['PUBLISH 1', 'PUBLISH 2', 'ack 2', 'PUBLISH 3'])
    const plain = { isDuplicate: false, retain: false, subscriptionIds: [], ttlLeftMs: NO_TTL }
    expect(deliveries).toEqual([
      { packetId: 1, qos: 1, isDuplicate: true, retain: true, subscriptionIds: [7], ttlLeftMs: capacity ? 500 : 400 },
      { ...plain, packetId: 0, qos: 0 },
      { ...plain, packetId: 2, qos: 2 },
    ])
    expect([totals.counts, waiting.bytes]).toEqual([{ delivered: 2, deliveredNoAck: 1, redelivered: 1 }, 0])
  })

  test('is discarded if the protocol refuses it, but a repeated QoS 2 message still gets its PUBREL', () => {
    const { offer, drain, state, totals, outbound } = open()
    Object.assign(state, { capacity, accepts: false })
    offer(1, 0, QUEUED)
    offer(2, 1, { ...QUEUED, isRedelivered: true })
    offer(3, 2, QUEUED)
    offer(4, 2, { isRedelivered: true })
    expect(drain()).toEqual(['discard 1', 'discard 2', 'discard 3', 'PUBREL 1'])
    expect([totals.counts, outbound.flights.count]).toEqual([{ delivered: 0, deliveredNoAck: 0, redelivered: 0 }, 1])
  })
})

test('a message that expires in the backlog is discarded', () => {
  const { offer, drain, state, time } = open()
  state.capacity = 0
  offer(1, 1, { ...QUEUED, ttlLeftMs: 50 })
  time.advance(60)
  expect(drain()).toEqual(['discard 1'])
})

test('the output is asked for the size of the message', () => {
  const { offer, receiver } = open()
  offer(1, 0)
  expect(receiver.output.hasCapacity.mock.calls).toEqual([[sizeEstimateOf(10), false]])
})

test('the Receive Maximum holds back QoS 1, and QoS 0 only behind a message that waits', () => {
  const { offer, drain, take, outbound, receiver } = open({ receiveMaximum: 1 })
  for (const [i, qos] of [1, 0, 1, 0].entries()) offer(i + 1, qos)
  expect(take()).toEqual(['PUBLISH 1', 'PUBLISH 2'])
  outbound.flights.acknowledged(1, false)
  expect(drain()).toEqual(['PUBLISH 3', 'PUBLISH 4'])
  expect(receiver.capacityReturned).toHaveBeenCalledTimes(1)
})

test('a queue may deliver while the unacknowledged and waiting messages are fewer than the Receive Maximum', () => {
  const { offer, drain, state, outbound } = open({ receiveMaximum: 5 })
  state.capacity = 0
  expect(outbound.hasCapacity()).toBe(false)
  for (const number of [1, 2, 3, 4]) offer(number, 1)
  drain(1)
  state.capacity = 1
  expect([outbound.hasCapacity(), outbound.peek(1)]).toMatchObject([true, { count: 3, first: [{ position: 2 }] }])
  offer(5, 1)
  expect(outbound.hasCapacity()).toBe(false)
})

test.each(['sent', 'withdrawn'])('a queue may not deliver while 256 KiB wait, until some are %s', (how) => {
  const { offer, drain, state, outbound } = open()
  const fill = () => {
    state.capacity = 0
    offer(1, 1, { bytes: 262_144 - OVERHEAD_BYTES })
    state.capacity = 1
    return outbound.hasCapacity()
  }
  expect(fill()).toBe(false)
  if (how === 'sent') drain()
  else outbound.withdraw(() => true)
  state.capacity = 0
  offer(2, 1, { bytes: 262_143 - OVERHEAD_BYTES })
  state.capacity = 1
  expect(outbound.hasCapacity()).toBe(true)
})

test('withdrawn messages return to their queue, and the others keep their order', () => {
  const { offer, drain, state, outbound, waiting } = open()
  state.capacity = 0
  for (const number of [1, 2, 3, 4]) offer(number, 1, { isQueued: number === 3 })
  drain(1)
  outbound.withdraw((origin) => origin !== undefined)
  expect([drain(), waiting.bytes]).toEqual([['return 3', 'PUBLISH 2', 'PUBLISH 4'], 0])
})

describe('the limit of the backlog', () => {
  const MIB = 1024 ** 2
  const limit = { kind: 'backlogLimit', max: 1_000 }
  const [small, counted] = [{ backlogBytesMax: 1_000 }, { qos0BacklogMax: 5 }]
  test.each([
    ['admits a message below it', small, 999, undefined, 1, [2, 0, []]],
    ['ends the connection at QoS 1', small, 1_000, undefined, 1, [1, 0, [limit]]],
    ['drops a QoS 0 message', small, 1_000, undefined, 0, [1, 1, []]],
    ['is 4 MiB for QoS 0', {}, 4 * MIB, undefined, 0, [1, 1, []]],
    ['is not 4 MiB for QoS 1', {}, 4 * MIB, undefined, 1, [2, 0, []]],
    ['is not 4 MiB if QoS 0 messages are counted', counted, 4 * MIB, undefined, 0, [2, 0, []]],
    ['counts no QoS 1 messages', { qos0BacklogMax: 1 }, 300, undefined, 1, [2, 0, []]],
    ['is 64 KiB while the node is full', {}, 65_536, NODE_FULL, 1, [1, 0, [NODE_FULL]]],
    ['spares a small backlog while the node is full', {}, 65_535, NODE_FULL, 1, [2, 0, []]],
    ['of the client is the reason for a small backlog', small, 1_000, NODE_FULL, 1, [1, 0, [limit]]],
  ])('%s', (_, limits, bytes, refusal, qos, expected) => {
    const { offer, take, state, outbound, totals } = open(limits)
    Object.assign(state, { capacity: 0, refusal })
    offer(1, 1, { bytes: bytes - OVERHEAD_BYTES })
    offer(2, qos)
    expect([outbound.peek(0).count, totals.dropped, take()]).toEqual(expected)
  })

  test('does not apply to messages from a queue', () => {
    const { offer, drain, state } = open({ backlogBytesMax: 1 })
    state.capacity = 0
    for (const number of [1, 2]) offer(number, 1, QUEUED)
    expect(drain()).toEqual(['PUBLISH 1', 'PUBLISH 2'])
  })

  test('in QoS 0 messages applies only while the output is congested', () => {
    const { offer, drain, state, totals } = open({ qos0BacklogMax: 3 })
    state.capacity = 0
    for (const number of [1, 2, 3]) offer(number, 0)
    drain(1)
    for (const number of [4, 5]) offer(number, 0)
    state.capacity = 1
    offer(6, 0)
    expect([drain(), totals.dropped]).toEqual([['PUBLISH 2', 'PUBLISH 3', 'PUBLISH 4', 'PUBLISH 6'], 1])
  })
})

test('retained messages go first, and the backlog waits until their replay has ended', () => {
  const { offer, drain, take, state, outbound } = open()
  const sent = vi.fn()
  state.capacity = 1
  outbound.sendRetained([retained(1), retained(2)], sent)
  expect([take(), sent.mock.calls.length, drain()]).toEqual([['PUBLISH 1'], 0, ['PUBLISH 2']])
  offer(3, 0)
  expect([drain(), sent.mock.calls.length]).toEqual([[], 1])
  outbound.endRetained()
  expect(take()).toEqual(['PUBLISH 3'])
})

describe('a paged-out message', () => {
  function paged() {
    const opened = open()
    opened.state.capacity = 0
    opened.offer(1, 0)
    opened.log.pagedOut.add(1)
    return opened
  }

  test.each([true, false])('is read once, and then sent if the connection is open (%s)', (isOpen) => {
    const { drain, take, log, receiver } = paged()
    expect([drain(), drain(), log.fetches.length]).toEqual([[], [], 1])
    log.pagedOut.clear()
    receiver.isOpen = isOpen
    log.fetches[0]()
    expect([take(), receiver.capacityReturned.mock.calls.length]).toEqual(isOpen ? [['PUBLISH 1'], 3] : [[], 2])
    expect(drain()).toEqual([])
  })

  test('ends the connection if it is damaged', () => {
    const { drain, log } = paged()
    log.damage.add(1)
    expect([drain(), log.fetches]).toEqual([[{ kind: 'damagedMessage' }], []])
  })
})

describe('in a persistent session', () => {
  test('a QoS 2 message is sent only after its id is recorded, and no message overtakes it (FLIGHT-2)', () => {
    const { offer, drain, take, writes, outbound, state } = open({ isPersistent: true })
    offer(1, 1, QUEUED)
    offer(2, 2, QUEUED)
    offer(3, 1, QUEUED)
    expect([drain(), outbound.hasCapacity()]).toEqual([['PUBLISH 1', 'write sent 32769 2'], false])
    state.capacity = 0
    writes[0]([])
    expect([take(), drain(), outbound.hasCapacity()]).toEqual([[], ['PUBLISH 2', 'PUBLISH 3'], true])
  })

  test('a QoS 2 message that the queue has lost is not sent, and a repeated one gets its PUBREL', () => {
    const { offer, drain, take, writes, state, waiting } = open({ isPersistent: true })
    state.capacity = 0
    offer(1, 2, QUEUED)
    offer(2, 2, { ...QUEUED, isRedelivered: true })
    offer(3, 1, QUEUED)
    offer(4, 2, QUEUED)
    expect(drain()).toEqual(['write sent 32769 1', 'write sent 32770 2', 'write sent 32771 4'])
    writes[0]([1, 2, 3])
    expect(take()).toEqual(['write completed 32769', 'ack 1', 'write received 2', 'PUBLISH 3', 'PUBLISH 4'])
    expect(waiting.bytes).toBe(0)
  })

  test('at most 256 QoS 2 messages are unacknowledged, however large the window is', () => {
    const { offer, drain, state } = open({ isPersistent: true })
    state.capacity = 0
    for (let number = 1; number <= 300; number += 1) offer(number, 2, QUEUED)
    expect(drain()).toHaveLength(256)
  })

  test('a close returns the queued messages, and releases the memory of all waiting messages', () => {
    const { offer, take, outbound, waiting } = open({ isPersistent: true })
    offer(1, 2, QUEUED)
    offer(2, 1, QUEUED)
    outbound.sendRetained([retained(3)], () => {})
    outbound.close()
    expect([take(), waiting.bytes]).toEqual([['write sent 32769 1', 'return 1', 'return 2'], 0])
  })
})

test('a waiting message counts against the quotas until it is sent, unless a queue holds it', () => {
  const { receiver, offer, drain } = open()
  drain(0)

  offer(1, 1, { bytes: 10 })
  offer(2, 1, { bytes: 20, ...QUEUED })
  drain()

  expect(receiver.countBacklog.mock.calls.flat()).toEqual([10, -10])
})

test("while its user's quota is used up, a client is closed once its backlog has 64 KiB", () => {
  const { totals, offer, take, drain } = open({ exhaustedUserLimit: 500 })
  drain(0)

  offer(1, 1, { bytes: 65_536 - OVERHEAD_BYTES })
  expect(take()).toEqual([])

  offer(2, 1)
  expect(take()).toEqual([{ kind: 'backlogLimit', max: 500 }])
  expect(totals.slowClientsClosed).toBe(1)
})

test('the smaller window for QoS 2 in a persistent session does not limit QoS 1', () => {
  const { offer, take } = open({ isPersistent: true })

  for (let number = 1; number <= 300; number += 1) offer(number, 1)

  expect(take()).toHaveLength(300)
})

test('messages that are paged out while their ids are recorded are read back one after the other', () => {
  const { log, writes, offer, take, drain } = open({ isPersistent: true })
  drain(0)
  for (const number of [1, 2]) offer(number, 2, QUEUED)
  drain()

  log.pagedOut.add(1).add(2)
  writes.shift()([])
  expect(take()).toEqual([])

  for (const number of [1, 2]) {
    log.pagedOut.delete(number)
    log.fetches.shift()()
    expect(take()).toEqual([`PUBLISH ${number}`])
  }
})

test('a waiting QoS 1 message does not release unknown packet ids (FLIGHT-3)', () => {
  const { outbound, offer, drain } = open({ isPersistent: true })
  outbound.resume({ outgoing: [], hasUnknownIds: true }, [{ qos: 1 }])
  drain(0)

  offer(1, 1)

  expect(drain()).toEqual(['PUBLISH 1'])
})

test('a connection that closes with an unanswered PUBREL leaves no timer', () => {
  const timers = new ManualTime()
  const { outbound } = open({ isPersistent: true, broker: { timers } })
  outbound.resume({ outgoing: [[7, 0]] }, [])

  outbound.close()

  expect(timers.pendingTimers).toBe(0)
})
