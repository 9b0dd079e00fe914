import { LANE_PREFIX_BYTES } from '@warren/cluster'
import { ManualTime } from '@warren/fakes'
import { Scheduler, SeededRandom, SILENT_LOG } from '@warren/kernel'
import { BufferPool } from '@warren/storage'
import { describe, expect, test, vi } from 'vitest'
import {
  batchOf,
  countingPool,
  record,
  recordsOf,
  u32,
  u64,
  type WireRecord,
} from '../../../../test-support/wire-records.ts'
import { KIND_MIRROR_MESSAGE } from './mirror-codec.ts'
import { FRAGMENTED_BYTES_MAX, KIND_DELIVER, KIND_FRAGMENT, KIND_HISTORY, KIND_PUBLISH } from './peer-codec.ts'
import { PeerLane } from './peer-lane.ts'
import { KIND_PRODUCE } from './resend-codec.ts'

/** One end of a lane. Its only batches are greetings, each of which has one record. */
function end(seed: number) {
  const sent: Buffer[] = []
  const time = new ManualTime()
  const listener = { opened() {}, closed() {}, writable() {}, record: vi.fn(() => true) }
  const lane = new PeerLane({
    buffers: new BufferPool(),
    peer: 'peer',
    lanes: { send: (_, batch) => sent.push(Buffer.from(batch.subarray(LANE_PREFIX_BYTES))) > 0 },
    lineage: () => 0,
    random: new SeededRandom(seed),
    timers: new ManualTime(),
    scheduler: new Scheduler(time),
    log: SILENT_LOG,
    listener,
  })
  lane.up()
  return { lane, sent, time, listener, record: listener.record }
}

test("a session opens only when the peer has named this node's session (PEERLANE-1)", () => {
  const [a, b] = [end(1), end(2)]
  b.lane.batch(a.sent[0])
  expect(b.lane.isOpen).toBe(false)
  a.lane.batch(b.sent[1])
  expect(a.lane.isOpen).toBe(true)
})

test('a batch for an earlier session of this node is ignored (PEERLANE-2)', () => {
  const [a, b] = [end(1), end(2)]
  b.lane.batch(a.sent[0])
  a.lane.reset('a test')
  a.lane.batch(b.sent[1])
  expect([a.lane.isOpen, a.record.mock.calls]).toEqual([false, []])
})

test.each(['record', 'closed'])('the slices of a record end before the next call of %s (PEERLANE-6)', (next) => {
  const [a, b] = [end(1), end(2)]
  const events: string[] = []
  b.lane.batch(a.sent[0])
  a.listener.closed = () => events.push('closed')
  a.record.mockImplementation(() => events.push('record') > 0)
  a.record.mockImplementationOnce(() => {
    a.lane.continueRecord(() => events.push('slice') < 3)
    return true
  })
  a.lane.batch(b.sent[1])
  a.lane.batch(b.sent[1])
  expect(events).toEqual([])

  if (next === 'closed') a.lane.down()
  while (a.time.step());
  expect(events).toEqual(['slice', 'slice', 'slice', next])
})

test('a parked record does not reach the listener after its session has closed (PEERLANE-4)', () => {
  const [a, b] = [end(1), end(2)]
  b.lane.batch(a.sent[0])
  a.record.mockReturnValue(false)
  a.lane.batch(b.sent[1])
  expect(a.lane.hasParked).toBe(true)
  a.lane.down()
  a.lane.resume()
  expect(a.record).toHaveBeenCalledOnce()
})

const KIND = 99
const MIB = 1024 * 1024
const PEER = 77
const HISTORY = record(KIND_HISTORY, u64(5))
const text = (body: string) => record(KIND, Buffer.from(body))
const fragment = (total: number, offset: number, part: string) =>
  record(KIND_FRAGMENT, u32(total), u32(offset), Buffer.from(part, 'latin1'))

