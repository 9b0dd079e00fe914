import { readU32, readU64 } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { MessageRef, RefusalRecorder } from '@warren/kernel'
import { MQTT_NODE_PREFIX } from '@warren/model'
import { FlowGate, NodeMemory } from '@warren/resources'
import { BufferPool } from '@warren/storage'
import { describe, expect, test, vi } from 'vitest'
import { scriptedPublisher, scriptedQueue } from '../../../../test-support/scripted-leader.ts'
import {
  contentOf,
  headAndContent,
  messageOf,
  RecordedLane,
  trackerOf,
  type WireRecord,
} from '../../../../test-support/wire-records.ts'
import { LEADERLESS_MS_MAX } from '../../mirror/sync-set-changes.ts'
import {
  PRODUCE_CONFIRMED,
  PRODUCE_HAD,
  PRODUCE_HEADER_BYTES,
  PRODUCE_REDELIVERED,
} from '../../records/wire/resend-codec.ts'
import { ResendBuffers } from './resend-buffers.ts'

const MIB = 1024 * 1024
const CLEAN_SESSIONS = { name: `${MQTT_NODE_PREFIX}b`, mirrors: [] }

function fieldsOf({ body }: WireRecord) {
  const flags = body[28]
  const origin = (flags & PRODUCE_HAD) === 0 ? undefined : readU64(body, PRODUCE_HEADER_BYTES)
  const message = new MessageRef()
  message.read(body, PRODUCE_HEADER_BYTES + (origin === undefined ? 0 : 8), body.length)
  const numbers = { epoch: readU32(body, 8), sequence: readU64(body, 16), firstEpoch: readU32(body, 24) }
  return { ...numbers, flags, origin, content: contentOf(message) }
}

function connection(peer: string) {
  const lane = Object.assign(new RecordedLane(), { peer })
  return { lane, client: { gate: new FlowGate(), sessionCount: 0 }, scheduleFlush: lane.scheduleFlush }
}

/** The buffer on `a` of a queue that `b` leads in epoch 3. The publish with the number N has the content `mN`. */
function open(declared: object = {}) {
  const events: string[] = []
  const time = new ManualTime()
  const peers = { b: connection('b'), c: connection('c') }
  const publisher = scriptedPublisher(events)
  const metadata = {
    current: { member() {} },
    servesAlone: false,
    isExited: false,
    hasExited: () => metadata.isExited,
  }
  const log = { warn: vi.fn() }
  const turn = { sliceMessages: 65_536 }
  let local: ReturnType<typeof scriptedQueue> | undefined
  let record = {
    uid: 7,
    vhost: '/',
    name: 'q',
    leader: 'b',
    epoch: 3,
    state: 'running',
    settings: {},
    mirrors: ['c'],
    syncSet: ['b'],
    ...declared,
  }
  const all = new ResendBuffers({
    refusals: new RefusalRecorder(),
    nodeId: 'a',
    incarnation: 1,
    publisher,
    account: new NodeMemory(time).open(),
    buffers: new BufferPool(),
    turn,
    timers: time,
    log,
    metadata,
    localHandle: () => local && { awake: () => local },
    openLane: (node) => (peers[node]?.lane.isOpen ? peers[node] : undefined),
  })
  const buffer = all.of(record)
  const tracker = trackerOf(events)
  function publish(...seqNos: number[]): void {
    for (const seqNo of seqNos) buffer.publish(messageOf(`m${seqNo}`), tracker, seqNo)
  }
  function update(changes: object): void {
    record = { ...record, ...changes }
    buffer.update(record)
  }
  /** Ends or starts the session with `b`. */
  function setLane(isOpen: boolean): void {
    peers.b.lane.isOpen = isOpen
    if (!isOpen) peers.b.client.sessionCount += 1
    buffer.retarget()
  }
  /** This node becomes the leader. Returns its queue. */
  function lead(epoch = 4) {
    local = scriptedQueue(7, epoch)
    local.notes.producers.inherited = [{ epoch: 2, lastIndex: 0 }]
    update({ leader: 'a', epoch })
    return local
  }
  function stepDown(): void {
    local = undefined
    update({ leader: 'b', epoch: record.epoch + 1 })
  }
  /** Whether the buffer counts exactly 0 bytes towards the shared limit. Finding that out fills the buffers. */
  function isEmpty(): boolean {
    all.reserve(all.partOf('/'), 32 * MIB)
    const isAtMostEmpty = !all.isFullFor(all.partOf('/'))
    all.reserve(all.partOf('/'), 1)
    return isAtMostEmpty && all.isFullFor(all.partOf('/'))
  }
  const records = (node = 'b') => peers[node].lane.sent().map(fieldsOf)
  const sent = (node = 'b') => records(node).map(({ content }) => content)
  const note = (event: string) => () => void events.push(event)
  const actions = {
    publish,
    update,
    setLane,
    lead,
    stepDown,
    isEmpty,
    records,
    sent,
    note,
    take: () => events.splice(0),
  }
  return { buffer, all, tracker, time, peer: peers.b, lane: peers.b.lane, publisher, metadata, log, turn, ...actions }
}

