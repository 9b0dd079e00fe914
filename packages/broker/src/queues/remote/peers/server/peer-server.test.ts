import { ByteWriter } from '@warren/codec'
import { fail, type NodeId, ok, present, RefusalRecorder } from '@warren/kernel'
import { FlowGate } from '@warren/resources'
import { describe, expect, test, vi } from 'vitest'
import { consume, QueueCluster, TestSink } from '../../../../../test-support/queue-cluster.ts'
import { scriptedPublisher, scriptedQueue } from '../../../../../test-support/scripted-leader.ts'
import {
  headAndContent,
  longstr,
  messageOf,
  placed,
  RecordedLane,
  ranges,
  record,
  u8,
  u16,
  u32,
  u64,
  type WireRecord,
} from '../../../../../test-support/wire-records.ts'
import type { DeferredParts } from '../../../../confirm-parts.ts'
import { AdmittedTargets } from '../../../leader/local-publisher.ts'
import * as wire from '../../../records/wire/peer-codec.ts'
import type { PeerConsumer } from './peer-consumer.ts'
import { PeerServer } from './peer-server.ts'

test('a remote consumer whose cancel is still waiting when the session ends receives nothing more', async () => {
  const cluster = await QueueCluster.open('a', 'b')
  const uid = await cluster.declare('q', 'a')
  const queue = present(cluster.node('a').directory.localQueue(uid))
  const sink = new TestSink()
  consume(cluster.handle('b', uid), sink)
  await cluster.quiet()
  // The queue is paused as if it were reading messages from disk, so the cancel has to wait behind m1.
  queue.pump.sliced.block()
  cluster.publish('a', [queue], 'm1')
  present(sink.handle).cancel(() => {})
  await cluster.quiet()
  cluster.network.break('a' as NodeId, 'b' as NodeId)
  queue.pump.sliced.unblock()
  queue.pump.scheduleFlush()
  await cluster.quiet()
  expect(await cluster.texts(queue, 1)).toEqual(['m1'])
})

const [Q, MOVED, DELETED, FUTURE] = [7, 8, 9, 10]
const MIB = 1024 * 1024
const [LEADER_DOWN, NOT_FOUND] = [1, 2]
const NAMES = { consumerTag: 'tag', connectionId: 'connection', channelName: 'channel', user: 'guest' }

const request = (kind: number, uid: number, ...fields: Buffer[]) => record(kind, u32(33), u64(uid), ...fields)
const reply = (status = wire.STATUS_OK, ...fields: Buffer[]) => record(wire.KIND_REPLY, u32(33), u8(status), ...fields)
const noMessage = (uid: number, status: number) => record(wire.KIND_GOT_REPLY, u32(33), u64(uid), u8(status), u8(0))
const publish = (sequence: number, ...uids: number[]) =>
  record(wire.KIND_PUBLISH, u64(sequence), u16(uids.length), ...uids.map(u64), headAndContent(messageOf('m')))
const LEADER_CHANGED = '\0["leaderChanged","",null,null]'
const settled = (isFailed: boolean) =>
  record(wire.KIND_SETTLED, u8(isFailed ? 1 : 0), ranges([1, 1]), Buffer.from(isFailed ? LEADER_CHANGED : ''))
const ack = (index: number) => record(wire.KIND_SETTLE, u64(Q), u8(0), ranges([index, 1]))
const cancel = (...fields: Buffer[]) => request(wire.KIND_CANCEL, Q, u32(1), ...fields)