/** A lane in lineage 5 whose sessions are numbered from 1. The test plays the peer. */
function scripted() {
  const events: string[] = []
  const time = new ManualTime()
  const buffers = countingPool()
  const log = { warn: vi.fn(), error: vi.fn() }
  /** `window`: the number of batches that the transport takes until it is full. `refused`: the texts to park. */
  const control = { window: Number.POSITIVE_INFINITY, refused: [] as string[], onEvent: (_event: string) => {} }
  const add = (event: string): void => {
    events.push(event)
    control.onEvent(event)
  }
  const shown = (body: Buffer) => (body.length > 20 ? 'large' : body.toString())
  let sessions = 0
  const lane = new PeerLane({
    buffers,
    peer: 'peer',
    lanes: {
      send(_, batch) {
        const sent = recordsOf(batch).map(({ kind, body }) => (kind === KIND_HISTORY ? 'greeting' : shown(body)))
        const [from, to] = [1, 5].map((at) => batch.readUInt32BE(LANE_PREFIX_BYTES + at))
        add(`send ${from}>${to} ${sent.join()}`)
        control.window -= 1
        return control.window > 0
      },
    },
    lineage: () => 5,
    random: { below: () => sessions++ },
    timers: time,
    scheduler: new Scheduler(time),
    log,
    listener: {
      opened: () => add('opened'),
      closed: () => add('closed'),
      writable: () => add('writable'),
      record(kind, buffer, start, end, isOwned) {
        const body = shown(buffer.subarray(start, end))
        if (control.refused.includes(body)) return false
        if (kind !== KIND_HISTORY) add(isOwned ? `${body} (owned)` : body)
        return true
      },
    },
  })
  function write(body: string | Buffer): void {
    lane.writer.begin(KIND, body.length)
    Buffer.from(body).copy(lane.writer.buffer, lane.writer.offset)
    lane.writer.end()
  }
  function send(body: string | Buffer): void {
    write(body)
    lane.flush()
  }
  function receive(...records: WireRecord[]): void {
    const batch = batchOf(PEER, sessions, ...records)
    lane.batch(batch)
    batch.fill(0)
  }
  lane.up()
  return { lane, time, buffers, log, control, write, send, receive, take: () => events.splice(0) }
}

function opened() {
  const end = scripted()
  end.receive(HISTORY)
  end.take()
  return end
}

const RESET = ['closed', 'send 2>77 greeting']
const CLOSES = [
  ['resets the lane', (lane: PeerLane) => lane.reset('a test'), RESET],
  ['takes the lane down', (lane: PeerLane) => lane.down(), ['closed']],
] as const