test('the slots of a burst are freed at the first tick at which the buffer is empty', () => {
  const { buffer, all, publish, take } = open()
  publish(1, 2, 3)
  all.tick()
  expect(all.slabs.grownRings.size).toBe(1)

  buffer.settle(3, 1, 3)
  all.tick()
  expect(all.slabs.grownRings.size).toBe(0)

  publish(4)
  buffer.settle(3, 4, 1)
  expect(take()).toEqual(['ack 1', 'ack 2', 'ack 3', 'ack 4'])
})

describe('with a remote leader', () => {
  test('publishes are numbered, and each is answered once (RESEND-1)', () => {
    const { buffer, publish, records, take, isEmpty } = open()
    publish(11)
    buffer.publish(messageOf('unconfirmed'), undefined, 0)
    publish(13, 14)
    expect(records().slice(0, 2)).toEqual([
      { epoch: 3, sequence: 1, firstEpoch: 3, flags: PRODUCE_CONFIRMED, content: 'm11' },
      { epoch: 3, sequence: 2, firstEpoch: 3, flags: 0, content: 'unconfirmed' },
    ])
    expect(buffer.shutGate).toBeUndefined()
    buffer.settle(3, 3, 1, { cause: 'leaderUnreachable' })
    buffer.settle(3, 0, 2 ** 32)
    expect([take(), isEmpty()]).toEqual([['nack 13', 'ack 11', 'ack 14'], true])
  })

  test.each([
    [
      'a new session',
      ({ peer, buffer }) => Object.assign(peer.client, { sessionCount: 1 }) && buffer.retarget(),
      'b',
      3,
    ],
    ['a new epoch', ({ update }) => update({ epoch: 4 }), 'b', 4],
    ['a new leader', ({ update }) => update({ leader: 'c' }), 'c', 3],
  ])('%s gets the unanswered publishes again, in order (RESEND-2)', (_, change, node, epoch) => {
    const opened = open()
    opened.publish(1, 2, 3)
    opened.buffer.settle(3, 2, 1)
    opened.sent()
    change(opened)
    const resent = { epoch, firstEpoch: 3, flags: PRODUCE_CONFIRMED }
    expect(opened.records(node)).toEqual([1, 3].map((sequence) => ({ ...resent, sequence, content: `m${sequence}` })))
  })

  test('the removal of the mirrors resends nothing, and later publishes still use the buffer (RESEND-4)', () => {
    const { publish, update, sent } = open()
    publish(1)
    update({ mirrors: [] })
    publish(2)
    expect(sent()).toEqual(['m1', 'm2'])
  })

  test("an earlier leader's answer is ignored (RESEND-3)", () => {
    const { buffer, publish, update, take } = open()
    publish(1)
    update({ epoch: 4 })
    buffer.settle(3, 1, 1)
    expect(take()).toEqual([])
  })

  test('publishers and later actions wait while the lane is congested', () => {
    const { buffer, all, lane, publish, sent, note, take } = open()
    buffer.afterPublishes(note('at once'))
    lane.isCongested = true
    publish(1)
    buffer.afterPublishes(note('after m1'))
    publish(2)
    buffer.afterPublishes(note('after m2'))
    expect([sent(), take(), buffer.shutGate]).toEqual([[], ['at once'], buffer.gate])
    lane.isCongested = false
    vi.spyOn(lane.writer, 'begin').mockImplementationOnce((...fields) => {
      lane.isCongested = true
      lane.writer.begin(...fields)
    })
    all.writable()
    expect([sent(), take(), buffer.gate.isShut]).toEqual([['m1'], ['after m1'], true])
    lane.isCongested = false
    all.writable()
    expect([sent(), take(), buffer.shutGate]).toEqual([['m2'], ['after m2'], undefined])
  })

  test('publishers wait while the leader has stopped them', () => {
    const { buffer, peer } = open()
    peer.client.gate.shut()
    expect(buffer.shutGate).toBe(peer.client.gate)
  })

  test.each([
    ['has closed', ({ lane }) => Object.assign(lane, { isOpen: false })],
    ['has been replaced', ({ peer }) => Object.assign(peer.client, { sessionCount: 1 })],
  ])('no publish overtakes the earlier ones in a session that %s (RESEND-2)', (_, change) => {
    const opened = open()
    change(opened)
    opened.publish(1)
    expect(opened.sent()).toEqual([])
  })

  test('a large publish is sent in fragments', () => {
    const { buffer, lane } = open()
    const message = messageOf(Buffer.alloc(70_000, 'abc'))
    buffer.publish(message, undefined, 0)
    const whole = Buffer.concat(lane.sent().map(({ body }) => body.subarray(8)))
    expect(whole.subarray(1 + PRODUCE_HEADER_BYTES).equals(headAndContent(message))).toBe(true)
  })
})

