import { ByteWriter } from '@warren/codec'
import { ManualTime } from '@warren/fakes'
import { type LogIndex, present, type QueueUid } from '@warren/kernel'
import { BufferPool } from '@warren/storage'
import { describe, expect, test, vi } from 'vitest'
import {
  headAndContent,
  longstr,
  messageOf,
  placed,
  RecordedLane,
  ranges,
  record,
  trackerOf,
  u8,
  u16,
  u32,
  u64,
  type WireRecord,
} from '../../../../../test-support/wire-records.ts'
import type { ConsumeOptions, ConsumerHandle } from '../../../../queue-operations.ts'
import * as wire from '../../../records/wire/peer-codec.ts'
import { PeerClient } from './peer-client.ts'
import { AnsweredRequest, GetRequest, REQUEST_TIMEOUT_MS } from './queue-requests.ts'

const [Q, OTHER] = [7, 8] as QueueUid[]
const MIB = 1024 * 1024
const MESSAGE = messageOf('hello')
const NAMES = { consumerTag: 'tag', connectionId: 'connection', channelName: 'channel', user: 'guest' }
const OPTIONS = { noAck: false, exclusive: false, priority: 0, prefetch: 0, arguments: [], ...NAMES }

const reply = (id: number, status = wire.STATUS_OK) => record(wire.KIND_REPLY, u32(id), u8(status))
const delivery = (consumer: number, index: number) => record(wire.KIND_DELIVER, u32(consumer), u64(index), u8(0))
const cancel = (id: number, consumer: number, ...more: Buffer[]) =>
  record(wire.KIND_CANCEL, u32(id), u64(Q), u32(consumer), ...more)
const settlement = (outcome: 'ack' | 'return' | 'requeue', index: number) =>
  record(wire.KIND_SETTLE, u64(Q), u8(wire.outcomeCode(outcome)), ranges([index, 1]))

function open() {
  const events: string[] = []
  const lane = new RecordedLane()
  const time = new ManualTime()
  const log = { warn: vi.fn() }
  /** While `actions` is set, the resend buffer has unsent publishes, and collects the actions that wait for them. */
  const resend = { actions: undefined as (() => void)[] | undefined }
  const client = new PeerClient({
    lane,
    clock: time,
    timers: time,
    log,
    replicas: { messageLog: { buffers: new BufferPool() } },
    afterPublishes: (_uid, action) => (resend.actions === undefined ? action() : resend.actions.push(action)),
    scheduleFlush: lane.scheduleFlush,
  })
  const note = (event: string) => () => void events.push(event)
  const receive = (received: WireRecord) => client.record(received.kind, ...placed(received), false)
  const sent = () => lane.sent(() => client.flush())
  const take = () => events.splice(0)
  const request = () => new AnsweredRequest(note('answered'), ({ kind }) => events.push(`failed ${kind}`))
  function publish(seqNo: number | undefined, targets = [Q]): void {
    for (const uid of targets) client.addTarget(uid)
    client.publish(MESSAGE, seqNo === undefined ? undefined : trackerOf(events), seqNo ?? 0)
  }
  function consume(options: Partial<ConsumeOptions> = {}, uid = Q) {
    const sink = {
      credit: 9,
      handle: undefined as ConsumerHandle | undefined,
      hasCredit: () => sink.credit > 0,
      deliver: vi.fn((index: number) => events.push(`deliver ${index}`)),
      cancelled: (reason: string) => events.push(`cancelled ${uid} ${reason}`),
    }
    client.consume(uid, { ...OPTIONS, ...options, sink }, (result) => {
      events.push(result.ok ? 'accepted' : `refused ${result.error.kind}`)
      if (result.ok) sink.handle = result.value
    })
    return sink
  }
  function close(): void {
    lane.isOpen = false
    client.closed(note('changed'))
  }
  return { client, lane, time, log, resend, note, receive, sent, take, request, publish, consume, close }
}

