import { expect, test } from 'vitest'
import { tableLines } from './exposition.ts'
import { NODE_METRICS } from './node-metrics.ts'

test.each([
  [90_500, '90.5'],
  [-250, '-0.25'],
  [0, '0'],
])('a clock that is %s ms ahead has a rabbitmq_clock_offset_seconds of %s', (clockAheadMs, value) => {
  const table = NODE_METRICS.filter(({ name }) => name === 'clock_offset_seconds')

  const text = [...tableLines('rabbitmq_', table, [{ labels: '', subject: { snapshot: { clockAheadMs } } }])].join('')

  expect(text).toContain('# TYPE rabbitmq_clock_offset_seconds gauge\n')
  expect(text).toContain(`\nrabbitmq_clock_offset_seconds ${value}\n`)
})
