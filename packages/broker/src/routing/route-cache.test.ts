import { UNRESTRICTED } from '@warren/auth'
import { ManualTime } from '@warren/fakes'
import { NodeMemory } from '@warren/resources'
import { expect, test, vi } from 'vitest'
import { messageOf } from '../../test-support/fake-nodes/test-message.ts'
import { metadataWithQueue } from '../../test-support/queue-fakes.ts'
import { RouteCache, UnopenedQueues } from './route-cache.ts'

function open(isShared = false) {
  const { metadata, record } = metadataWithQueue()
  const access = { current: metadata, record }
  const time = new ManualTime()
  const account = new NodeMemory(time).open()
  const directory = { generation: 0, remoteCount: 0, get: (record) => ({ record }) }
  const user = { name: 'guest', tags: [], permissions: UNRESTRICTED }
  const cache = new RouteCache({ metadata: access, directory, account, clock: time }, '/', user, isShared)
  const find = (routingKey = 'q', topic = undefined) => {
    const { source } = messageOf('', { routingKey })
    return cache.find(source, 0, source.length, topic)
  }
  const routeTo = (records) => {
    access.current.router.route = (_vhost, _exchange, _key, _headers, out) => {
      out.push(...records)
      return 'routed'
    }
  }
  return { time, access, account, directory, cache, find, routeTo }
}

test('a route is cached until a snapshot replaces the metadata', () => {
  const { access, find } = open()
  const route = find()
  expect(find()).toBe(route)

  access.current = metadataWithQueue().metadata

  expect(find()).not.toBe(route)
})

test('MQTT topics with the same routing key have separate routes', () => {
  const { find } = open()
  find('a.b', 'a/b')

  expect(find('a.b', 'a.b').exactTopic).toBe('a.b')
})

test.each([true, false])('routes outlive a connection only in a shared cache: %s', (isShared) => {
  const { cache, find } = open(isShared)
  const route = find()

  cache.connectionClosed()

  expect(find() === route).toBe(isShared)
})

test('one cache takes at most a quarter of the memory for caches', () => {
  const { account, find } = open()
  account.node.setLimit('cache', 100_000)
  find()
  expect(account.bytesOf('cache'), 'a small cache is not charged').toBe(0)

  let peakBytes = 0
  for (let at = 0; at < 150; at += 1) {
    find(`key${at}`)
    peakBytes = Math.max(peakBytes, account.bytesOf('cache'))
  }

  expect(peakBytes).toBeGreaterThan(0)
  expect(peakBytes).toBeLessThanOrEqual(25_000)
})

test('ROUTE-CACHE-3: unique keys take memory only for two minutes, and a recurring key stays cached', () => {
  const { time, account, find } = open()
  const recurring = find()
  let peakBytes = 0

  for (let second = 0; second < 1_200; second += 1) {
    find(`key${second}`)
    if (second % 50 === 0) expect(find()).toBe(recurring)
    peakBytes = Math.max(peakBytes, account.bytesOf('cache'))
    time.advance(1_000)
  }

  expect(peakBytes).toBeGreaterThan(0)
  expect(peakBytes, 'about 120 routes').toBeLessThan(50_000)
})

test('ROUTE-CACHE-1: a route of the previous generation is not used once it is outdated', () => {
  const { time, directory, find } = open()
  const route = find()
  for (let key = 0; key < 100; key += 1) find(`key${key}`)
  time.advance(60_000)
  find('other')

  directory.generation += 1

  expect(find()).not.toBe(route)
})

test('ROUTE-CACHE-3: a small cache keeps its routes in one generation', () => {
  const { time, find } = open()
  const route = find()

  for (const key of ['one', 'two', 'three']) {
    time.advance(60_000)
    find(key)
  }

  expect(find()).toBe(route)
})

test('a route to a transactional exchange leaves the fast path', () => {
  const { access, find, routeTo } = open()
  routeTo([{ ...access.record, name: 'amq.transactions.x' }])

  expect(find()).toMatchObject({ isTransactional: true, isSpecial: true })
})

test.each([
  ['idle', 'generation'],
  ['remote', 'remoteCount'],
])('very many %s queues are not opened at once', (_, counter) => {
  const { access, directory, find, routeTo } = open()
  routeTo(new Array(20_000).fill(access.record))
  directory.get = (record) => {
    directory[counter] += 1
    return { record }
  }

  expect(() => find()).toThrow(UnopenedQueues)
})

test('ROUTE-CACHE-2: a very wide route looks up only the handles that have become outdated since its slices', () => {
  const { access, directory, cache, find } = open()
  const { record } = access
  const handles = new Array(70_000).fill({ kind: 'local', record })
  access.current.router.route = (_vhost, _exchange, _key, _headers, out) => {
    for (const i of handles.keys()) out[i] = record
    return 'routed'
  }
  directory.get = vi.fn(directory.get)
  expect(() => find()).toThrow(UnopenedQueues)

  handles[1] = { kind: 'local', record: { ...record } }
  handles[2] = { kind: 'local', record, isClosed: true }
  handles[3] = { kind: 'remote', record, isOutdated: true }
  handles[4] = { kind: 'remote', record, hasMoved: true }
  cache.retryWith(handles, find)
  expect(directory.get).toHaveBeenCalledTimes(4)
  expect(find().targets.length).toBe(handles.length)
})
