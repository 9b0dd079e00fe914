import { expect, test } from 'vitest'
import { TestQueue } from '../test-support/test-queue.ts'
import { DeliveryRate } from './delivery-rate.ts'

const LIMIT = { perSecond: 10, burst: 2 }

function limitedQueue(messages: number): TestQueue {
  const queue = new TestQueue().publish(messages)
  queue.machine.rate = new DeliveryRate(LIMIT, 0)
  return queue
}

test('the next token is due one interval after the last was taken', () => {
  const rate = new DeliveryRate(LIMIT, 0)
  rate.drain(1000)

  rate.refill(1050)

  expect(rate.nextMs).toBe(1100)
})

test('a refill for an earlier time removes no token', () => {
  const rate = new DeliveryRate(LIMIT, 1000)

  rate.refill(0)

  expect(rate.isExhausted).toBe(false)
})

test('a changed limit keeps the tokens of the former rate, up to the new burst (RATE-2)', () => {
  const rate = new DeliveryRate(LIMIT, 0)
  rate.drain(0)

  rate.setLimit({ perSecond: 1, burst: 1 }, 200)
  expect(rate.isExhausted).toBe(false)

  rate.take()
  expect(rate.isExhausted).toBe(true)
})

test('a consumer receives the burst, and then one message in each interval (RATE-1)', () => {
  const queue = limitedQueue(5)
  const { sink } = queue.consume()

  queue.pump(0)
  expect(sink.received).toEqual([1, 2])
  expect(queue.machine.canPump).toBe(false)

  queue.pump(100)
  expect(sink.received).toEqual([1, 2, 3])
})

test('gets take tokens too (RATE-1)', () => {
  const queue = limitedQueue(5)

  expect(queue.get(9, 0)).toEqual([1, 2])
  expect(queue.get(9, 100)).toEqual([3])
})

test('a backlog counts as rate limited for five seconds after the next token was due', () => {
  const queue = limitedQueue(3)
  queue.get()

  expect(queue.machine.isRateLimited(5100)).toBe(true)
  expect(queue.machine.isRateLimited(5101)).toBe(false)
})

test('a queue without a limit or without messages is not rate limited', () => {
  const queue = limitedQueue(3)
  queue.get()
  queue.machine.purge()

  expect(queue.machine.isRateLimited(0)).toBe(false)
  expect(new TestQueue().publish(1).machine.isRateLimited(0)).toBe(false)
})

test('clients that found the queue empty have not waited for a token', () => {
  const queue = limitedQueue(2)
  queue.get()
  const consumer = queue.consume()
  queue.pump()

  queue.machine.removeConsumer(consumer)

  expect(queue.publish(1).machine.isRateLimited(0)).toBe(false)
})

test('no more than the burst counts as withheld', () => {
  const queue = limitedQueue(5)
  queue.consume()
  queue.machine.reach.hold()

  queue.pump()

  expect(queue.machine.withheldCount).toBe(2)
})
