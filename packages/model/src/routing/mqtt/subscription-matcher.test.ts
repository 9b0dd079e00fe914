import { plainToTable } from '@warren/codec'
import { expect, test } from 'vitest'
import { clusterAfter, DELAYED, deleteExchange, exchangeWith } from '../../builders.arbitrary.ts'
import { bind, declareQueue, exchangeName, type Replica, toQueue, vhost } from '../../metadata.arbitrary.ts'
import { routedNames } from '../routes.arbitrary.ts'
import { FilterIndex } from './filter-index.ts'
import { keyOfLevels, MQTT_FILTER_ARGUMENT } from './subscription-bindings.ts'

const SESSIONS = ['mqtt-subscription-a', 'mqtt-subscription-b']
const GROUP = '$share/g/t'

function subscription(session: string, filter: string) {
  return bind('x', toQueue(session), keyOfLevels(filter), plainToTable({ [MQTT_FILTER_ARGUMENT]: filter }))
}

function subscribed(filter: string, exchange = exchangeWith('x', 'topic')): Replica {
  return clusterAfter([exchange, ...SESSIONS.flatMap((name) => [declareQueue(name), subscription(name, filter)])])
}

test('two topics with the same routing key reach different subscribers', () => {
  const replica = subscribed('a.b/c')

  expect(routedNames(replica, 'x', 'a.b.c', { exactTopic: 'a.b/c' })).toEqual(SESSIONS)
  expect(routedNames(replica, 'x', 'a.b.c', { exactTopic: 'a/b.c' })).toEqual([])
})

test('unsubscribing leaves the other subscribers of the filter', () => {
  const replica = subscribed('t')

  replica.do({ ...subscription(SESSIONS[0], 't'), kind: 'unbind' })

  expect(routedNames(replica, 'x', 't')).toEqual([SESSIONS[1]])
})

test('an ordinary subscription makes no session a member of a group', () => {
  expect(subscribed('t').metadata.hasMqttGroupMember(vhost, 't')).toBe(false)
})

test('a group has members until the last session unsubscribes', () => {
  const replica = subscribed(GROUP)

  for (const session of SESSIONS) {
    expect(replica.metadata.hasMqttGroupMember(vhost, GROUP)).toBe(true)
    replica.do({ ...subscription(session, GROUP), kind: 'unbind' })
  }

  expect(replica.metadata.hasMqttGroupMember(vhost, GROUP)).toBe(false)
  expect(replica.do(deleteExchange('x')).changed).toBe(true)
})

test.each([
  exchangeWith('x', 'topic'),
  exchangeWith('x', 'x-delayed-message', DELAYED),
  exchangeWith('x', 'direct', { 'x-super-stream': true }),
])('deleting a $type exchange removes the members of its groups', (exchange) => {
  const replica = subscribed(GROUP, exchange)
  expect(replica.metadata.hasMqttGroupMember(vhost, GROUP)).toBe(true)

  replica.do(deleteExchange('x'))

  expect(replica.metadata.hasMqttGroupMember(vhost, GROUP)).toBe(false)
})

test('local subscriptions are routed until they end', () => {
  const replica = clusterAfter()
  const source = { vhost, exchange: exchangeName('amq.topic') }
  const filters = new FilterIndex<number>()
  filters.set('t', 1)

  replica.metadata.router.setLocalSubscriptions(source, { filters, queue: replica.declareQueue('q') })
  expect(routedNames(replica, 'amq.topic', 't')).toEqual(['q'])

  replica.metadata.router.setLocalSubscriptions(source)
  expect(routedNames(replica, 'amq.topic', 't')).toEqual([])
})

test('local subscriptions to a missing exchange are ignored', () => {
  const { router } = clusterAfter().metadata

  expect(() => router.setLocalSubscriptions({ vhost, exchange: exchangeName('missing') })).not.toThrow()
})