describe('sessions', () => {
  test('a lane greets each new session of the peer once, and opens once', () => {
    const { lane, receive, send, take } = scripted()
    lane.batch(batchOf(PEER, 0, HISTORY))
    expect(take()).toEqual(['send 1>0 greeting', 'send 1>77 greeting'])
    receive(HISTORY)
    receive(text('a'), text(''))
    send('b')
    expect(take()).toEqual(['opened', 'a', '', 'send 1>77 b'])
  })

  test.each([
    ['another lineage', [record(KIND_HISTORY, u64(6))], false],
    ['no record', [], false],
    ['a record of another kind', [text('12345678')], false],
  ])('a greeting with %s decides whether the session opens (PEERLANE-5)', (_, records, isOpen) => {
    const { lane, receive } = scripted()
    receive(...records)
    expect(lane.isOpen).toBe(isOpen)
  })

  test('a restart of the peer closes the session and drops its unsent records (PEERLANE-3)', () => {
    const { lane, control, write, take } = opened()
    control.onEvent = (event) => event === 'closed' && lane.flush()
    write('old')
    lane.batch(batchOf(88, 1, HISTORY, text('new')))
    expect(take()).toEqual(['closed', 'send 1>88 greeting', 'opened', 'new'])
  })

  test('a new transport connection closes the session and forgets the session of the peer', () => {
    const { lane, take } = opened()
    lane.up()
    expect(take()).toEqual(['closed', 'send 2>0 greeting'])
  })

  test('a lane that leaves notifies the peer', () => {
    const { lane, take } = opened()
    lane.leave()
    expect(take()).toEqual(['send 0>77 greeting', 'closed'])
  })

  test('a peer that leaves closes the session, and is not greeted', () => {
    const { lane, take } = opened()
    lane.batch(batchOf(0, 1, HISTORY))
    expect([take(), lane.isOpen]).toEqual([['closed'], false])
  })

  test('a lane that is down sends, receives and logs nothing', () => {
    const { lane, log, send, receive, take } = opened()
    lane.down()
    send('a')
    send(Buffer.alloc(MIB))
    receive(HISTORY, text('b'))
    lane.reset('a test')
    lane.leave()
    expect([take(), lane.isOpen, lane.waitingBytes, log.warn.mock.calls]).toEqual([['closed'], false, 0, []])
  })

  test.each([
    ['of another version', batchOf(PEER, 1, text('a')).fill(9, 0, 1)],
    ['without a whole header', batchOf(PEER, 1).subarray(0, 8)],
  ])('batches %s are ignored, and logged once', (_, batch) => {
    const { lane, log, take } = opened()
    lane.batch(batch)
    lane.batch(batch)
    expect([take(), lane.isOpen, log.error.mock.calls.length]).toEqual([[], true, 1])
  })

  test.each([1, 3, 4, 7])('a record that lacks its last %i bytes resets the session', (missing) => {
    const { lane, take } = opened()
    lane.batch(batchOf(PEER, 1, text('a'), text('bcd')).subarray(0, -missing))
    expect(take()).toEqual(['a', ...RESET])
  })

  test.each(CLOSES)('the rest of a batch is dropped if a record %s (PEERLANE-4)', (_, close, events) => {
    const { lane, control, receive, take } = opened()
    control.onEvent = (event) => event === 'a' && close(lane)
    receive(text('a'), text('b'))
    expect(take()).toEqual(['a', ...events])
  })
})

describe('congestion', () => {
  test('batches wait in order, and the listener is notified when all have been sent', () => {
    const { lane, control, send, take } = opened()
    const batchBytes = LANE_PREFIX_BYTES + batchOf(1, PEER, text('a')).length
    lane.writable()
    control.window = 1
    for (const body of 'abcd') send(body)
    expect([take(), lane.isCongested, lane.waitingBytes]).toEqual([['send 1>77 a'], true, 3 * batchBytes])
    control.window = 2
    lane.writable()
    expect([take(), lane.isCongested, lane.waitingBytes]).toEqual([['send 1>77 b', 'send 1>77 c'], true, batchBytes])
    control.window = 2
    lane.writable()
    expect([take(), lane.isCongested, lane.waitingBytes]).toEqual([['send 1>77 d', 'writable'], false, 0])
  })

  test('a large record is sent as fast as the transport takes it, ahead of later records', () => {
    const { lane, control, send, take } = opened()
    control.window = 1
    send(Buffer.alloc(MIB))
    expect([take(), lane.waitingBytes]).toEqual([['send 1>77 large,large,large'], MIB + 1 - 4 * 65_528])
    send('later')
    control.window = Number.POSITIVE_INFINITY
    lane.writable()
    const events = take()
    expect(events.join().match(/large/g)).toHaveLength(14)
    expect([events.slice(-2), lane.waitingBytes]).toEqual([['send 1>77 later', 'writable'], 0])
  })

  test('waiting batches end with their session', () => {
    const { lane, control, send, take } = opened()
    control.window = 1
    for (const body of 'ab') send(body)
    control.window = 1
    lane.reset('a test')
    expect([take(), lane.waitingBytes]).toEqual([['send 1>77 a', ...RESET], 0])
    control.window = 9
    lane.writable()
    expect(take()).toEqual(['writable'])
  })
})

