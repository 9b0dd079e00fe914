import { expect, test } from 'vitest'
import { MIGRATION_CONSUMER_PRIORITY, shownParameterValue } from './migration-shovel.ts'

const ADDRESSES = { 'src-uri': 'amqp://admin:secret@old.invalid', 'dest-uri': ['amqp://admin:secret@new.invalid'] }
const OWN = { ...ADDRESSES, 'src-consumer-args': { 'x-priority': MIGRATION_CONSUMER_PRIORITY } }

test.each([
  ['migrate-q', OWN],
  ['trial-of-migration-1', ADDRESSES],
])('the shovel %s is shown without credentials', (name, shovel) => {
  const shown = shownParameterValue({ component: 'shovel', name, value: JSON.stringify(shovel) })

  expect(JSON.parse(shown)).toMatchObject({ 'src-uri': 'amqp://old.invalid', 'dest-uri': ['amqp://new.invalid'] })
})

test.each([
  ['shovel', 'orders', OWN],
  ['federation-upstream', 'migrate-q', OWN],
  ['shovel', 'migrate-q', ADDRESSES],
  ['shovel', 'migrate-q', { 'src-consumer-args': { 'x-priority': 1 } }],
])("an operator's %s %s is shown unchanged: %j", (component, name, settings) => {
  const value = JSON.stringify(settings)

  expect(shownParameterValue({ component, name, value })).toBe(value)
})
