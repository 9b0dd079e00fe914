import { expect, test } from 'vitest'
import { parseDestination } from './destination.ts'

const KNOWN = { hasQueue: (name) => ['a%20b', 'topic://old'].includes(name), hasExchange: () => false }
const parse = (text) => parseDestination(text, 'topics', KNOWN)

test.each([
  ['/topic/a%20b', 'topics', 'a b'],
  ['/queue/c%20d', '', 'c d'],
  ['/queue/%FF', '', '%FF'],
  ['topic://old', '', 'topic://old'],
  ['/exchange/amq.topic/k', 'topics', 'k'],
])('%s has the exchange %j and the routing key %j', (text, exchange, routingKey) => {
  expect(parse(text)).toMatchObject({ exchange, routingKey })
})

test('a name has 1 to 255 bytes', () => {
  expect(() => parse('/queue/')).toThrow('the name is empty')
  expect(parse('q'.repeat(255)).routingKey).toHaveLength(255)
  expect(() => parse('q'.repeat(256))).toThrow('exceeds 255 bytes')
})