describe('fragments', () => {
  test('the listener receives the whole record, and may retain it', () => {
    const { buffers, receive, take } = opened()
    const { pins } = buffers
    receive(fragment(6, 0, 'cab'), fragment(6, 3, 'c'))
    expect([take(), buffers.pins]).toEqual([[], pins])
    receive(fragment(6, 4, 'de'), fragment(2, 0, 'cf'), text('g'))
    expect(take()).toEqual(['abcde (owned)', 'f (owned)', 'g'])
  })

  test.each([KIND_PUBLISH, KIND_PRODUCE, KIND_MIRROR_MESSAGE, KIND_DELIVER])(
    'a message of kind %i is assembled in pooled memory, which is released after the call',
    (kind) => {
      const { buffers, receive, take } = opened()
      const { pins } = buffers
      receive(fragment(4, 0, `${String.fromCharCode(kind)}a`))
      expect(buffers.pins).toBe(pins + 1)
      receive(fragment(4, 2, 'bc'))
      expect([take(), buffers.pins]).toEqual([['abc'], pins])
    },
  )

  test.each([
    ['has no predecessor', [fragment(4, 2, 'bc')]],
    ['is empty', [fragment(4, 0, '')]],
    ['is empty and follows another', [fragment(4, 0, 'ca'), fragment(4, 2, '')]],
    ['announces no bytes', [fragment(0, 0, 'c')]],
    ['announces more than the largest message', [fragment(FRAGMENTED_BYTES_MAX + 1, 0, 'c')]],
    ['announces another size than its predecessor', [fragment(4, 0, 'ca'), fragment(5, 2, 'b')]],
    ['leaves a gap', [fragment(4, 0, 'ca'), fragment(4, 3, 'b')]],
    ['exceeds the announced size', [fragment(4, 0, 'ca'), fragment(4, 2, 'bcd')]],
  ])('a fragment that %s resets the session', (_, fragments) => {
    const { lane, receive, take } = opened()
    receive(...fragments, text('later'))
    expect([take(), lane.hasParked]).toEqual([RESET, false])
  })

  test('a fragment cannot repeat the end of a record that is complete', () => {
    const { receive, take } = opened()
    receive(fragment(4, 0, 'ca'), fragment(4, 2, 'bc'), fragment(4, 2, 'de'))
    expect(take()).toEqual(['abc (owned)', ...RESET])
  })

  test('a fragment cannot continue a record of the previous session', () => {
    const { lane, receive, take } = opened()
    receive(fragment(4, 0, 'ca'))
    lane.reset('a test')
    receive(HISTORY, fragment(4, 2, 'bc'))
    expect(take()).toEqual([...RESET, 'opened', 'closed', 'send 3>77 greeting'])
  })

  test('a fragmented record can be parked', () => {
    const { lane, control, receive, take } = opened()
    control.refused = ['abc']
    receive(fragment(4, 0, 'ca'), fragment(4, 2, 'bc'), text('d'))
    expect(take()).toEqual([])
    control.refused = []
    lane.resume()
    expect(take()).toEqual(['abc (owned)', 'd'])
  })
})

describe('parking', () => {
  function parked() {
    const end = opened()
    end.control.refused = ['b']
    end.receive(text('a'), text('b'))
    end.take()
    return end
  }

  test('a refused record and all later ones wait, and are offered again in order', () => {
    const { lane, time, control, receive, take } = parked()
    receive(text('c'), text('d'))
    receive(text('e'))
    expect(take()).toEqual([])
    control.refused = ['d']
    lane.resume()
    expect([take(), lane.hasParked, time.pendingTimers]).toEqual([['b', 'c'], true, 1])
    control.refused = []
    lane.resume()
    expect([take(), lane.hasParked, time.pendingTimers]).toEqual([['d', 'e'], false, 0])
  })

  test('the session is reset 10 s after the records were last offered', () => {
    const { lane, time, receive, take } = parked()
    time.advance(9_999)
    lane.resume()
    time.advance(9_999)
    receive(text('c'))
    expect(take()).toEqual([])
    time.advance(1)
    expect([take(), lane.hasParked]).toEqual([RESET, false])
  })

  test('the deadline ends with the session', () => {
    const { lane, time } = parked()
    lane.down()
    expect(time.pendingTimers).toBe(0)
  })

  test.each(CLOSES)('the later parked batches are dropped if a record %s (PEERLANE-4)', (_, close, events) => {
    const { lane, control, receive, take } = parked()
    receive(text('c'))
    control.refused = []
    control.onEvent = (event) => event === 'b' && close(lane)
    lane.resume()
    expect(take()).toEqual(['b', ...events])
  })

  test.each([false, true])('each session may park 32 MiB, and is reset beyond that (resumed: %s)', (isResumed) => {
    const { lane, time, receive, take } = parked()
    lane.reset('a test')
    receive(HISTORY, text('a'), text('b'))
    if (isResumed) lane.resume()
    // Each record has a header of 5 bytes, and `b` takes 6 bytes.
    const batch = batchOf(PEER, 2, record(KIND, Buffer.alloc(MIB - 5)))
    for (let count = 0; count < 31; count += 1) lane.batch(batch)
    receive(record(KIND, Buffer.alloc(MIB - 5 - 6)))
    expect(take()).toEqual([...RESET, 'opened', 'a'])
    receive(text(''))
    expect([take(), lane.hasParked, time.pendingTimers]).toEqual([['closed', 'send 3>77 greeting'], false, 0])
  })
})

