import { expect, test } from 'vitest'
import { hashOf, parseAddress } from './address.ts'

test('any queue name survives a round trip through the URL', () => {
  for (const name of ['tasks', 'a/b %2F', '<b>x</b> ünï/%2F', '?tab=x#', 'ب/🐇', ' ']) {
    const hash = hashOf(['queues', '/', name], { tab: 'messages' })
    expect(parseAddress(hash)).toEqual({ path: ['queues', '/', name], query: { tab: 'messages' } })
  }
})

test('RabbitMQ URLs are parsed the same way', () => {
  expect(parseAddress('#/queues/%2F/tasks').path).toEqual(['queues', '/', 'tasks'])
  expect(parseAddress('#/queues/shop/a%2Fb%20%252F').path).toEqual(['queues', 'shop', 'a/b %2F'])
  const connection = '127.0.0.1:53260 -> 127.0.0.1:5672'
  expect(hashOf(['connections', connection])).toBe('#/connections/127.0.0.1%3A53260%20-%3E%20127.0.0.1%3A5672')
  expect(parseAddress(hashOf(['channels', `${connection} (1)`])).path).toEqual(['channels', `${connection} (1)`])
  expect(parseAddress('#/').path).toEqual([])
  expect(parseAddress('').path).toEqual([])
})

test('a stray percent sign is kept literally', () => {
  expect(parseAddress('#/queues/%2F/100%').path).toEqual(['queues', '/', '100%'])
})

test('empty query values are omitted', () => {
  expect(hashOf(['queues'], { vhost: undefined, name: '', sort: '-messages' })).toBe('#/queues?sort=-messages')
})
