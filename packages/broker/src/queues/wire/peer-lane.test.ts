import { LANE_PREFIX_BYTES } from '@warren/cluster'
import { SeededRandom, SILENT_LOG } from '@warren/kernel'
import { BufferPool } from '@warren/storage'
import { ManualTime } from '@warren/testkit/fakes'
import { expect, test, vi } from 'vitest'
import { PeerLane } from './peer-lane.ts'

/** One end of a lane. Its only batches are greetings, each of which has one record. */
function end(seed: number) {
  const sent: Buffer[] = []
  const listener = { opened() {}, closed() {}, writable() {}, record: vi.fn(() => true) }
  const lane = new PeerLane({
    buffers: new BufferPool(),
    peer: 'peer',
    lanes: { send: (_, batch) => sent.push(Buffer.from(batch.subarray(LANE_PREFIX_BYTES))) > 0 },
    lineage: () => 0,
    random: new SeededRandom(seed),
    timers: new ManualTime(),
    log: SILENT_LOG,
    listener,
  })
  lane.up()
  return { lane, sent, record: listener.record }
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
