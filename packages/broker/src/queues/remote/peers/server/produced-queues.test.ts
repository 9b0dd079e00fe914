import { expect, test } from 'vitest'
import { scriptedPublisher, scriptedQueue } from '../../../../../test-support/scripted-leader.ts'
import {
  headAndContent,
  messageOf,
  placed,
  RecordedLane,
  ranges,
  record,
  u8,
  u32,
  u64,
} from '../../../../../test-support/wire-records.ts'
import { encodeFailure } from '../../../records/wire/failure-codec.ts'
import { KIND_PRODUCE, KIND_PRODUCED, PRODUCE_HAD } from '../../../records/wire/resend-codec.ts'
import { ProducedQueues } from './produced-queues.ts'

const confirm = (first: number, count = 1, epoch = 3) =>
  record(KIND_PRODUCED, u64(7), u32(epoch), u8(0), ranges([first, count]))
const nack = (failure, first: number, count = 1) =>
  record(KIND_PRODUCED, u64(7), u32(3), u8(1), ranges([first, count]), Buffer.from(encodeFailure(failure)))

/** This node leads the queue 7 in epoch 3. The peer's incarnations before 5 are over. */
function open(epochState = 'over') {
  const enqueued: string[] = []
  const lane = new RecordedLane()
  const publisher = scriptedPublisher(enqueued)
  const served = {
    queue: scriptedQueue(7, 3),
    queueForPeer: () => served.queue,
    isSealed: () => false,
    epochState: () => epochState,
    isOver: (_node: string, incarnation: number) => incarnation < 5,
  }
  const queues = new ProducedQueues({
    lane,
    served,
    publisher,
    scheduleFlush: lane.scheduleFlush,
  })
  /** With `origin`, the peer forwards a message that it had as the leader of epoch 2. */
  function receive(sequence: number, { epoch = 3, incarnation = 5, origin = 0 } = {}): boolean {
    const sent = origin === 0 ? [u32(epoch), u8(0)] : [u32(2), u8(PRODUCE_HAD), u64(origin)]
    const message = headAndContent(messageOf(`m${sequence}`))
    return queues.record(
      ...placed(record(KIND_PRODUCE, u64(7), u32(epoch), u32(incarnation), u64(sequence), ...sent, message)),
    )
  }
  return { enqueued, publisher, served, queues, receive, sent: () => lane.sent(() => queues.flush()) }
}

test('the answers of each turn are sent once, as ranges', () => {
  const { enqueued, publisher, served, receive, sent } = open()
  expect([receive(1), receive(2), sent()]).toEqual([true, true, []])
  publisher.report()
  expect([enqueued, sent()]).toEqual([['m1', 'm2'], [confirm(1, 2)]])
  served.queue.verdict = 'refused'
  receive(3)
  expect(sent()).toEqual([nack({ cause: 'maxLength' }, 3)])
})

test('each nack names its own cause and limit', () => {
  const { served, receive, sent } = open()
  served.queue.verdict = 'refused'
  served.queue.admission.failure = { cause: 'storageLimit', limit: 'vhost is full' }
  receive(1)
  expect(sent()).toEqual([nack({ cause: 'storageLimit', limit: 'vhost is full' }, 1)])

  served.queue.admission.failure = { cause: 'maxLength' }
  receive(2)
  expect(sent()).toEqual([nack({ cause: 'maxLength' }, 2)])
})

test('nacks for one limit share a record, which no other nack of the turn joins', () => {
  const { served, receive, sent } = open()
  served.queue.verdict = 'refused'
  receive(1)
  served.queue.admission.failure = { cause: 'storageLimit', limit: 'full' }
  receive(2)
  receive(3)
  const named = nack({ cause: 'storageLimit', limit: 'full' }, 2, 2)
  expect(sent()).toEqual([nack({ cause: 'maxLength' }, 1), named])
})

test('a received batch is not retained', () => {
  const { publisher, receive } = open()
  receive(1)
  expect(publisher.lastMessage.source).toHaveLength(0)
})

test('a forwarded message is enqueued only if the queue lacks its former index', () => {
  const { enqueued, publisher, served, receive, sent } = open()
  served.queue.notes.producers.inherited = [{ epoch: 2, lastIndex: 50 }]
  receive(1, { origin: 50 })
  receive(2, { origin: 51 })
  publisher.report()
  expect([enqueued, sent()]).toEqual([['m2'], [confirm(1, 2)]])
})

test.each([
  ['toCome', 'parked', false, []],
  ['over', 'dropped', true, []],
  ['deleted', 'confirmed', true, [confirm(1, 1, 4)]],
])('a publish for another epoch, whose state is %s, is %s', (state, _, isTaken, answers) => {
  const { enqueued, receive, sent } = open(state)
  expect([receive(1, { epoch: 4 }), enqueued, sent()]).toEqual([isTaken, [], answers])
})

test('each incarnation of the peer has its own sequences, and only the latest is answered', () => {
  const { enqueued, publisher, receive, sent } = open()
  receive(2)
  receive(1, { incarnation: 6 })
  expect(receive(3, { incarnation: 4 })).toBe(true)
  publisher.report()
  expect([enqueued, sent()]).toEqual([['m2', 'm1'], [confirm(1)]])
})

test.each([
  ['has opened again', ({ served }) => Object.assign(served, { queue: scriptedQueue(7, 3) }), 3],
  ['has a new epoch', ({ served }) => Object.assign(served.queue, { epoch: 4 }), 4],
  ['has closed and opened', ({ queues }) => queues.queueClosed(7), 3],
])('a queue that %s answers only the later publishes', (_, change, epoch) => {
  const opened = open()
  opened.receive(1)
  change(opened)
  opened.receive(2, { epoch })
  opened.publisher.report()
  expect(opened.sent()).toEqual([confirm(2, 1, epoch)])
})

test.each([true, false])('no answer follows the end of the session (the publish was safe before it: %s)', (isSafe) => {
  const { publisher, queues, receive, sent } = open()
  receive(1)
  if (isSafe) publisher.report()
  queues.close()
  publisher.report()
  expect(sent()).toEqual([])
})

test('dormancy is reported after the last answers (WINDOW-4)', () => {
  const { publisher, queues, receive, sent } = open()
  receive(1)
  publisher.report()
  queues.queueFellAsleep(7)

  expect(sent()).toEqual([confirm(1), record(KIND_PRODUCED, u64(7), u32(3), u8(0), ranges())])
})

test('dormancy is reported in a turn without answers too', () => {
  const { publisher, queues, receive, sent } = open()
  receive(1)
  publisher.report()
  sent()
  queues.queueFellAsleep(7)

  expect(sent()).toHaveLength(1)
})

test.each([
  [true, [], [confirm(1, 2)]],
  [false, [confirm(1, 2)], []],
])('the answers wait for the end of a visit only if a mirror lags: %s (VISIT-7)', (hasLaggingMirror, during, after) => {
  const { publisher, served, receive, sent } = open()
  const visit = { woken: { gate: { isShut: true } } }
  Object.assign(served.queue, { visit, mirrors: { hasLaggingMirror, noted() {} } })
  receive(1)
  publisher.report()
  visit.woken.gate.isShut = false
  receive(2)
  publisher.report()
  expect(sent()).toEqual(during)

  for (const ended of visit.whenEnded ?? []) ended()
  expect(sent()).toEqual(after)
})