/** Consumer 1 has been accepted with request 1. */
function consuming(options: Partial<ConsumeOptions> = {}) {
  const opened = open()
  const sink = opened.consume(options)
  opened.receive(reply(1))
  opened.sent()
  opened.take()
  return { ...opened, sink, handle: present(sink.handle) }
}

describe('publishes', () => {
  const published = (sequence: number, ...uids: number[]) =>
    record(wire.KIND_PUBLISH, u64(sequence), u16(uids.length), ...uids.map(u64), headAndContent(MESSAGE))

  test('one record names all targets, and only a publish that wants an answer has a sequence', () => {
    const { client, publish, sent } = open()
    client.addTarget(Q)
    expect(client.targetCount).toBe(1)
    publish(11, [OTHER])
    publish(undefined)
    publish(12, [OTHER])
    expect(sent()).toEqual([published(1, Q, OTHER), published(0, Q), published(2, OTHER)])
    expect(client.gate.isShut).toBe(false)
  })

  test('each is answered once, by the peer or by the end of the session (PEERCLIENT-1)', () => {
    const { publish, receive, close, take } = open()
    for (const seqNo of [11, 12, 13, 14, 15]) publish(seqNo)
    expect(receive(record(wire.KIND_SETTLED, u8(0), ranges([1, 2], [4, 1])))).toBe(true)
    receive(record(wire.KIND_SETTLED, u8(1), ranges([2, 2]), u64(5), u32(1))) // A later version may append fields.
    close()
    expect(take()).toEqual(['ack 11', 'ack 12', 'ack 14', 'nack 13', 'changed', 'nack 15'])
  })

  test.each([
    [{ isOpen: false }, false],
    [{ isCongested: true, waitingBytes: 1024 * MIB }, true],
  ])('a lane with %j takes a publish: %s', (state, isSent) => {
    const { client, lane, publish, sent, take } = open()
    Object.assign(lane, state)
    publish(11)
    expect([sent(), take(), client.targetCount]).toEqual(isSent ? [[published(1, Q)], [], 0] : [[], ['nack 11'], 0])
  })

  test('publishers wait while the lane is congested or the peer has stopped them', () => {
    const { client, lane, publish, receive, close } = open()
    const flow = (isStopped: number) => () => expect(receive(record(wire.KIND_FLOW, u8(isStopped)))).toBe(true)
    const congest = (): void => {
      lane.isCongested = true
      publish(undefined)
    }
    const relieve = (): void => {
      lane.isCongested = false
      client.writable()
    }
    const isShutAfter = (...steps: (() => unknown)[]) =>
      steps.map((step) => {
        step()
        return client.gate.isShut
      })
    expect(isShutAfter(flow(1), flow(0))).toEqual([true, false])
    expect(isShutAfter(congest, flow(0), relieve)).toEqual([true, true, false])
    expect(isShutAfter(congest, flow(1), relieve, close)).toEqual([true, true, true, false])
    lane.isOpen = true
    expect(isShutAfter(congest, relieve)).toEqual([true, false])
  })
})

