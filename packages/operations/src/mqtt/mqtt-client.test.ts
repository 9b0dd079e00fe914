import { expect, test } from 'vitest'
import {
  addPeer,
  asAnn,
  definedNode,
  disconnectPeer,
  failure,
  queue,
  recordOf,
  serveMqtt,
  succeeded,
} from '../../test-support/defined-node.ts'
import { runAction } from '../registry/run-action.ts'
import { showMqttSession } from './mqtt-client.ts'

const SESSION = { vhost: '/', clientId: 'car', user: 'ann', filters: [] }
const disconnected = (facts = {}) => ({
  lastDisconnect: { ...SESSION, atMs: 5, reason: 'timeout', connection: 'c1', ...facts },
})
const show = (context, vhost = '/') => runAction(context, showMqttSession, { vhost, clientId: 'car' })
const detailsOf = async (context) => succeeded(await show(context)).details

/** `local` and `remote` are the facts that `rabbit@a` and `rabbit@b` have about the client. */
function withClient({ local = {}, remote = {}, isStored = false }) {
  const place = definedNode({ queues: [queue('session')] })
  serveMqtt(place, {
    client: () => local,
    stored: () => (isStored ? { ...SESSION, record: recordOf(place, 'session') } : undefined),
  })
  serveMqtt(addPeer(place), { client: () => remote })
  return place
}

test('a connected session has its filters, and the messages that wait in its queue and at its connection', async () => {
  const connected = {
    ...SESSION,
    filters: [
      { filter: 'a/#', id: 0 },
      { filter: 'b', id: 7 },
    ],
    waitingCount: 2,
    inFlight: [[9, 'PUBACK']],
  }
  const place = withClient({ remote: { connected }, isStored: true })
  place.app.statistics.set(recordOf(place, 'session').uid, { messagesReady: 5 })

  expect(await detailsOf(place)).toMatchObject({
    node: 'rabbit@b',
    filters: [
      { filter: 'a/#', subscription_id: null },
      { filter: 'b', subscription_id: 7 },
    ],
    messages_waiting: 7,
    in_flight: [{ packet_id: 9, awaits: 'PUBACK' }],
    last_disconnect: null,
  })
})

test('the number of waiting messages is unknown while the queue is unavailable', async () => {
  expect(await detailsOf(withClient({ isStored: true }))).toMatchObject({ connected: false, messages_waiting: null })
})

test('an ended session is shown with the latest disconnect of any node', async () => {
  const place = withClient({ local: disconnected(), remote: disconnected({ atMs: 8 }) })

  expect(await detailsOf(place)).toMatchObject({
    name: 'car',
    messages_waiting: 0,
    last_disconnect: { at: 8, node: 'rabbit@b', reason: 'timeout' },
  })
})

test.each([
  [{ connected: SESSION }, { at: 5 }],
  [{}, null],
])(
  'a disconnect before a reconnect is the last one only while the client is connected (%#)',
  async (remote, expected) => {
    const place = withClient({ local: disconnected({ hasReconnected: true }), remote, isStored: true })

    expect(await detailsOf(place)).toMatchObject({ last_disconnect: expected })
  },
)

test('a user does not see the session of another user', async () => {
  expect(await show(asAnn(withClient({ local: disconnected({ user: 'bob' }) })))).toEqual(failure('missing'))
})

test('a user does not see the disconnect of another user with the same client id', async () => {
  const place = withClient({ local: disconnected({ user: 'bob' }), remote: { connected: SESSION } })

  expect((await detailsOf(asAnn(place))).last_disconnect).toBeNull()
})

test.each(['/', 'absent'])('an unknown client in vhost %s is missing', async (vhost) => {
  expect(await show(withClient({}), vhost)).toEqual(failure('missing'))
})

test('a client is not reported as missing while a node does not answer', async () => {
  const place = withClient({})
  disconnectPeer(place)

  expect(await show(place)).toEqual(failure('unavailable', 'rabbit@b did not answer'))
})

test.each([
  ['still runs', 'id-a:1:4', null],
  ['has restarted', 'id-a:0:4', { at: null, node: 'rabbit@a' }],
  ['is down', 'id-b:1:4', { at: null, node: 'rabbit@b' }],
])('an unrecorded disconnect is explained only by a node failure: the node %s', async (_state, owner, expected) => {
  const place = withClient({ local: { owner }, isStored: true })
  succeeded(place.app.do({ kind: 'nodeDown', node: 'id-b', incarnation: 1 }))

  expect(await detailsOf(place)).toMatchObject({ last_disconnect: expected })
})
