import { Reader, Sections } from '@warren/amqp10-codec'
import { expect, test } from 'vitest'
import { fieldList } from '../../test-support/single-node.ts'
import { messageOf } from '../../test-support/test-client.ts'
import { ActiveMqFields } from './activemq-fields.ts'

function read(message, isForwarded = false) {
  const bytes = messageOf({ ...message, data: 'm' })
  const sections = new Sections()
  sections.scan(bytes, 0, bytes.length)
  const fields = new ActiveMqFields()
  fields.read(sections, isForwarded)
  return {
    delayMs: fields.delayMs,
    group: fields.group < 0 ? undefined : new Reader().reset(bytes, fields.group).value().value,
  }
}

test.each([
  [{ AMQ_SCHEDULED_DELAY: '250' }, 250],
  [{ AMQ_SCHEDULED_DELAY: null }, 0],
  [{ AMQ_SCHEDULED_DELAY: 250, scheduledJobId: 'job' }, 0],
  [{ AMQ_SCHEDULED_PERIOD: 0, AMQ_SCHEDULED_REPEAT: null, AMQ_SCHEDULED_CRON: '' }, 0],
])('the application properties %j delay a message by %i ms', (application, delayMs) => {
  expect(read({ application }).delayMs).toBe(delayMs)
})

test.each([
  [{ JMSXGroupID: 'own' }, 'own'],
  [{ JMSXUserID: 'user' }, 'standard'],
])('with %j beside group-id, the group is %s', (application, group) => {
  expect(read({ properties: fieldList({ 10: 'standard' }), application }).group).toBe(group)
})

test('only a forwarded message may carry a request for repetition', () => {
  const message = { annotations: { 'x-opt-delivery-repeat': 2 } }

  expect(() => read(message)).toThrow('not repeated')
  expect(() => read(message, true)).not.toThrow()
})
