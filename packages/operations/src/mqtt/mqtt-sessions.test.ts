import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import {
  addPeer,
  asAnn,
  definedNode,
  failure,
  inOther,
  namesOf,
  serveMqtt,
  succeeded,
} from '../../test-support/defined-node.ts'
import { runAction } from '../registry/run-action.ts'
import { deleteMqttSession, listMqttSessions, mqttSessionsOnNode } from './mqtt-sessions.ts'

const session = (clientId, facts = {}) => ({ vhost: '/', clientId, user: 'bob', ...facts })
const persistent = (clientId) => session(clientId, { queue: `mqtt-subscription-${clientId}qos1` })

function withSessions({ connected = [], stored = [], ended = [] }, place = definedNode()) {
  const selecting = (sessions) => (selects) =>
    sessions.values().filter((each) => selects(each.vhost, each.clientId, each.queue !== undefined))
  serveMqtt(place, { connected: selecting(connected), persistent: selecting(stored), ended: selecting(ended) })
  return place
}

const list = async (context, search = {}) =>
  succeeded(await runAction(context, listMqttSessions, { vhosts: ['/'], ...search }))

test('a node that serves no clients lists the persistent sessions', async () => {
  const place = withSessions({ stored: [persistent('a')] })
  Object.assign(place.app, { servingBroker: undefined })
  expect(await list(place)).toMatchObject({ rows: [{ name: 'a' }], total: 1 })
})

test('a connected persistent session is listed and counted once, with its node', async () => {
  const place = withSessions({ stored: [persistent('a'), persistent('b')], connected: [session('c')] })
  withSessions({ connected: [persistent('b')] }, addPeer(place))

  expect(await list(place)).toMatchObject({
    rows: [
      { name: 'a', connected: false },
      { name: 'b', node: 'rabbit@b' },
      { name: 'c', node: 'rabbit@a' },
    ],
    total: 3,
    matches: 3,
  })
})

test('sessions are sorted by vhost and client id', async () => {
  const place = withSessions({
    connected: [session('d'), inOther(session('a')), session('c'), inOther(session('b')), session('e')],
  })

  expect(namesOf((await list(place, { vhosts: ['other', '/'] })).rows)).toEqual(['c', 'd', 'e', 'a', 'b'])
})

test('a limited search returns the first matches in any case, and counts all sessions of the vhost', async () => {
  const cars = [5, 3, 7, 6, 8, 1, 4].map((number) => session(`Car${number}`))
  const place = withSessions({
    connected: [...cars, session('Bus'), inOther(session('Car0'))],
    stored: [persistent('Car2')],
  })

  expect(await list(place, { contains: 'cAR', limit: 2 })).toMatchObject({
    rows: [{ name: 'Car1' }, { name: 'Car2' }],
    total: 9,
    matches: 8,
  })
})

test('a node sends no more rows than the limit', async () => {
  const place = withSessions({ connected: [session('b'), session('a')] })

  expect(await runAction(place, mqttSessionsOnNode, { vhosts: ['/'], search: { limit: 1 } })).toMatchObject(
    ok({ rows: [{ name: 'a' }] }),
  )
})

test('ended sessions are listed on request, and do not hide a new connection', async () => {
  const place = withSessions({ connected: [session('a')] })
  withSessions({ ended: [session('a'), session('b')] }, addPeer(place))

  expect(namesOf((await list(place)).rows)).toEqual(['a'])
  expect((await list(place, { includesEnded: true })).rows).toMatchObject([
    { name: 'a', connected: true },
    { name: 'b', connected: false },
  ])
})

test('the sessions of other users are not listed or counted, and do not use up the limit', async () => {
  const place = withSessions({ connected: [session('a'), session('b', { user: 'ann' })] })

  expect(await list(asAnn(place), { limit: 1 })).toMatchObject({ rows: [{ name: 'b' }], total: 1, matches: 1 })
})

test.each([
  ['/', 'unavailable'],
  ['absent', 'missing'],
])('on a paused node, deleting a session in vhost %s fails as %s', async (vhost, kind) => {
  expect(await runAction(definedNode(), deleteMqttSession, { vhost, clientId: 'a' })).toMatchObject(failure(kind))
})
