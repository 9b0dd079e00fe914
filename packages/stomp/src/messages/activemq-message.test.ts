import { expect, test } from 'vitest'
import { headersOf } from '../../test-support/single-node.ts'
import { activeMqOptions, applyOptions } from './activemq-message.ts'
import { propertiesOf } from './message-properties.ts'

const NOW_MS = 2e12

function apply(values) {
  const headers = headersOf(values)
  return applyOptions(propertiesOf(headers, undefined), activeMqOptions(headers), NOW_MS)
}

test.each([
  { AMQ_SCHEDULED_REPEAT: 0 },
  { AMQ_SCHEDULED_CRON: '' },
  { AMQ_SCHEDULED_REPEAT: 3, scheduledJobId: 'job' },
  { transformation: 'jms-byte' },
  { transformation: 'own' },
])('%j asks for no feature of ActiveMQ', (headers) => {
  expect(activeMqOptions(headersOf(headers))).toBeUndefined()
})

test.each([
  [{ expires: NOW_MS + 500 }, ['expires']],
  [{ expires: NOW_MS + 500, AMQ_SCHEDULED_DELAY: 1 }, ['x-deliver-at']],
  [{ expires: 60, AMQ_SCHEDULED_DELAY: 1 }, ['expires', 'x-deliver-at']],
])('a message with %j is stored with the headers %j', (headers, names) => {
  expect(apply(headers).properties.headers.map(({ name }) => name)).toEqual(names)
})

test.each([
  [100, '100'],
  [900, '500'],
])('the shorter of expiration:%i and expires applies', (expiration, stored) => {
  expect(apply({ expires: NOW_MS + 500, expiration }).properties.expiration).toBe(stored)
})

test('a message that has expired is not scheduled', () => {
  expect(apply({ expires: 1e12, AMQ_SCHEDULED_DELAY: 1 }).mode).toMatchObject({ isExpired: true, isScheduling: false })
})