describe('without a leader', () => {
  test('publishers wait, actions do not, and the publishes are sent when the leader returns', () => {
    const { buffer, time, publish, setLane, sent, note, take } = open()
    setLane(false)
    publish(1)
    buffer.afterPublishes(note('action'))
    expect([take(), buffer.shutGate, time.pendingTimers]).toEqual([['action'], buffer.gate, 1])
    setLane(true)
    expect([sent(), buffer.shutGate, time.pendingTimers]).toEqual([['m1'], undefined, 0])
  })

  test('the actions that waited for a congested lane run', () => {
    const { buffer, lane, publish, note, take } = open()
    lane.isCongested = true
    publish(1)
    buffer.afterPublishes(note('action'))
    lane.isOpen = false
    buffer.retarget()
    expect(take()).toEqual(['action'])
  })

  test('publishes fail after 15 s, and then at once, until there has been a leader again (RESEND-1)', () => {
    const { buffer, time, log, publish, update, setLane, sent, take } = open()
    for (const seqNo of [1, 3]) {
      setLane(false)
      publish(seqNo)
      time.advance(LEADERLESS_MS_MAX - 1)
      update({})
      expect(take()).toEqual([])
      time.advance(1)
      expect(buffer.shutGate).toBeUndefined()
      update({})
      publish(seqNo + 1)
      expect([take(), time.pendingTimers]).toEqual([[`nack ${seqNo}`, `nack ${seqNo + 1}`], 0])
      setLane(true)
      expect(sent()).toEqual([])
    }
    expect(log.warn).toHaveBeenCalledWith('queue has no leader: rejecting pending publishes', { uid: 7, leader: 'b' })
  })

  test.each([
    ['is down', { state: 'down' }, true],
    ['is down, while the lane is closed', { state: 'down' }, false],
    ['has no mirrors, while the lane is closed', { mirrors: [] }, false],
  ])('publishes fail at once if the queue %s', (_, changes, isOpen) => {
    const { time, publish, update, setLane, take } = open()
    publish(1)
    setLane(isOpen)
    update(changes)
    publish(2)
    expect([take(), time.pendingTimers]).toEqual([['nack 1', 'nack 2'], 0])
  })

  test('a mirrored queue does not confirm publishes because its node has exited', () => {
    const { time, metadata, publish, setLane, take } = open()
    Object.assign(metadata, { servesAlone: true, isExited: true })
    setLane(false)
    publish(1)
    time.advance(LEADERLESS_MS_MAX)
    expect(take()).toEqual(['nack 1'])
  })
})