describe('a new session', () => {
  test('of the peer closes the current one first (PEERLANE-3)', () => {
    const { lane, take } = opened()
    lane.batch(batchOf(PEER + 1, 1, HISTORY))

    expect(take()).toEqual(['closed', 'send 1>78 greeting', 'opened'])
  })

  test('does not open for a greeting of another lineage (PEERLANE-5)', () => {
    const { lane, receive } = scripted()
    receive(record(KIND_HISTORY, u64(6)))

    expect(lane.isOpen).toBe(false)
  })

  test('inherits neither congestion nor waiting batches', () => {
    const { lane, control, send, take } = opened()
    control.window = 1
    send('sent')
    send('waiting')
    take()

    lane.reset('a test')
    expect(lane.waitingBytes).toBe(0)
    expect(take()).toEqual(RESET)

    lane.writable() // The greeting has congested the lane again.
    expect(take()).toEqual(['writable'])
  })

  test('inherits no unsent record', () => {
    const { lane, write, take } = opened()
    write('unsent')
    lane.reset('a test')

    expect(take()).toEqual(RESET)
  })

  test('has its own deadline for parked records', () => {
    const { lane, control, receive, time } = opened()
    control.refused = ['parked']
    receive(text('parked'))
    time.advance(9_000)
    lane.reset('a test')
    receive(HISTORY, text('parked'))

    time.advance(9_000)
    expect(lane.isOpen).toBe(true)
    time.advance(1_000)
    expect(lane.isOpen).toBe(false)
  })
})

describe('a record in slices (PEERLANE-6)', () => {
  function slicing(...later: WireRecord[]) {
    const end = opened()
    const slice = vi.fn(() => slice.mock.calls.length < 3)
    end.control.onEvent = (event) => event === 'sliced' && end.lane.continueRecord(slice)
    end.receive(text('sliced'), ...later)
    end.take()
    return { ...end, slice }
  }

  test('is completed without further input', () => {
    const { time, slice } = slicing()
    for (let turn = 0; turn < 10; turn += 1) time.step()

    expect(slice).toHaveBeenCalledTimes(3)
  })

  test('and the records behind it are handled at once if the peer stops as planned', () => {
    const { lane, control, receive, slice, take } = slicing(text('second'))
    receive(text('third'))
    expect(take()).toEqual([])

    control.onEvent = () => expect(slice).toHaveBeenCalledTimes(3)
    lane.batch(batchOf(0, 1, HISTORY))
    expect(take()).toEqual(['second', 'third', 'closed'])
  })
})

test('a large parked batch stays readable until its last record has been taken', () => {
  const { lane, control, receive, take } = opened()
  control.refused = ['a', 'b']
  receive(text('a'), text('x'.repeat(40_000)), text('b'), text('c'))
  control.refused = ['b']
  lane.resume()
  expect(take()).toEqual(['a', 'large'])

  control.refused = []
  lane.resume()
  expect(take()).toEqual(['b', 'c'])
})
