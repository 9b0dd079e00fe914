import { contentFrontEnd } from '@warren/codec'
import { NO_TTL } from '@warren/kernel'
import { describe, expect, test, vi } from 'vitest'
import { contentOf } from '../../../../../test-support/queue-fakes.ts'
import { RecordedLane, record, u8, u32, u64 } from '../../../../../test-support/wire-records.ts'
import {
  DELIVER_FROM_REPLICA,
  DELIVER_HAS_FAILURES,
  DELIVER_HAS_TTL,
  DELIVER_REDELIVERED,
  KIND_DELIVER,
} from '../../../records/wire/peer-codec.ts'
import { ALL_CREDIT, FIRST_WINDOW_BYTES, WINDOW_BYTES } from '../client/remote-consumer.ts'
import { PeerConsumer } from './peer-consumer.ts'
import { UnackedMessages } from './unacked-messages.ts'

const CONTENT = contentOf()
const READS_ALL = { usesCredit: true }
const delivery = (flags, ...fields) => record(KIND_DELIVER, u32(1), u64(5), u8(flags), ...fields)

/** The consumer's node has a replica of the queue. */
function subscribe(fields = {}) {
  const lane = new RecordedLane()
  const excess = { bytes: 0 }
  const unacked = new UnackedMessages({ mirrors: { isAt: () => true } })
  const consumer = new PeerConsumer({
    record: { consumerId: 1, noAck: false, prefetch: 0, ...fields },
    lane,
    unacked,
    excess,
    scheduleFlush: lane.scheduleFlush,
  })
  consumer.handle = { creditAvailable() {}, afterDeliveries: (done) => done() }
  const deliverFromReplica = (bytes) => consumer.deliver(5, false, CONTENT, 0, bytes, true)
  return { consumer, lane, excess, deliverFromReplica }
}

test.each([
  [{}, false],
  [{ prefetch: 5 }, true],
  [{ noAck: true, usesCredit: true }, false],
])('a consumer with %j regains credit by settlements: %s', (fields, expected) => {
  expect(subscribe(fields).consumer.isCreditedWhenSettled).toBe(expected)
})

describe('a delivery', () => {
  test.each([
    [
      'has its TTL and failures',
      READS_ALL,
      900,
      3,
      delivery(DELIVER_HAS_TTL | DELIVER_HAS_FAILURES, u64(900), u32(3), CONTENT),
    ],
    ['omits the fields that its message lacks', READS_ALL, NO_TTL, undefined, delivery(0, CONTENT)],
    ['omits the failures without link credit', {}, 900, 3, delivery(DELIVER_HAS_TTL, u64(900), CONTENT)],
  ])('%s', (_, fields, ttlMs, failures, expected) => {
    const { consumer, lane } = subscribe(fields)
    consumer.deliver(5, false, CONTENT, 0, CONTENT.length, false, ttlMs, undefined, failures)

    expect(lane.sent()).toEqual([expected])
  })

  test('from the replica has only the size of its content', () => {
    const { lane, deliverFromReplica } = subscribe()
    deliverFromReplica(300)

    expect(lane.sent()).toEqual([delivery(DELIVER_FROM_REPLICA, u32(300))])
  })

  test.each([
    [1, delivery(DELIVER_REDELIVERED | DELIVER_FROM_REPLICA, u32(CONTENT.length))],
    [ALL_CREDIT, delivery(DELIVER_REDELIVERED, CONTENT)],
  ])('of a returned message has its content only after a rewind (withdrawn: %i)', (withdrawn, expected) => {
    const { consumer, lane } = subscribe()
    consumer.withdraw(withdrawn)
    consumer.credit(withdrawn, 0)
    consumer.deliver(5, true, CONTENT, 0, CONTENT.length, true)

    expect(lane.sent()).toEqual([expected])
  })

  test('with changed headers has them in place of the stored ones', () => {
    const { consumer, lane } = subscribe()
    const changed = contentOf({ added: 1 })
    consumer.deliver(
      5,
      false,
      CONTENT,
      0,
      CONTENT.length,
      false,
      NO_TTL,
      changed.subarray(0, contentFrontEnd(changed, 0)),
    )

    expect(lane.sent()).toEqual([delivery(0, changed)])
  })

  test.each([
    [65_536, true, true],
    [300, true, false],
    [65_536, false, false],
  ])('of %i bytes, from the replica (%s), leaves credit on a congested lane: %s', (bytes, isAsStored, hasCredit) => {
    const { consumer, lane } = subscribe()
    consumer.deliver(5, false, Buffer.alloc(100 + bytes), 100, 100 + bytes, isAsStored)
    lane.isCongested = true

    expect(consumer.hasCredit()).toBe(hasCredit)
  })
})

test('only the bytes beyond the window count as excess (PEERSERVER-5)', () => {
  const { consumer, excess, deliverFromReplica } = subscribe()
  deliverFromReplica(WINDOW_BYTES - 100)
  deliverFromReplica(400)
  expect(excess.bytes).toBe(300)

  consumer.credit(0, 100)
  expect(excess.bytes).toBe(200)

  consumer.credit(0, 500)
  consumer.credit(0, 500)
  expect(excess.bytes).toBe(0)

  consumer.removed()
  expect(excess.bytes).toBe(0)
})

test('a removed consumer returns its excess once', () => {
  const { consumer, excess, deliverFromReplica } = subscribe()
  deliverFromReplica(WINDOW_BYTES + 100)
  consumer.removed()
  consumer.removed()

  expect(excess.bytes).toBe(0)
})

describe('a drain', () => {
  test.each([
    ['waits for byte credit', 3, [WINDOW_BYTES - 1, 1], 0],
    ['ends when the link credit is used up', 2, [WINDOW_BYTES - 1, 1], 1],
    ['does not wait for a window that it may exceed', 3, [WINDOW_BYTES], 1],
  ])('%s', (_, credit, sizes, calls) => {
    const { consumer, deliverFromReplica } = subscribe({ usesCredit: true })
    const done = vi.fn()
    consumer.credit(credit, 0)
    for (const bytes of sizes) deliverFromReplica(bytes)
    consumer.afterDeliveries(done)
    expect(done).toHaveBeenCalledTimes(calls)

    consumer.credit(0, 100)
    consumer.credit(0, 100)
    expect(done).toHaveBeenCalledOnce()
  })

  test('waits for a congested lane', () => {
    const { consumer, lane } = subscribe()
    const done = vi.fn()
    lane.isCongested = true
    consumer.hasCredit()
    consumer.afterDeliveries(done)
    expect(done).not.toHaveBeenCalled()

    lane.isCongested = false
    consumer.resume()
    expect(done).toHaveBeenCalledOnce()
  })
})

test('a peer that sets the window starts with a small one, can close it, and exceeds only a full one', () => {
  const { consumer, excess, deliverFromReplica } = subscribe({ setsWindow: true })
  deliverFromReplica(FIRST_WINDOW_BYTES)
  expect(consumer.hasCredit(), 'at the first window').toBe(false)
  consumer.credit(0, FIRST_WINDOW_BYTES, 0)
  expect(consumer.hasCredit(), 'with a closed window').toBe(false)

  consumer.credit(0, 0, WINDOW_BYTES)
  deliverFromReplica(WINDOW_BYTES)
  expect(consumer.hasCredit(), 'beyond the full window').toBe(true)
  consumer.credit(0, 0, 1)
  expect(consumer.hasCredit(), 'beyond a reduced window').toBe(false)

  consumer.removed()
  expect(excess.bytes).toBe(0)
})