/** This node leads `Q`. `MOVED` has another leader, and the declaration of `FUTURE` has not been applied yet. */
function serve() {
  const events: string[] = []
  const lane = new RecordedLane()
  const gate = new FlowGate()
  const publisher = Object.assign(scriptedPublisher(events), {
    peerTargets: new AdmittedTargets(),
    forget: (waiter) => gate.forget(waiter),
  })
  /** The queue's pending callbacks, oldest first. */
  const pending: ((result?: unknown) => void)[] = []
  const sinks: PeerConsumer[] = []
  const handle = {
    creditAvailable() {},
    afterDeliveries: (done) => pending.push(done),
    cancel(done, delaysHandOver) {
      events.push(delaysHandOver ? 'cancel, delayed' : 'cancel')
      pending.push(done)
    },
    handOver: () => events.push('hand over'),
    lost: () => events.push('lost'),
  }
  const queue = Object.assign(scriptedQueue(Q, 1), {
    isWanted: () => true,
    get(_noAck, done, isWanted) {
      pending.push(done)
      queue.isWanted = isWanted
    },
    purge: (done) => pending.push(done),
    settle: (index, outcome) => events.push(`${outcome} ${index}`),
    annotate: (index, annotations) => events.push(`annotate ${index} ${annotations}`),
    consumerRegistry: { beforeAdd: (_, proceed) => proceed(), add: ({ sink }) => sinks.push(sink) && ok(handle) },
  })
  const served = {
    hasProducer: () => false,
    forward: (uids) => void events.push(`forward to ${uids}`),
    claims: {
      answer: (_uid, epoch) => (epoch === 1 ? [] : undefined),
      sessionEnded: (_queue, node, indexes) => events.push(`${node} held ${indexes}`),
    },
    localHandle: (uid) =>
      uid === Q ? Object.assign(queue, { queue, awake: () => queue, awakeFor: () => ok(queue) }) : undefined,
    isSealed: () => false,
    isKnown: (uid) => uid === Q || uid === MOVED,
    isNotAppliedYet: (uid) => uid === FUTURE,
  }
  const server = new PeerServer({
    refusals: new RefusalRecorder(),
    lane,
    served,
    publisher,
    scheduleFlush: lane.scheduleFlush,
  })
  const receive = (received: WireRecord) => server.record(received.kind, ...placed(received))
  const sent = () => lane.sent(() => server.flush())
  /** Adds a consumer, and returns the sink that the queue has for it. */
  function subscribe(options: object = {}): PeerConsumer {
    const fields = new ByteWriter()
    const consumer = { consumerId: sinks.length + 1, noAck: false, exclusive: false, priority: 0, prefetch: 0 }
    wire.writeConsume({ ...consumer, arguments: [], ...NAMES, ...options }, fields)
    receive(request(wire.KIND_CONSUME, Q, fields.toBuffer()))
    expect(sent()).toEqual([reply()])
    return present(sinks.at(-1))
  }
  const complete = (result?: unknown) => present(pending.shift())(result)
  return {
    server,
    served,
    lane,
    gate,
    publisher,
    queue,
    receive,
    sent,
    subscribe,
    complete,
    take: () => events.splice(0),
  }
}

describe('publishes', () => {
  test.each([
    ['a local queue', [Q], ['m'], [settled(false)]],
    ['a deleted queue', [DELETED], [], [settled(false)]],
    ['a local queue and one with another leader', [Q, MOVED], ['m'], [settled(true)]],
  ])('a publish to %s is answered once (PEERSERVER-1)', (_, uids, enqueued, answers) => {
    const { publisher, receive, sent, take } = serve()
    expect(receive(publish(1, ...uids))).toBe(true)
    publisher.report()
    expect([take(), sent()]).toEqual([enqueued, answers])
  })

  test('a publish without a sequence reaches or follows its queues, and is neither answered nor retained', () => {
    const { publisher, receive, sent, take } = serve()
    receive(publish(0, Q, MOVED))
    publisher.report()
    expect([take(), sent(), publisher.lastMessage.source.length]).toEqual([['m', `forward to ${MOVED}`], [], 0])
  })

  test('a publish is nacked once, however many of its parts fail', () => {
    const { publisher, receive, sent } = serve()
    receive(publish(1, Q))
    const failOne = () => {
      publisher.report('partFailed', 1)
      return sent()
    }
    expect([failOne(), failOne()]).toEqual([[settled(true)], []])
  })

  test('the peer is stopped once each time that the log falls behind', () => {
    const { gate, publisher, receive, sent } = serve()
    for (let round = 0; round < 2; round += 1) {
      gate.shut()
      publisher.shutGate = gate
      receive(publish(0, Q))
      receive(publish(0, Q))
      expect(sent()).toEqual([record(wire.KIND_FLOW, u8(1))])
      gate.open()
      expect(sent()).toEqual([record(wire.KIND_FLOW, u8(0))])
    }
  })
})