describe('when this node becomes the leader (RESEND-4)', () => {
  test('the unanswered publishes are enqueued once, ahead of later ones', () => {
    const { buffer, publisher, publish, update, lead, take } = open()
    publish(1, 2, 3)
    buffer.settle(3, 2, 1)
    lead()
    update({})
    publish(4)
    expect([take(), buffer.shutGate]).toEqual([['ack 2', 'm1*', 'm3*', 'm4'], undefined])
    publisher.report('partDone', 2)
    expect(take()).toEqual(['ack 1'])
    publisher.report()
    expect(take()).toEqual(['ack 3', 'ack 4'])
  })

  test('a publish that an enqueue causes follows that enqueue', () => {
    const { publisher, publish, lead, take } = open()
    lead()
    vi.spyOn(publisher, 'produce').mockImplementationOnce((...fields) => {
      publish(2)
      return publisher.produce(...fields)
    })
    publish(1)
    expect(take()).toEqual(['m1', 'm2'])
  })

  test.each([
    ['another node leads', ({ stepDown }) => stepDown(), []],
    ['the application stops', ({ buffer }) => buffer.close(), ['nack 1']],
  ])('its answers no longer count once %s', (_, change, answers) => {
    const opened = open()
    opened.lead()
    opened.publish(1)
    change(opened)
    opened.publisher.report()
    expect(opened.take()).toEqual(['m1', ...answers])
  })

  test('a queue that it opens again gets the unanswered publishes', () => {
    const { publish, lead, take } = open()
    lead(4)
    publish(1)
    lead(5)
    expect(take()).toEqual(['m1', 'm1*'])
  })
})

describe('the shared limit', () => {
  test('makes publishers wait until the buffers are half empty', () => {
    const { buffer, all, publish, sent } = open()
    all.reserve(all.partOf('/'), 32 * MIB)
    publish(1)
    buffer.settle(3, 1, 1)
    expect([sent(), buffer.gate.isShut]).toEqual([['m1'], true])
    all.release(all.partOf('/'), 16 * MIB)
    expect(buffer.gate.isShut).toBe(false)
  })

  test('that another vhost has used up makes publishers wait only above their own reserve (RESEND-7)', () => {
    const { buffer, all, publish } = open()
    all.reserve(all.partOf('stuck'), 40 * MIB)
    publish(1)
    expect(buffer.shutGate).toBeUndefined()

    all.reserve(all.partOf('/'), MIB) // Another queue of the vhost has this much in transit.
    publish(2)
    buffer.settle(3, 1, 2)
    expect(buffer.gate.isShut).toBe(true)

    all.release(all.partOf('/'), MIB)
    expect(buffer.gate.isShut).toBe(false)
  })

  test.each([
    ['are sent however full the buffers are (RESEND-9)', ({ all }) => all.reserve(all.partOf('/'), 1024 * MIB), true],
    ['fail if the queue is down', ({ update }) => update({ state: 'down' }), false],
  ])('publishes and forwarded messages %s', (_, change, areSent) => {
    const opened = open()
    const { buffer, tracker } = opened
    change(opened)
    opened.publish(1)
    buffer.handOn(2, { flags: PRODUCE_HAD, origin: 52, epoch: 2, tracker, seqNo: 2 })(messageOf('m2'))
    buffer.handOn(2, { flags: PRODUCE_HAD, origin: 53, epoch: 2, tracker, seqNo: 3 })(messageOf('m3'))
    expect(opened.take()).toEqual(areSent ? [] : ['nack 1', 'nack 2', 'nack 3'])
    expect(opened.sent()).toEqual(areSent ? ['m1', 'm2', 'm3'] : [])
  })

  test('counts a shared record until its last buffer has been answered (RESEND-9)', () => {
    const { buffer, all, tracker, sent } = open()
    const other = all.of({ uid: 8, vhost: '/', name: 'r', leader: 'b', epoch: 3, settings: {}, mirrors: ['c'] })
    const [body, shared] = ['x'.repeat(50_000), { slab: undefined }]

    for (const each of [buffer, other]) each.publish(messageOf(body), tracker, 1, shared)
    expect(sent()).toEqual([body, body])
    expect(Math.round(buffer.vhostBytes / body.length)).toBe(1)

    buffer.settle(3, 1, 1, false)
    expect(Math.round(buffer.vhostBytes / body.length)).toBe(1)

    other.settle(3, 1, 1, false)
    expect(buffer.vhostBytes).toBe(0)
  })

  test('a shared record that was answered before the next buffer gets it is written again (RESEND-9)', () => {
    const { buffer, tracker, sent } = open()
    const [body, shared] = ['x'.repeat(50_000), { slab: undefined }]
    buffer.publish(messageOf(body), tracker, 1, shared)
    buffer.settle(3, 1, 1, true)

    buffer.publish(messageOf(body), tracker, 2, shared)
    expect(sent()).toEqual([body, body])

    buffer.settle(3, 2, 1, false)
    expect(buffer.vhostBytes).toBe(0)
  })

  test('a writable lane serves the vhost that holds least first (RESEND-7)', () => {
    const { all, lane, tracker, publish, sent } = open()
    const small = all.of({ uid: 8, vhost: 'small', name: 'r', leader: 'b', epoch: 3, settings: {}, mirrors: ['c'] })
    lane.isCongested = true
    publish(1, 2)
    small.publish(messageOf('s'), tracker, 3)

    lane.isCongested = false
    all.writable()

    expect(sent()).toEqual(['s', 'm1', 'm2'])
  })
})

