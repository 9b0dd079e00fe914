import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { PublishMeter } from './publish-meter.ts'

function open(messagesPerSecond: number, bytesPerSecond = Number.POSITIVE_INFINITY) {
  const time = new ManualTime()
  const rates = { messagesPerSecond, bytesPerSecond }
  const meter = new PublishMeter({ kind: 'vhost', name: '/' }, rates, rates, {
    clock: time,
    timers: time,
    throttled() {},
  })
  const pass = (ms: number): void => {
    for (let passed = 0; passed < ms; passed += 1) time.advance(1)
  }
  return { meter, pass }
}

test('a rate of 0 lets nothing pass', () => {
  const { meter, pass } = open(0)
  pass(2_000)
  expect(meter.isOpen()).toBe(false)
})

test('a new publish does not overtake a waiting one, although the bucket has tokens (METER-2)', () => {
  const { meter, pass } = open(1_000)
  meter.count(100, 0)
  meter.wait({ messages: 1, bytes: 0, passed() {} })
  pass(3)
  expect(meter.isOpen()).toBe(false)
  pass(3)
  expect(meter.isOpen()).toBe(true)
})

test('a publish that is larger than the bucket passes, and the next one waits for its bytes', () => {
  const { meter, pass } = open(Number.POSITIVE_INFINITY, 1_000)
  expect(meter.isOpen()).toBe(true)
  meter.count(1, 3_100)
  pass(2_990)
  expect([meter.isOpen(), meter.reachedLimit]).toEqual([false, ['max-bytes-per-second', 1_000]])
  pass(20)
  expect(meter.isOpen()).toBe(true)
})

test('publishers that always have more get even parts of the rate', () => {
  const { meter, pass } = open(10_000)
  const counts = [0, 0, 0]
  const publish = (publisher: number): void => {
    for (; meter.isOpen(); counts[publisher] += 1) meter.count(1, 0)
    meter.wait({ messages: 1, bytes: 0, passed: () => publish(publisher) })
  }
  meter.count(1_000, 0)
  for (const publisher of counts.keys()) publish(publisher)
  pass(3_000)
  expect(Math.min(...counts)).toBeGreaterThan(9_000)
})

test('with both rates set, the reached limit is the one whose tokens are used up', () => {
  const { meter } = open(1_000, 1_000)

  meter.count(1, 100)

  expect(meter.reachedLimit).toEqual(['max-bytes-per-second', 1_000])
})

test('a higher rate ends a long pause early', () => {
  const { meter, pass } = open(0)
  meter.wait({ messages: 1, bytes: 0, passed() {} })

  meter.setRates({ messagesPerSecond: 1_000, bytesPerSecond: 1_000 })
  pass(20)

  expect(meter.hasWaiters).toBe(false)
})

test('the time before a change of the rate counts at the old rate', () => {
  const { meter, pass } = open(0)
  pass(100)

  meter.setRates({ messagesPerSecond: 1_000, bytesPerSecond: 1_000 })

  expect(meter.isOpen()).toBe(false)
})
