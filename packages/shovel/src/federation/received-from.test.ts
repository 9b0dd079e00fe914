import { longstr, plainToTable, tableToPlain } from '@warren/codec'
import { expect, test } from 'vitest'
import { boundFrom, receivedFromExchange, receivedFromQueue } from './received-from.ts'

const HERE = { name: 'here', vhost: '/' }
const THERE = { name: 'there', vhost: '/' }
const STATION = { uri: 'amqp://there', exchange: 'x', from: THERE, to: HERE, maxHops: 2 }

const headersAfter = (given: object, maxHops = 2) => {
  const properties = { headers: plainToTable(given as never) }
  const received = receivedFromExchange(properties, { ...STATION, maxHops }, true)
  return received === null ? null : tableToPlain(received.headers ?? [])
}

test('each cluster that a message came through is told, the last one first', () => {
  const before = { 'cluster-name': 'far', vhost: '/' }
  const station = { uri: 'amqp://there', exchange: 'x', redelivered: true, 'cluster-name': 'there', vhost: '/' }
  expect(headersAfter({ mine: 1, 'x-received-from': [before] })).toEqual({
    mine: 1,
    'x-received-from': [station, before],
  })
})

test('a message that was here, or has come far enough, goes no further', () => {
  expect(headersAfter({ 'x-received-from': [{ 'cluster-name': 'here', vhost: '/' }] })).toBeNull()
  expect(headersAfter({ 'x-received-from': [{ 'cluster-name': 'far', vhost: '/' }] }, 1)).toBeNull()
  expect(headersAfter({ 'x-received-from': [{ 'cluster-name': 'here', vhost: 'other' }] })).not.toBeNull()
})

test('a binding goes as far as a message may come back', () => {
  const way = { from: THERE, to: HERE, exchange: '/:x A', maxHops: 3 }
  const first = boundFrom([], way) ?? []
  expect(tableToPlain(first)).toEqual({
    'x-bound-from': [{ 'cluster-name': 'here', vhost: '/', exchange: '/:x A', hops: 3 }],
  })
  const next = { from: { name: 'far', vhost: '/' }, to: THERE, exchange: '/:x B', maxHops: 9 }
  expect(tableToPlain(boundFrom(first, next) ?? [])).toMatchObject({ 'x-bound-from': [{ hops: 2 }, { hops: 3 }] })
  expect(boundFrom(first, { ...next, from: HERE })).toBeUndefined()
  const last = plainToTable({ 'x-bound-from': [{ 'cluster-name': 'here', hops: 1 }] })
  expect(boundFrom(last, next)).toBeUndefined()
})

test('a message that goes to and fro between queues is counted, and makes no copies', () => {
  const station = { uri: 'amqp://there', queue: 'q' }
  const address = { exchange: 'e', routingKey: 'k' }
  const once = receivedFromQueue({ headers: [{ name: 'CC', value: longstr('c') }] }, station, address, false)
  const twice = receivedFromQueue(once, station, { exchange: '', routingKey: 'q' }, true)
  expect(tableToPlain(twice.headers ?? [])).toEqual({
    'x-original-cc': 'c',
    'x-original-exchange': 'e',
    'x-original-routing-key': 'k',
    'x-received-from': [{ ...station, redelivered: true, 'visit-count': 2 }],
  })
})

test('visits are counted for each upstream and queue, and entries that are not tables are dropped', () => {
  const station = { uri: 'amqp://a', queue: 'q' }
  const others = [{ ...station, uri: 'amqp://b' }, { ...station, queue: 'other' }, {}]
  const headers = plainToTable({ 'x-received-from': ['text', ...others, { ...station, 'visit-count': 4 }] })

  const received = receivedFromQueue({ headers }, station, { exchange: '', routingKey: 'q' }, false)
  expect(tableToPlain(received.headers ?? [])).toEqual({
    'x-received-from': [{ ...station, redelivered: false, 'visit-count': 5 }, ...others],
  })
})

test.each([
  [{ hops: 3, vhost: '/' }, true],
  [{}, false],
])('a binding from %j reaches an unnamed cluster: %s', (entry, isPassedOn) => {
  const way = { ...STATION, from: { name: undefined, vhost: '/' } }
  expect(boundFrom(plainToTable({ 'x-bound-from': [entry] }), way) !== undefined).toBe(isPassedOn)
})
