import { expect, test } from 'vitest'
import { unsupportedName } from './activemq-names.ts'

const KNOWN = { hasQueue: (name: string) => ['orders', 'ActiveMQ.Advisory.Queue'].includes(name) }

test.each([
  ['queue', 'ActiveMQ.Advisory.Queue'],
  ['queue', ' orders'],
  ['queue', 'Consumer.A.VirtualTopic.>'],
  ['topic', 'orders,other'],
  ['topic', 'prices.>'],
])('the %s %j is accepted', (kind, name) => {
  expect(unsupportedName({ kind, name }, false, KNOWN)).toBeUndefined()
})

test.each([
  ['topic', 'ActiveMQ.Advisory.Queue', 'advisory'],
  ['topic', 'Consumer.#.VirtualTopic.T', "'#'"],
  ['queue', 'prices.>', 'wildcards'],
])('%s://%s is refused (ACTIVEMQ-2)', (kind, name, reason) => {
  expect(unsupportedName({ kind, name }, true, KNOWN)).toContain(reason)
})
