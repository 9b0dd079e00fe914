import { COMMIT_QUEUE, MQTT_RETAINED_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { isStorageQueue } from './queue-purpose.ts'

test.each([
  [COMMIT_QUEUE, true],
  [MQTT_RETAINED_QUEUE, true],
  ['amq.delayed.x', true],
  ['orders', false],
])('%s only stores messages: %s', (name, isStorage) => {
  expect(isStorageQueue({ name })).toBe(isStorage)
})