describe('forwarded messages', () => {
  test.each([true, false])('name their former index and epoch (confirms: %s)', (isConfirmed) => {
    const { buffer, tracker, records, take, isEmpty } = open()
    const wanted = isConfirmed ? tracker : undefined
    const flags = PRODUCE_HAD | PRODUCE_REDELIVERED | (isConfirmed ? PRODUCE_CONFIRMED : 0)
    buffer.handOn(2, { flags: PRODUCE_HAD | PRODUCE_REDELIVERED, origin: 51, epoch: 2, tracker: wanted, seqNo: 1 })(
      messageOf('m1'),
    )
    expect(records()).toEqual([{ epoch: 3, sequence: 1, firstEpoch: 2, flags, origin: 51, content: 'm1' }])
    buffer.handOn(500, { flags: PRODUCE_HAD | PRODUCE_REDELIVERED, origin: 52, epoch: 2, tracker: wanted, seqNo: 2 })(
      messageOf('m2'),
    )
    expect(records()).toEqual([{ epoch: 3, sequence: 2, firstEpoch: 2, flags, origin: 52, content: 'm2' }])
    buffer.settle(3, 1, 2)
    expect([take(), isEmpty()]).toEqual([isConfirmed ? ['ack 1', 'ack 2'] : [], true])
  })

  test.each([
    ['is down', { state: 'down' }],
    ['has no mirrors, and no lane to its new leader', { mirrors: [] }],
  ])('wait without a confirm, and are nacked with one, if their durable queue %s (RESEND-8)', (_, outage) => {
    const { buffer, all, tracker, time, update, setLane, sent, take, isEmpty } = open({ durable: true, ...outage })
    const record = vi.spyOn(all.refusals, 'record')
    const forward = (origin, tracker) => buffer.handOn(2, { flags: PRODUCE_HAD, origin, epoch: 2, tracker, seqNo: 2 })
    setLane(false)

    const supplyPagedOut = forward(1, undefined)
    forward(2, tracker)(messageOf('m2'))
    forward(3, undefined)(messageOf('m3'))
    update({})
    supplyPagedOut(messageOf('m1'))
    time.advance(10 * LEADERLESS_MS_MAX)
    expect(take()).toEqual(['nack 2'])
    expect(record).not.toHaveBeenCalled()

    update({ state: 'running' })
    setLane(true)
    expect(sent()).toEqual(['m1', 'm3'])
    buffer.settle(3, 1, 3)
    expect(isEmpty()).toBe(true)
  })

  test('do not return to the queue that forwards them', () => {
    const { buffer, tracker, lead, stepDown, sent, take } = open()
    lead()
    buffer.handOn(2, { flags: PRODUCE_HAD, origin: 51, epoch: 4, tracker, seqNo: 1 })(messageOf('m1'))
    stepDown()
    expect([take(), sent()]).toEqual([[], ['m1']])
  })

  test.each([
    ['read', messageOf('m1'), [], ['m1', 'm2', 'm3']],
    ['found unreadable', undefined, ['nack 1'], ['m2', 'm3']],
  ])(
    'that are paged out hold back the later publishes until they are %s (FORWARD-4)',
    (_, message, answers, contents) => {
      for (const isLocal of [false, true]) {
        const { buffer, tracker, publish, lead, sent, take } = open()
        const [first, second] = [1, 2].map((seqNo) =>
          buffer.handOn(2, { flags: PRODUCE_HAD, origin: 50 + seqNo, epoch: 3, tracker, seqNo }),
        )
        if (isLocal) lead()
        publish(3)
        second(messageOf('m2'))
        expect([take(), sent()]).toEqual([[], []])
        first(message)
        expect([...take(), ...sent()]).toEqual([...answers, ...contents])
      }
    },
  )
})