describe('requests', () => {
  test('each kind has the layout that the leader reads', () => {
    const { client, request, sent } = open()
    client.ask(wire.KIND_PURGE, Q, request(), 1)
    client.ask(wire.KIND_DELETE, Q, request(), 1, wire.DELETE_IF_EMPTY)
    client.browse(Q, 40, 5, request())
    client.askClaims(Q, 3, request())
    client.annotate(Q, 9 as LogIndex, Buffer.from('map'))
    expect(sent()).toEqual([
      record(wire.KIND_PURGE, u32(1), u64(Q)),
      record(wire.KIND_DELETE, u32(2), u64(Q), u8(wire.DELETE_IF_EMPTY)),
      record(wire.KIND_BROWSE, u32(3), u64(Q), u64(40), u32(5)),
      record(wire.KIND_CLAIMS, u32(4), u64(Q), u32(3)),
      record(wire.KIND_ANNOTATE, u32(5), u64(Q), u64(9), longstr('map')),
    ])
    client.commit(Q, '"größe"', request())
    expect(sent()).toEqual([record(wire.KIND_COMMIT, u32(6), u64(Q), longstr('"größe"'))])
  })

  test('a commit that is too large for one record is sent in fragments', () => {
    const { client, request, sent } = open()
    client.commit(Q, 'x'.repeat(70_000), request())
    expect(sent().map(({ kind }) => kind)).toEqual([wire.KIND_FRAGMENT, wire.KIND_FRAGMENT])
  })

  test('each is answered once: by the peer, by its deadline or by the end of the session (PEERCLIENT-2)', () => {
    const { client, time, request, receive, close, sent, take } = open()
    for (const timeoutMs of [1000, 1000, 5000]) client.ask(wire.KIND_PURGE, Q, request(), timeoutMs)
    expect([receive(reply(1)), client.requestCount]).toEqual([true, 2])
    time.advance(1000)
    receive(reply(2))
    sent()
    close()
    client.ask(wire.KIND_PURGE, Q, request(), 1000)
    expect(take()).toEqual(['answered', 'failed timeout', 'changed', 'failed leaderDown', 'failed leaderDown'])
    expect([sent(), time.pendingTimers]).toEqual([[], 0])
  })

  test('the message of a get that has timed out is returned', () => {
    const { client, time, receive, sent } = open()
    const done = vi.fn()
    const got = (id: number, ...fields: Buffer[]) => record(wire.KIND_GOT_REPLY, u32(id), u64(Q), u8(0), ...fields)
    for (let count = 0; count < 3; count += 1) client.ask(wire.KIND_GET, Q, new GetRequest(done, undefined), 1000)
    sent()
    expect(receive(got(1, u8(wire.GOT_MESSAGE), u64(8), u32(2)))).toBe(true)
    time.advance(1000)
    receive(got(2, u8(wire.GOT_MESSAGE), u64(9), u32(1)))
    receive(got(3, u8(0)))
    expect(done.mock.calls.map(([result]) => result.value?.index ?? result.error.kind)).toEqual([
      8,
      'timeout',
      'timeout',
    ])
    expect(sent()).toEqual([settlement('return', 9)])
  })

  test('annotations beyond 32 MiB of unanswered ones are dropped, with one warning until all are answered', () => {
    const { client, lane, time, log, receive } = open()
    lane.writer.end = () => {} // The test does not read the records, so they need not be copied into batches.
    const large = Buffer.alloc(8 * MIB)
    const annotate = (annotations: Buffer): number[] => {
      client.annotate(Q, 1 as LogIndex, annotations)
      return [client.requestCount, log.warn.mock.calls.length]
    }
    const fill = () => [large, large, large, large, u8(0), u8(0)].map(annotate).slice(3)
    expect(fill()).toEqual([
      [4, 0],
      [4, 1],
      [4, 1],
    ])
    receive(reply(1))
    expect([u8(0), large].map(annotate)).toEqual([
      [4, 1],
      [4, 1],
    ])
    time.advance(REQUEST_TIMEOUT_MS)
    expect(annotate(Buffer.allocUnsafe(32 * MIB + 1))).toEqual([0, 2])
  })

  test('a record for the leader is not handled', () => {
    expect(open().receive(record(wire.KIND_PURGE))).toBe(false)
  })
})

describe('settlements', () => {
  test('are written before a later request (PEERCLIENT-4)', () => {
    const { client, request, sent } = open()
    client.settle(client.settlesOf(Q), 5 as LogIndex, 'requeue')
    client.ask(wire.KIND_GET, Q, request(), 1000)
    expect(sent()).toEqual([settlement('requeue', 5), record(wire.KIND_GET, u32(1), u64(Q))])
  })

  test('do not reach the next session (PEERCLIENT-3)', () => {
    const { client, lane, close, sent } = open()
    client.settle(client.settlesOf(Q), 5 as LogIndex, 'ack')
    close()
    client.settle(client.settlesOf(Q), 6 as LogIndex, 'ack')
    client.sendCredit(1, 1, 1)
    lane.isOpen = true
    client.settle(client.settlesOf(Q), 8 as LogIndex, 'ack')
    expect([sent(), client.sessionCount]).toEqual([[settlement('ack', 8)], 1])
  })

  test('have one collector per queue, until the queue is deleted', () => {
    const { client } = open()
    const settles = client.settlesOf(Q)
    expect(client.settlesOf(Q)).toBe(settles)
    client.forgetQueue(Q)
    expect(client.settlesOf(Q)).not.toBe(settles)
  })
})

