import { MessageRef, NO_TTL } from '@warren/kernel'
import { expect, test } from 'vitest'
import { DeferredParts } from '../../../confirm-parts.ts'
import { ReplaySender } from './publish-replay.ts'
import { ResendSlab } from './unconfirmed-publishes.ts'

const MIB = 2 ** 20

/** The peer receives 100 publishes of 1 MiB, and has not answered the first one. */
function behindUnansweredPublish() {
  const buffer = Buffer.alloc(2 * MIB)
  const slabs = {
    count: 0,
    grownRings: new Set(),
    adopt: () => ++slabs.count && new ResendSlab(buffer),
    give: () => slabs.count--,
  }
  const writer = { buffer, offset: 0, begin: () => {}, end: () => {}, endWithMessage: () => {} }
  const metadata = { current: { member: () => undefined } }
  const sender = new ReplaySender({ lane: { writer }, metadata, incarnation: 1, track: () => 1 }, slabs, { nowMs: 0 })
  const message = new MessageRef()
  message.begin(Buffer.alloc(MIB), 0, MIB, true, MIB, 0, NO_TTL)
  const outcome = new DeferredParts()
  outcome.expect(0, 1)

  for (let number = 1; number <= 100; number += 1) {
    sender.publish([1], 1, message, number === 1 ? outcome : undefined, 0)
    sender.received(number)
  }
  return { sender, slabs, outcome }
}

test.each([
  ['a confirm', (sender) => sender.partDone(1), false],
  ['a refusal', (sender) => sender.partFailed(1, { cause: 'leaderUnreachable' }), true],
  ['the end of the session', (sender) => sender.closed(), true],
])('REPLAY-4: the copies behind an unanswered publish are limited, and %s still settles it', (_, end, hasFailed) => {
  const { sender, slabs, outcome } = behindUnansweredPublish()
  expect(slabs.count).toBe(0)
  expect(outcome.isSettled).toBe(false)

  end(sender)

  expect(outcome.isSettled).toBe(true)
  expect(outcome.failure !== undefined).toBe(hasFailed)
})

test.each([
  ['a working session', true, 1, []],
  ['a session whose peer has stopped reporting', true, 3, ['maintenance']],
  ['a broken session', false, 0, ['maintenance']],
])(
  'a stop during %s records an unreported publish as dropped only if it may be lost',
  (_, wasOpen, ticks, expected) => {
    const buffer = Buffer.alloc(MIB)
    const slabs = {
      grownRings: new Set(),
      take: () => new ResendSlab(buffer),
      adopt: () => new ResendSlab(buffer),
      give() {},
    }
    const writer = { buffer, offset: 0, begin() {}, end() {}, endWithMessage() {} }
    const metadata = { current: { member: () => undefined } }
    const causes = []
    const refusals = { record: ({ cause }) => causes.push(cause) }
    const sender = new ReplaySender(
      { lane: { writer, isOpen: true }, metadata, refusals, waiting: { keep: () => false } },
      slabs,
      { nowMs: 0 },
    )
    const message = new MessageRef()
    message.begin(Buffer.alloc(MIB / 2), 0, MIB / 2, true, MIB / 2, 0, NO_TTL)
    sender.publish([1], 1, message, undefined, 0)
    for (let tick = 0; tick < ticks; tick += 1) sender.tick()

    sender.closed()
    sender.drop(wasOpen)

    expect(causes).toEqual(expected)
  },
)

/** A sender with an open session, whose peer leads the queues 1 and 2. */
function withOpenSession() {
  const buffer = Buffer.alloc(MIB)
  const slab = () => new ResendSlab(buffer)
  const slabs = { grownRings: new Set(), take: slab, adopt: slab, give() {}, keepSpare() {} }
  const lane = { writer: { buffer, offset: 0, begin() {}, end() {}, endWithMessage() {} }, isOpen: true }
  const causes = []
  const refusals = { record: ({ cause }) => causes.push(cause) }
  const metadata = { current: { member: () => undefined } }
  const sender = new ReplaySender({ lane, metadata, refusals, track: () => 1, scheduleFlush() {} }, slabs, { nowMs: 0 })
  const message = new MessageRef()
  message.begin(Buffer.alloc(100), 0, 100, true, 100, 0, NO_TTL)
  function loseQueue(uids, state = 'running', isLost = true) {
    for (const uid of [uids].flat()) sender.queueDeleted({ uid, name: 'q', state, settings: {} }, isLost)
    sender.deletionsApplied()
  }
  const publish = (uids, tracker) => sender.publish([uids].flat(), [uids].flat().length, message, tracker, 0)
  return { sender, lane, causes, loseQueue, publish }
}

test('REPLAY-10: a peer that stops in order has time to report the publishes for its lost queue', () => {
  const { sender, causes, loseQueue, publish } = withOpenSession()
  publish(1)
  loseQueue(1)

  sender.tick()
  sender.received(1)
  for (let tick = 0; tick < 5; tick += 1) sender.tick()

  expect(causes).toEqual([])
})

test('REPLAY-10: no report is awaited for the lost queue of a peer that was declared unreachable', () => {
  const { sender, causes, loseQueue, publish } = withOpenSession()
  publish(1)
  loseQueue(1, 'down')

  sender.received(1) // The peer resumes, and skips the publish.

  expect(causes).toEqual(['leaderUnreachable'])
})

test('REPLAY-10: a restarted peer does not hide the drop for each of its lost queues', () => {
  const { sender, causes, loseQueue, publish } = withOpenSession()
  publish([1, 2])
  sender.closed()
  sender.opened()

  loseQueue([1, 2])
  sender.received(1)

  expect(causes).toEqual(['leaderUnreachable', 'leaderUnreachable'])
})

test('REPLAY-10: the deletion of a queue that is down is a drop once the session has ended', () => {
  const { sender, lane, causes, loseQueue, publish } = withOpenSession()
  publish(1)
  loseQueue(1, 'down', false)
  for (let tick = 0; tick < 5; tick += 1) sender.tick()
  expect(causes).toEqual([])

  lane.isOpen = false
  sender.tick()

  expect(causes).toEqual(['queueDeleted'])
})

test('REPLAY-10: the late answer for a lost queue settles no other publish', () => {
  const { sender, loseQueue, publish } = withOpenSession()
  const [lost, others] = [new DeferredParts(), new DeferredParts()]
  lost.expect(0, 1)
  publish(1, lost)
  loseQueue(1)
  for (let tick = 0; tick < 3; tick += 1) sender.tick()
  expect(lost.failure?.cause).toBe('leaderUnreachable')
  sender.received(1)

  // One of these publishes takes the slot of the first, for any size of the ring up to their number.
  others.expect(0, 1_024)
  for (let number = 2; number <= 1_025; number += 1) publish(2, others)
  sender.partFailed(1, { cause: 'leaderUnreachable' })

  expect(others.failure).toBeUndefined()
})