describe.each([
  ['a deletion', {}, (buffer) => buffer.deleted(false), 'ack 1'],
  ['the loss of the queue', {}, (buffer) => buffer.deleted(true), 'nack 1'],
  ['the loss of clean MQTT sessions (RESEND-5)', CLEAN_SESSIONS, (buffer) => buffer.deleted(true), 'ack 1'],
  ['a stop', {}, (buffer) => buffer.close(), 'nack 1'],
])('%s', (_, declared, end, answer) => {
  test.each([true, false])(
    'answers the publishes, fails later ones, and frees publishers (lane open: %s)',
    (isOpen) => {
      const { buffer, all, time, publish, setLane, take } = open(declared)
      setLane(isOpen)
      all.reserve(all.partOf('/'), 32 * MIB)
      publish(1)
      end(buffer)
      publish(2)
      expect([take(), buffer.shutGate, time.pendingTimers]).toEqual([[answer, 'nack 2'], undefined, 0])
    },
  )
})

describe("the queue of a node's clean MQTT sessions (RESEND-5)", () => {
  test('keeps its publishes while the lane is closed, and blocks publishers only once the buffers are filling', () => {
    const { buffer, all, publish, setLane, sent } = open(CLEAN_SESSIONS)
    setLane(false)
    publish(1)
    expect(buffer.gate.isShut).toBe(false)
    all.reserve(all.partOf('/'), 8 * MIB)
    publish(2)
    expect(buffer.gate.isShut).toBe(true)
    setLane(true)
    expect(sent()).toEqual(['m1', 'm2'])
  })

  test('blocks publishers while its lane is congested', () => {
    const { buffer, lane, publish } = open(CLEAN_SESSIONS)
    lane.isCongested = true
    publish(1)
    expect(buffer.gate.isShut).toBe(true)
  })

  test('without a metadata quorum confirms its publishes once the node has exited, until it returns', () => {
    const { buffer, time, metadata, publish, update, setLane, sent, take } = open(CLEAN_SESSIONS)
    metadata.servesAlone = true
    for (const seqNo of [1, 4]) {
      metadata.isExited = false
      setLane(false)
      update({})
      publish(seqNo)
      time.advance(200)
      expect(take()).toEqual([])
      metadata.isExited = true
      time.advance(100)
      publish(seqNo + 1)
      expect(take()).toEqual([`ack ${seqNo}`, `ack ${seqNo + 1}`])
      setLane(true)
      publish(seqNo + 2)
      expect([take(), sent(), time.pendingTimers]).toEqual([[], [`m${seqNo + 2}`], 0])
      buffer.settle(3, 1, 9)
      take()
    }
  })

  test.each([
    [true, 'ack', 'node unreachable without a metadata quorum: its clean MQTT sessions miss messages'],
    [false, 'nack', 'queue has no leader: rejecting pending publishes'],
  ])('answers after 15 s (serving without a metadata quorum: %s) with %s', (servesAlone, answer, warning) => {
    const { buffer, time, metadata, log, publish, setLane, take } = open(CLEAN_SESSIONS)
    metadata.servesAlone = servesAlone
    setLane(false)
    publish(1)
    time.advance(LEADERLESS_MS_MAX)
    publish(2)
    expect([take(), buffer.takesPublishes, time.pendingTimers]).toEqual([
      [`${answer} 1`, `${answer} 2`],
      servesAlone,
      0,
    ])
    expect(log.warn.mock.calls).toEqual([[warning, { uid: 7, leader: 'b' }]])
  })

  test('confirms its publishes if it is down and its node has exited', () => {
    const { metadata, publish, update, take } = open(CLEAN_SESSIONS)
    publish(1)
    Object.assign(metadata, { servesAlone: true, isExited: true })
    update({ state: 'down' })
    expect(take()).toEqual(['ack 1'])
  })
})

