import type { Finding } from '@warren/operations/types'
import { expect, test } from 'vitest'
import { findingText } from './finding-text.ts'

const told = (type: string, facts: Finding['facts']) =>
  findingText({
    type: type as Finding['type'],
    facts,
    severity: 'warning',
    since: null,
    object: { kind: 'queue', vhost: '/', name: 'q' },
  })

test('each finding has a title with its figures, and advice', () => {
  expect(told('no_consumers', { messages_ready: 1, last_consumer: null }).title).toBe('no consumers, 1 message ready')
  const slow = { published_per_second: 41, acknowledged_per_second: 38, consumers: 1, consumers_needed: 2 }
  expect(told('slow_consumers', { ...slow, ms_per_message: 2600 })).toEqual({
    title: 'consumers are too slow: 41/s published, 38/s acknowledged',
    advice: 'Each consumer acknowledges a message every 2.6 s. Keeping up needs 2 consumers; there is 1.',
  })
  const holders = [{ consumer_tag: 'c1', user: 'anna', messages: 20, held_ms: 180_000 }]
  expect(told('stuck', { messages_unacknowledged: 20, holders }).advice).toContain(
    'c1 of user anna has had 20 unacknowledged for 3 min.',
  )
  expect(told('steady', { messages: 5, growth_per_second: -1, empty_in_seconds: 240 }).title).toBe(
    'draining: empty in 4 min at the current rate',
  )
})

test('an empty queue is not described as filling', () => {
  expect(told('steady', { messages: 0, growth_per_second: 9, full_in_seconds: 300 }).title).toBe(
    'healthy: the queue is empty',
  )
})

test('slow consumers with several messages at a time are described by the time until the acknowledgement', () => {
  const slow = { consumers: 1, consumers_needed: 3, ms_per_message: 70, ms_until_ack: 700, messages_unacknowledged: 10 }
  expect(told('slow_consumers', slow).advice).toBe(
    'A message takes about 700 ms from delivery to acknowledgement, with 10 unacknowledged at a time. Keeping up needs 3 consumers; there is 1.',
  )
})

test('slow consumers with a prefetch of 1 get advice about round trips', () => {
  const slow = { consumers: 1, consumers_needed: 2, ms_per_message: 40, one_at_a_time: true }
  expect(told('slow_consumers', slow).advice).toContain(
    '40 ms. Keeping up needs 2 consumers; there is 1. With a prefetch of 1, every message waits',
  )
})

test('a finding of a newer node is shown as it is', () => {
  expect(told('too_hot', { degrees: 90 })).toEqual({ title: 'too hot', advice: '{"degrees":90}' })
  expect(told('constructor', {}).title).toBe('constructor')
})

test('the replicas of any queue type are counted with their leader', () => {
  const titleOf = (inSync: number) => told('replicas_out_of_sync', { mirrors_in_sync: inSync, mirrors_wanted: 2 }).title
  expect(titleOf(1)).toBe('2 of 3 replicas are in sync')
  expect(titleOf(0)).toBe('1 of 3 replicas is in sync')
})
