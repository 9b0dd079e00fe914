/** How a `PeerLane` shares the turns with other work. */

import { ManualTime } from '@warren/fakes'
import { inputUnits, Scheduler, SILENT_LOG } from '@warren/kernel'
import { BufferPool } from '@warren/storage'
import { expect, test } from 'vitest'
import { batchOf, record, u64 } from '../../../../test-support/wire-records.ts'
import { KIND_HISTORY } from './peer-codec.ts'
import { PeerLane } from './peer-lane.ts'

function opened() {
  const time = new ManualTime({ soonIsTimer: true })
  const scheduler = new Scheduler(time)
  const held = new Map()
  const listener = { opened() {}, closed() {}, record: () => true }
  const lanes = { send: () => true, holdWindow: (peer, isHeld) => held.set(peer, isHeld) }
  const lane = new PeerLane({
    peer: 'b',
    buffers: new BufferPool(),
    lanes,
    lineage: () => 5,
    random: { below: () => 0 },
    timers: time,
    scheduler,
    log: SILENT_LOG,
    listener,
  })
  const receive = (...records) => lane.batch(batchOf(77, 1, ...records))
  lane.up()
  receive(record(KIND_HISTORY, u64(5)))
  time.advance(0)
  return { lane, time, scheduler, held, listener, receive }
}

test("records beyond the peer's share wait for later turns, while the window stops the peer", () => {
  const { lane, time, scheduler, held, listener, receive } = opened()
  const wasHeld = []
  listener.record = () => wasHeld.push(held.get('b')) > 0
  scheduler.sliceUnits = 4
  receive(...Array(100).fill(record(99)))
  expect(lane.hasParked).toBe(true)
  expect(scheduler.current, 'later work is not charged to the peer').toBe(scheduler.broker)

  time.advance(0)
  expect(wasHeld).toHaveLength(100)
  expect(wasHeld.at(-1)).toBe(true)
  expect(held.get('b')).toBe(false)
})

test('a large record is charged by its size', () => {
  const { scheduler, receive } = opened()
  const { units } = scheduler
  receive(record(99, Buffer.alloc(60_000)))

  expect(scheduler.units - units).toBeGreaterThanOrEqual(inputUnits(60_000))
})

test('a record in slices is spread over several turns (PEERLANE-6)', () => {
  const { lane, time, scheduler } = opened()
  const turns = []
  lane.continueRecord(() => turns.push(scheduler.turn) < 20)
  time.advance(0)

  expect(new Set(turns).size).toBeGreaterThan(1)
})

test.each(['resume', 'reset'])('parked records no longer count towards the limit after a %s', (method) => {
  const { lane, time, listener, receive } = opened()
  const batch = batchOf(77, 1, record(99, Buffer.alloc(1_048_576)))

  // Together the batches exceed the limit of 32 MiB, at which a reset would drop the parked records.
  for (let i = 0; i < 33; i += 1) {
    listener.record = () => false
    lane.batch(batch)
    expect(lane.hasParked).toBe(true)

    listener.record = () => true
    lane[method]()
    receive(record(KIND_HISTORY, u64(5)))
    time.advance(0)
  }
})

test('the window stops a peer whose records wait for metadata before they reach their limit', () => {
  const { lane, time, held, listener, receive } = opened()
  const receiveMib = (count: number) => {
    for (let i = 0; i < 16 * count; i += 1) receive(record(KIND_HISTORY, Buffer.alloc(65_536)))
    time.advance(0)
  }
  listener.record = () => false

  receiveMib(7)
  expect(held.get('b')).not.toBe(true)

  receiveMib(2)
  expect(held.get('b')).toBe(true)

  listener.record = () => true
  lane.resume()
  time.advance(0)
  expect([lane.hasParked, held.get('b')]).toEqual([false, false])
})