describe('an idle buffer among many (RESEND-6)', () => {
  /** The new buffer of another queue suspends the idle ones. */
  function suspendIdle({ all, turn }: ReturnType<typeof open>): void {
    turn.sliceMessages = 1
    all.of({ uid: 8, name: 'other', leader: 'c', epoch: 1, state: 'running', settings: {}, mirrors: ['b'] })
  }

  function suspended() {
    const opened = open()
    opened.publish(1)
    opened.buffer.settle(3, 1, 1)
    opened.sent()
    opened.take()
    suspendIdle(opened)
    return opened
  }

  function breakLane({ all, peer }: ReturnType<typeof open>): void {
    peer.lane.isOpen = false
    peer.client.sessionCount += 1
    all.laneChanged('b')
  }

  function reopenLane({ all, peer }: ReturnType<typeof open>): void {
    peer.lane.isOpen = true
    all.laneChanged('b')
  }

  test('does not wait for a leader while its lane is broken', () => {
    const opened = suspended()
    breakLane(opened)
    opened.time.advance(LEADERLESS_MS_MAX)
    expect(opened.log.warn).not.toHaveBeenCalled()
  })

  test('sends its next publish to the new leader, with the next sequence', () => {
    const { update, publish, records } = suspended()
    update({ leader: 'c', epoch: 4 })
    publish(2)
    expect(records('c')).toMatchObject([{ epoch: 4, sequence: 2, content: 'm2' }])
  })

  test('sends a publish that it got during an outage once the lane opens', () => {
    const opened = suspended()
    breakLane(opened)
    opened.publish(2)
    reopenLane(opened)
    expect(opened.sent()).toEqual(['m2'])
  })

  test('forwards the unsafe messages of a former leader', () => {
    const { buffer, update, tracker, sent } = suspended()
    update({ leader: 'c', epoch: 4 })
    buffer.handOn(2, { flags: PRODUCE_HAD, origin: 5, epoch: 3, tracker, seqNo: 2 })(messageOf('unsafe'))
    expect(sent('c')).toEqual(['unsafe'])
  })

  test('takes no publishes once its queue is down', () => {
    const { buffer, update } = suspended()
    update({ state: 'down' })
    expect(buffer.takesPublishes).toBe(false)
  })

  test('takes no publishes for an unreplicated queue while its lane is broken, so that they wait elsewhere', () => {
    const opened = open({ mirrors: [] })
    suspendIdle(opened)
    expect(opened.buffer.takesPublishes).toBe(true)

    breakLane(opened)
    expect(opened.buffer.takesPublishes).toBe(false)

    reopenLane(opened)
    expect(opened.buffer.takesPublishes).toBe(true)
  })

  test('rejects a publish after its queue was deleted', () => {
    const { all, publish, take } = suspended()
    all.forget(7, false)
    publish(2)
    expect(take()).toEqual(['nack 2'])
  })

  test('is not suspended while a publish is unanswered', () => {
    const opened = open()
    opened.publish(1)
    opened.sent()
    suspendIdle(opened)
    breakLane(opened)
    reopenLane(opened)
    expect(opened.sent()).toEqual(['m1'])
  })
})