describe('requests', () => {
  test.each([
    ['a publish', publish(1, Q, FUTURE)],
    ['a purge', request(wire.KIND_PURGE, FUTURE)],
    ['a request for claims', request(wire.KIND_CLAIMS, Q, u32(2))],
  ])('%s waits for metadata that this node has not applied (PEERSERVER-4)', (_, received) => {
    const { receive, sent, take } = serve()
    expect([receive(received), sent(), take()]).toEqual([false, [], []])
  })

  test.each([
    ['a purge of a queue with another leader', request(wire.KIND_PURGE, MOVED), reply(LEADER_DOWN)],
    ['a purge of a deleted queue', request(wire.KIND_PURGE, DELETED), reply(NOT_FOUND)],
    ['a get from a queue with another leader', request(wire.KIND_GET, MOVED), noMessage(MOVED, LEADER_DOWN)],
    ['a request of a later version', request(26, Q), reply(7, longstr('request 26 is unknown'))],
    ['a request for claims', request(wire.KIND_CLAIMS, Q, u32(1)), reply(wire.STATUS_OK, u32(0))],
    ['an annotation', request(wire.KIND_ANNOTATE, Q, u64(5), longstr('map')), reply()],
    ['a cancel of a consumer that is gone', cancel(), reply()],
    [
      'a withdrawal from a consumer that is gone',
      request(wire.KIND_WITHDRAW, Q, u32(1), u32(1), u8(0)),
      reply(NOT_FOUND),
    ],
  ])('%s is answered at once', (_, received, answer) => {
    const { receive, sent } = serve()
    expect([receive(received), sent()]).toEqual([true, [answer]])
  })

  test.each([
    [ok(undefined), wire.STATUS_OK],
    [fail({ kind: 'leaderDown' }), LEADER_DOWN],
  ])('a get that ends with %j leaves no message with the peer', (result, status) => {
    const { server, receive, complete, sent } = serve()
    receive(request(wire.KIND_GET, Q))
    complete(result)
    expect([sent(), server.unackedCount]).toEqual([[noMessage(Q, status)], 0])
  })
})

test('only the settlements of messages that the peer holds count (PEERSERVER-2)', () => {
  const { server, queue, receive, take } = serve()
  for (const index of [5, 6]) server.hold(queue, index)
  expect(server.unackedCount).toBe(2)
  for (const index of [4, 5, 5]) receive(ack(index))
  server.queueClosed(Q)
  receive(ack(6))
  expect([take(), server.unackedCount]).toEqual([['ack 5'], 0])
})

describe('consumers', () => {
  test('a settlement returns message credit within a prefetch limit', () => {
    const { subscribe, receive } = serve()
    const sink = subscribe({ prefetch: 1 })
    sink.deliver(5, false, u8(0), 0, 1)
    expect(sink.hasCredit()).toBe(false)
    receive(ack(5))
    expect(sink.availableCredit()).toBe(1)
  })

  test('a credit record returns exactly the bytes that it names (PEERSERVER-5)', () => {
    const { subscribe, receive } = serve()
    const sink = subscribe()
    sink.credit(0, -4 * MIB - 10)
    const hasCreditAfter = (bytes: number): boolean => {
      receive(record(wire.KIND_CREDIT, u32(1), u32(0), u32(bytes)))
      return sink.hasCredit()
    }
    expect([10, 1].map(hasCreditAfter)).toEqual([false, true])
  })

  test('a withdrawal is answered at once, and a drain after the possible deliveries', () => {
    const { subscribe, receive, complete, sent } = serve()
    const sink = subscribe({ usesCredit: true })
    receive(record(wire.KIND_CREDIT, u32(1), u32(5), u32(0)))
    receive(request(wire.KIND_WITHDRAW, Q, u32(1), u32(2), u8(0)))
    expect([sink.availableCredit(), sent()]).toEqual([3, [reply()]])
    receive(request(wire.KIND_WITHDRAW, Q, u32(1), u32(0), u8(1)))
    expect(sent()).toEqual([])
    complete()
    expect(sent()).toEqual([reply()])
  })

  test('a cancel is answered when the queue has removed the consumer', () => {
    const { server, subscribe, receive, complete, sent, take } = serve()
    const sink = subscribe()
    receive(cancel())
    expect([take(), sent(), server.consumerCount]).toEqual([['cancel'], [], 1])
    complete()
    sink.cancelled('queueDeleted')
    expect([sent(), server.consumerCount]).toEqual([[reply()], 0])
  })

  test.each([
    ['the second cancel', [cancel()]],
    ['the end of the session', []],
  ])('a delayed hand-over happens once, with %s', (_, records) => {
    const { server, subscribe, receive, complete, take } = serve()
    subscribe()
    receive(cancel(u8(1)))
    complete()
    receive(cancel(u8(1)))
    expect(take()).toEqual(['cancel, delayed'])
    for (const each of records) receive(each)
    server.close()
    expect(take()).toEqual(['hand over', 'peer held '])
  })

  test.each([
    ['the peer', ({ receive, complete }) => receive(cancel()) && complete()],
    ['the queue', (_, sink) => sink.cancelled('leaderDown')],
  ])('a consumer that %s cancels frees its part of the shared window (PEERSERVER-5)', (_, end) => {
    const served = serve()
    served.queue.mirrors = { isAt: () => true }
    const [first, second] = [served.subscribe(), served.subscribe()]
    // Only the sizes are sent, because the peer has the messages in its replica.
    first.deliver(1, false, u8(0), 0, 32 * MIB, true)
    second.deliver(2, false, u8(0), 0, 4 * MIB, true)
    expect(second.hasCredit()).toBe(false)
    end(served, first)
    expect(second.hasCredit()).toBe(true)
  })
})

