import { describe, expect, test, vi } from 'vitest'
import { limitNodes, VHOST } from '../../test-support/limit-nodes.ts'
import { PublishMeters } from './publish-meters.ts'

const BYTES = 10
const meterOf = (meters) => meters.of('/', 'anna')[0]

/** Publishes as fast as the meter allows, until the returned function is called. */
function flood(meters) {
  const meter = meterOf(meters)
  const waiter = {
    messages: 1,
    bytes: BYTES,
    passed() {
      for (let count = 0; count < 1_000 && meter.isOpen(); count += 1) meter.count(1, BYTES)
      meter.wait(waiter)
    },
  }
  waiter.passed()
  return () => meter.forget(waiter)
}

describe.each([
  ['max-messages-per-second', 1],
  ['max-bytes-per-second', BYTES],
])('with %s', (limit, unit) => {
  /** Two nodes that may publish 200 messages per second together. */
  function open() {
    const cluster = limitNodes('a', 'b')
    const [a, b] = cluster.nodes.map((node) => new PublishMeters(node))
    const setRate = (rate) => cluster.setLimits(VHOST, { [limit]: rate * unit })
    setRate(200)
    const rateOf = (meters) => {
      const before = meterOf(meters).messages
      cluster.time.advance(500)
      return (meterOf(meters).messages - before) * 2
    }
    return { ...cluster, a, b, setRate, rateOf }
  }

  test('the only node with publishers gets the whole rate at once (RATESHARE-1)', () => {
    const { a, rateOf } = open()

    flood(a)

    expect(a.isOn).toBe(true)
    expect(rateOf(a)).toBeCloseTo(200, -1)
  })

  test('a node gives up half of the rate while another node is throttled too (RATESHARE-1)', () => {
    const { a, b, time, rateOf } = open()
    flood(a)

    for (let round = 0; round < 2; round += 1) {
      time.advance(50)
      const stop = flood(b)
      time.advance(50)
      expect(rateOf(a)).toBeCloseTo(100, -1)
      expect(rateOf(b)).toBeCloseTo(100, -1)

      stop()
      time.advance(3_400)
      expect(rateOf(a)).toBeCloseTo(200, -1)
    }
  })

  test.each([
    [60, 140],
    [200, 10], // Every node keeps 5 % of the rate.
  ])('a node that uses %i per second unthrottled leaves %i', (used, left) => {
    const { a, b, time, rateOf } = open()
    flood(a)

    for (let second = 0; second < 2; second += 1) {
      meterOf(b).count(used, used * BYTES)
      time.advance(1_010)
    }

    expect(b.used()).toEqual([{ owner: VHOST, used: { messagesPerSecond: used, bytesPerSecond: used * BYTES } }])
    expect(rateOf(a)).toBeCloseTo(left, -1)
  })

  test('a node that has been idle starts again with the burst of an even share (RATESHARE-1)', () => {
    const { a, time } = open()
    const stop = flood(a)
    stop()
    time.advance(4_000)
    const meter = meterOf(a)
    expect(meter.isOpen()).toBe(true)

    // The burst is a tenth of a second at half of the rate: 10 messages.
    meter.countForced(BYTES)
    meter.count(9, 9 * BYTES)

    expect(meter.isOpen()).toBe(false)
    expect(meter.reachedLimit).toEqual([limit, 200 * unit])
  })

  test('a changed rate applies to existing publishers', () => {
    const { a, time, setRate, rateOf } = open()
    flood(a)
    time.advance(50)
    const { generation } = a

    setRate(60)
    time.advance(100)

    expect(a.generation).not.toBe(generation)
    expect(rateOf(a)).toBeCloseTo(60, -1)
  })

  test('removing the rate releases a waiting publish and ends the metering', () => {
    const { a, time, setLimits } = open()
    const passed = vi.fn()
    meterOf(a).count(1_000, 1_000 * BYTES)
    meterOf(a).wait({ messages: 1, bytes: BYTES, passed })

    setLimits(VHOST, { 'max-connections': 1 })
    time.advance(20)
    expect(passed).toHaveBeenCalledOnce()
    expect(a.of('/', 'anna')).toEqual([])

    time.advance(2_000)
    expect(a.used()).toEqual([])
    expect(time.pendingTimers).toBe(0)
  })

  test('wills lock connections out for at most ten seconds (METER-3, METER-4)', () => {
    const { a, time } = open()

    for (let will = 0; will < 100; will += 1) a.countForced('/', 'anna', BYTES)
    expect(a.checkForced('/', 'anna')).toBeUndefined()

    for (let will = 0; will < 3_000; will += 1) a.countForced('/', 'anna', BYTES)
    expect(a.checkForced('/', 'anna')).toContain(limit)

    time.advance(10_000)
    expect(a.checkForced('/', 'anna')).toBeUndefined()
  })
})
