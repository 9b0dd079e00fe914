/** How `MessageDispatcher` treats each kind of target. */

import { ManualTime } from '@warren/fakes'
import { copyUnits, WORK } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { TestTracker } from '../../../test-support/queue-cluster.ts'
import { contentOf, messageOf, recordWith } from '../../../test-support/queue-fakes.ts'
import { Turn } from '../../turn.ts'
import { ResendBuffer } from '../remote/resend/resend-buffer.ts'
import { MessageDispatcher, publishingThrough } from './message-dispatcher.ts'

const QUEUE = recordWith()
const [LOG, OVERLOAD, ANSWER] = ['log', 'peer', 'answer'].map((name) => ({ name, cause: 'overload' }))
const OUTAGE = { cause: 'outage' }

const confirm = (_, tracker, seqNo) => tracker?.partDone(seqNo)
const local = (record = QUEUE) => ({ kind: 'local', record, admitTo: (targets) => targets.add({}, {}) })
const stream = (shutGate?) => ({ kind: 'stream', record: QUEUE, takesPublishes: true, publish: confirm, shutGate })

function mirrored(shutGate?) {
  const buffer = { publish: confirm, shutGate, gateUntilAnswer: () => ANSWER }
  return {
    kind: 'remote',
    record: QUEUE,
    takesPublishes: true,
    resendBuffer: Object.setPrototypeOf(buffer, ResendBuffer.prototype),
  }
}

/** `sent` has the number of targets of each record. */
function remote() {
  const sent = []
  const client = {
    targetCount: 0,
    gate: { isShut: false },
    addTarget: () => client.targetCount++,
    publish(...publish) {
      sent.push(client.targetCount)
      client.targetCount = 0
      confirm(...publish)
    },
  }
  return { kind: 'remote', record: QUEUE, client, sent }
}

/** The local log is behind. */
function node(isStopped = false) {
  const turn = new Turn(new ManualTime())
  const tracker = new TestTracker()
  const dispatcher = new MessageDispatcher(
    {
      scheduler: turn.scheduler,
      shutGate: LOG,
      publishTo: ({ admittedCount }) => ({
        count: admittedCount,
        reportTo: (to, seqNo) => admittedCount > 0 && to.partDone(seqNo),
      }),
    },
    { isEmpty: true, refusesTracked: () => false },
    { record() {} },
    { charge() {}, chargeForAll() {} },
  )
  const publishing = publishingThrough(dispatcher, {
    turn,
    metadata: { current: { router: { takeExaminedCount: () => 50 } } },
    handleOf: (target) => target,
    isStopped: () => isStopped,
  })
  const publish = (targets, message = messageOf()) =>
    dispatcher.publish(targets, targets.length, message, tracker, tracker.next())
  return { dispatcher, publishing, tracker, publish, scheduler: turn.scheduler }
}

test.each([
  ['the log, for a local queue', () => [local()], LOG],
  ['nothing, for a remote queue', () => [remote()], undefined],
  ['the log, beside an open stream', () => [local(), stream()], LOG],
  ['an outage', () => [stream(OUTAGE)], OUTAGE],
  ['an overload that follows an outage', () => [mirrored(OUTAGE), mirrored(OVERLOAD)], OVERLOAD],
  ['an overload that precedes an outage', () => [mirrored(OVERLOAD), mirrored(OUTAGE)], OVERLOAD],
  ['the log, beside an outage', () => [local(), mirrored(OUTAGE)], LOG],
  ['the answer of its only mirrored queue', () => [mirrored(OVERLOAD)], ANSWER],
])('a publisher waits for %s', (_, targets, gate) => {
  expect(node().publish(targets())).toBe(gate)
})

test.each([
  ['classic', false],
  ['quorum', true],
])('a transient message for a %s queue becomes persistent: %s', (type, expected) => {
  const message = messageOf(contentOf(), false)
  node().publish([local(recordWith({ settings: { type } }))], message)

  expect(message.isPersistent).toBe(expected)
})

test('without a disc node, only persistent publishes that want a confirm are refused', () => {
  const { dispatcher, publish, tracker } = node()
  dispatcher.refusesConfirms = true
  publish([local()])
  publish([local()], messageOf(contentOf(), false))
  dispatcher.publish([local()], 1, messageOf(), undefined, 0)

  expect(tracker.state).toBe('na')
  expect(dispatcher.refused).toBe(1)
})

test.each([
  ['stream', stream],
  ['mirrored queue', mirrored],
])('a %s that takes no publishes causes a nack', (_, target) => {
  const { publish, tracker } = node()
  publish([{ ...target(), takesPublishes: false }])

  expect(tracker.state).toBe('n')
})

test.each([
  [2, [2]],
  [65_535, [65_535]],
  [65_536, [65_535, 1]],
])('%i queues of one peer get the fewest records', (count, expected) => {
  const { publish, tracker, scheduler } = node()
  const target = remote()
  publish(Array(count).fill(target))

  expect(target.sent).toEqual(expected)
  expect(tracker.state).toBe('a')
  expect(scheduler.units, 'each target is charged').toBeGreaterThanOrEqual(count)
})

test('a publish that an admission causes does not clear the refusal of the outer publish', () => {
  const { publish, tracker } = node()
  publish([
    { ...remote(), isDown: true },
    { ...local(), admitTo: () => publish([]) },
  ])

  expect(tracker.state).toBe('an')
})

describe("the broker's own publishers", () => {
  test.each([
    ['local queue', local, true],
    ['mirrored queue', mirrored, true],
    ['remote queue', remote, false],
    ['stream', stream, false],
  ])('know whether this node keeps a copy for a %s', (_, target, expected) => {
    expect(node().publishing.keepsCopy(target())).toBe(expected)
  })

  test('are refused once the application stops', () => {
    const { publishing, tracker } = node(true)
    publishing.publisherTo([local()])(messageOf(), tracker, 1)

    expect(tracker.state).toBe('n')
    expect(publishing.keepsCopy(local())).toBe(false)
  })

  test.each([
    ['partDone', 'a'],
    ['partFailed', 'n'],
  ])('get the outcome %s of a named publish to a stream', (outcome, state) => {
    const { publishing, tracker } = node()
    const publishAs = vi.fn()
    publishing.streamPublisherTo({ ...stream(), publishAs }, 'name', 5)(messageOf(), tracker, 1)
    publishAs.mock.calls[0][3][outcome](0, { cause: 'leaderUnreachable' })

    expect(tracker.state).toBe(state)
  })
})

test('an internal publish is charged for its routing, and for each remote target and copy', () => {
  const { publishing, scheduler } = node()
  publishing.publisherTo([local(), remote(), mirrored()])(messageOf(contentOf({}, '', 10_000)), undefined, 0)

  const perTarget = WORK.target + WORK.record + copyUnits(10_000)
  expect(scheduler.units).toBe(WORK.internalPublish + 50 * WORK.binding + 2 * perTarget)
})

test('a publish without a confirm is split if its targets exceed one record', () => {
  const target = remote()
  node().dispatcher.publish(Array(65_536).fill(target), 65_536, messageOf(), undefined, 0)

  expect(target.sent).toEqual([65_535, 1])
})