describe('the end of the session', () => {
  test('removes the consumers, and reports the held messages once (PEERSERVER-3)', () => {
    const { server, queue, subscribe, take } = serve()
    subscribe().deliver(6, false, u8(0), 0, 1)
    server.hold(queue, 5)
    server.close()
    server.close()
    expect([take(), server.consumerCount]).toEqual([['lost', 'peer held 5,6'], 0])
  })

  test('lets no later answer reach the lane, which the next session uses', () => {
    const { server, lane, gate, publisher, queue, subscribe, receive, complete, sent } = serve()
    const sink = subscribe()
    gate.shut()
    publisher.shutGate = gate
    for (const each of [publish(1, Q), publish(2, Q), request(wire.KIND_PURGE, Q), request(wire.KIND_GET, Q)])
      receive(each)
    sent()
    server.close()
    publisher.report('partDone', 2)
    publisher.report('partFailed')
    complete(ok(0))
    sink.cancelled('leaderDown')
    server.gateOpened()
    lane.scheduleFlush() // The next session flushes the lane.
    expect([lane.sent(), queue.isWanted()]).toEqual([[], false])
  })

  test('takes the server off the gate, which may stay shut for long', () => {
    const { server, gate, publisher, receive } = serve()
    const gateOpened = vi.spyOn(server, 'gateOpened')
    gate.shut()
    publisher.shutGate = gate
    receive(publish(0, Q))
    server.close()
    gate.open()
    expect(gateOpened).not.toHaveBeenCalled()
  })
})

test('a consumer is refused if its queue cannot wake', () => {
  const { served, receive, sent } = serve()
  served.localHandle = () => ({ awakeFor: () => fail({ kind: 'leaderDown' }) })
  receive(request(wire.KIND_CONSUME, Q, Buffer.alloc(33))) // Every field of the consumer is zero or empty.

  expect(sent()).toEqual([reply(LEADER_DOWN)])
})

test('a dormant replicated queue that has had another leader refuses a publish without an epoch (PEERSERVER-6)', () => {
  const { served, receive, sent } = serve()
  served.localHandle = () => ({ dormant: { isReplicated: true }, awakeForPeer: () => ({ takesUnfenced: false }) })
  receive(publish(1, Q))

  expect(sent()).toEqual([settled(true)])
})

test('a publish without a confirm is enqueued although its node has a producer (PEERSERVER-6)', () => {
  const { served, receive, take } = serve()
  served.hasProducer = () => true
  receive(publish(0, Q))

  expect(take()).toEqual(['m'])
})

test('a forwarded publish may wait, and is answered once it has arrived (PEERSERVER-7)', () => {
  const { server, served, sent } = serve()
  let waiting: DeferredParts
  served.forward = (_uids, message, tracker) => {
    waiting = message.mayWait && tracker.deferred
    waiting.expect(0, 1)
  }
  server.publish(...placed(publish(1, MOVED)), true)
  expect(sent()).toEqual([])

  waiting.partDone(0)
  expect(sent()).toEqual([settled(false)])
})

test('a publish whose parts fail in different turns is nacked once', () => {
  const { publisher, receive, sent } = serve()
  receive(publish(1, Q))
  publisher.report('partFailed', 1)
  expect(sent()).toEqual([settled(true)])

  publisher.report('partFailed', 1)
  expect(sent()).toEqual([])
})