describe('a consume request', () => {
  test.each([false, true])('asks for TTLs, and with link credit (%s) for failure counts', (usesCredit) => {
    const { consume, sent } = open()
    const fields = new ByteWriter()
    wire.writeConsume({ ...OPTIONS, consumerId: 1, usesCredit }, fields)
    consume({ usesCredit })
    expect(sent()).toEqual([record(wire.KIND_CONSUME, u32(1), u64(Q), fields.toBuffer())])
  })

  test('is refused at once without a session', () => {
    const { client, lane, consume, sent, take } = open()
    lane.isOpen = false
    consume()
    expect([take(), sent(), client.consumerCount]).toEqual([['refused leaderDown'], [], 0])
  })

  test('that the leader refuses leaves no consumer', () => {
    const { client, consume, receive, sent, take } = open()
    consume()
    sent()
    receive(reply(1, 3))
    expect([take(), sent(), client.consumerCount]).toEqual([['refused exclusiveUse'], [], 0])
  })

  test('that times out is cancelled, and its late deliveries are returned', () => {
    const { client, time, consume, receive, sent, take } = open()
    consume()
    sent()
    time.advance(REQUEST_TIMEOUT_MS)
    receive(reply(1))
    receive(delivery(1, 5))
    receive(reply(2))
    expect([take(), sent()]).toEqual([['refused timeout'], [cancel(2, 1), settlement('return', 5)]])
    expect(client.consumerCount).toBe(0)
  })
})

