import { ok } from '@warren/kernel'
import { NO_VHOST } from '@warren/shovel'
import { expect, test } from 'vitest'
import { addPeer, asAnn, definedNode, failure, namesOf, succeeded } from '../../test-support/defined-node.ts'
import { runAction } from '../registry/run-action.ts'
import { federationStatus, restartFederationLink, restartShovel, shovelStatus } from './cluster-shovels.ts'

const status = (name, vhost, state = 'running') => ({ id: name, name, vhost, state, sinceMs: 0 })
const rowOf = (action, facts) => action.commands[0].output.rows([{ ...status('n', '/'), ...facts }]).rows[0]

/** The other node runs all shovels and links. */
function setUp() {
  const place = definedNode()
  const { app } = addPeer(place)
  const dynamic = [status('c', '/', 'error'), status('a', 'other'), status('b', '/')]
  app.shovelStatuses = [...dynamic, status('static', NO_VHOST)]
  app.federationLinks = { list: () => dynamic, restart: (id) => dynamic.some((link) => link.id === id) }
  return place
}

test.each([
  ['ctl', {}, ['static', 'b', 'c', 'a']],
  ['ctl', { vhost: 'other' }, ['a']],
  ['administrator', {}, ['static', 'b', 'c']],
  ['monitoring', {}, ['b', 'c']],
])('%s with %j sees the shovels %j, by vhost and name', async (tag, input, names) => {
  const context = tag === 'ctl' ? setUp() : asAnn(setUp(), tag)

  expect(namesOf(succeeded(await runAction(context, shovelStatus, input)))).toEqual(names)
})

test.each([
  [{ vhost: '/' }, ['b', 'c']],
  [{ onlyDown: true }, ['c']],
])('the federation status for %j lists %j', async (input, names) => {
  expect(namesOf(succeeded(await runAction(setUp(), federationStatus, input)))).toEqual(names)
})

test('a suspended federation link counts as down', async () => {
  const place = definedNode()
  addPeer(place).app.federationLinks = { list: () => [status('a', '/'), status('b', '/', 'suspended')] }

  expect(namesOf(succeeded(await runAction(place, federationStatus, { onlyDown: true })))).toEqual(['b'])
})

test('an unknown shovel cannot be restarted', async () => {
  expect(await runAction(setUp(), restartShovel, { vhost: '/', name: 'absent' })).toEqual(failure('missing'))
})

test.each([
  [{ id: 'a' }, ok(null)],
  [{ id: 'a', vhost: 'other' }, ok(null)],
  [{ id: 'a', vhost: '/' }, failure('missing')],
  [{ id: 'absent' }, failure('missing')],
])('a link is restarted only if it exists in the given vhost: %j', async (input, outcome) => {
  expect(await runAction(setUp(), restartFederationLink, input)).toEqual(outcome)
})

test.each([
  ['running', 'amqp10', 'amqp091'],
  ['terminated', '', ''],
])('ctl shows a %s shovel with the protocols %j and %j', (state, source, destination) => {
  expect(rowOf(shovelStatus, { state, sourceAddress: '/queues/q' })).toMatchObject({
    source_protocol: source,
    destination_protocol: destination,
  })
})

test.each([
  ['queue', { queue: 'n', upstream_queue: 'up', consumer_tag: 'tag', exchange: '', upstream_exchange: '' }],
  ['exchange', { queue: '', upstream_queue: '', consumer_tag: '', exchange: 'n', upstream_exchange: 'up' }],
])('ctl fills only the columns of a federated %s', (kind, columns) => {
  expect(rowOf(federationStatus, { kind, upstreamName: 'up', consumerTag: 'tag' })).toMatchObject(columns)
})