describe('a consumer', () => {
  test('takes its stash at the end of each turn in which it was woken', () => {
    const { client, sink, receive, sent, take } = consuming()
    for (const index of [5, 6]) {
      client.setPaused(Q, true)
      expect(receive(delivery(1, index))).toBe(true)
      sent()
      client.setPaused(Q, false)
      expect(take()).toEqual([])
      sent()
      expect(take()).toEqual([`deliver ${index}`])
    }
    sink.credit = 0
    receive(delivery(1, 7))
    sink.credit = 1
    client.flush()
    expect(take()).toEqual([])
  })

  test('receives a stashed message with the TTL that is left', () => {
    const { client, time, sink, receive, sent } = consuming()
    client.setPaused(Q, true)
    receive(record(wire.KIND_DELIVER, u32(1), u64(5), u8(wire.DELIVER_HAS_TTL), u64(50)))
    time.advance(20)
    client.setPaused(Q, false)
    sent()
    expect(sink.deliver.mock.calls).toEqual([[5, false, Buffer.alloc(0), 0, 0, false, 30, undefined, undefined]])
  })

  test.each([
    [0, 'queueDeleted'],
    [1, 'leaderDown'],
  ])('that the leader cancels with the reason %i ends with %s', (code, reason) => {
    const { client, receive, take } = consuming()
    expect(receive(record(wire.KIND_CANCELLED, u32(1), u8(code)))).toBe(true)
    expect([take(), client.consumerCount]).toEqual([[`cancelled 7 ${reason}`], 0])
  })

  test('ends with the session', () => {
    const { client, close, take } = consuming()
    close()
    expect([take(), client.consumerCount]).toEqual([['changed', 'cancelled 7 leaderDown'], 0])
  })

  test.each([true, false])('of a queue that is down ends, and is cancelled if the lane is open (%s)', (isOpen) => {
    const { client, lane, consume, receive, sent, take } = consuming()
    consume({}, OTHER)
    receive(reply(2))
    sent()
    lane.isOpen = isOpen
    client.abandonQueue(Q)
    expect([take(), sent()]).toEqual([['accepted', 'cancelled 7 leaderDown'], isOpen ? [cancel(3, 1)] : []])
  })

  test.each([
    ['is answered', ({ receive }) => receive(reply(2)), 0],
    ['is refused', ({ receive }) => receive(reply(2, 2)), 0],
    ['times out', ({ time }) => time.advance(REQUEST_TIMEOUT_MS), 1],
  ])('whose cancel %s is done, and stays registered only while deliveries may follow', (_, end, consumers) => {
    const opened = consuming()
    opened.handle.cancel(opened.note('done'))
    expect([opened.sent(), opened.take()]).toEqual([[cancel(2, 1)], []])
    end(opened)
    expect([opened.take(), opened.client.consumerCount]).toEqual([['done'], consumers])
  })

  test('that delays its successor sends a second cancel for the hand-over', () => {
    const { handle, receive, sent } = consuming()
    handle.cancel(() => {}, true)
    receive(reply(2))
    handle.handOver()
    expect(sent()).toEqual([cancel(2, 1, u8(1)), cancel(3, 1)])
  })

  test('grants, withdraws and drains link credit', () => {
    const { handle, note, receive, sent, take } = consuming({ usesCredit: true })
    handle.setCredit(5)
    expect(sent()).toEqual([record(wire.KIND_CREDIT, u32(1), u32(5), u32(0))])
    handle.setCredit(3)
    handle.afterDeliveries(note('drained'))
    expect(sent()).toEqual([
      record(wire.KIND_WITHDRAW, u32(2), u64(Q), u32(1), u32(2), u8(0)),
      record(wire.KIND_WITHDRAW, u32(3), u64(Q), u32(1), u32(0), u8(1)),
    ])
    receive(reply(3))
    expect(take()).toEqual(['drained'])
  })

  test('returns byte credit', () => {
    const { client, sent } = open()
    client.sendCredit(1, 2, 3)
    expect(sent()).toEqual([record(wire.KIND_CREDIT, u32(1), u32(2), u32(3))])
  })

  test.each([
    ['times out', ({ time }) => time.advance(REQUEST_TIMEOUT_MS), ['drained']],
    ['is refused', ({ receive }) => receive(reply(2, 2)), []],
  ])('whose drain %s is drained only if it still exists', (_, end, expected) => {
    const opened = consuming({ usesCredit: true })
    opened.handle.afterDeliveries(opened.note('drained'))
    end(opened)
    expect(opened.take()).toEqual(expected)
  })

  test('waits for the answer to a withdrawal beyond the timeout of other requests', () => {
    const { client, handle, time, receive, note, take } = consuming({ usesCredit: true })
    client.withdrawCredit(handle, 5, note('withdrawn'))
    time.advance(REQUEST_TIMEOUT_MS)
    expect(take()).toEqual([])

    receive(reply(2, 0))
    expect(take()).toEqual(['withdrawn'])
  })

  test.each([
    ['nothing happens', () => {}, [wire.KIND_WITHDRAW, wire.KIND_CANCEL, wire.KIND_CANCEL], []],
    ['the lane closes', ({ lane }) => Object.assign(lane, { isOpen: false }), [], ['done']],
    [
      'the leader cancels it',
      ({ receive }) => receive(record(wire.KIND_CANCELLED, u32(1), u8(0))),
      [wire.KIND_CANCEL],
      ['done'],
    ],
  ])('sends its drain, cancel and hand-over after the earlier publishes, while %s', (_, meanwhile, kinds, events) => {
    const opened = consuming({ usesCredit: true })
    const { handle, resend, note, sent, take } = opened
    resend.actions = []
    handle.afterDeliveries(note('drained'))
    handle.cancel(note('done'), true)
    handle.handOver()
    expect(sent()).toEqual([])
    meanwhile(opened)
    for (const action of resend.actions) action()
    expect([sent().map(({ kind }) => kind), take()]).toEqual([kinds, events])
  })
})
