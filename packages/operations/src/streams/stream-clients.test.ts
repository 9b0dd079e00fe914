import { ok } from '@warren/kernel'
import { expect, test } from 'vitest'
import { asAnn, connectionFacts, definedNode } from '../../test-support/defined-node.ts'
import { runAction } from '../registry/run-action.ts'
import { listStreamClients } from './stream-clients.ts'

function withClients() {
  const place = definedNode()
  place.app.connections = [
    connectionFacts(1, 'own', 'ann'),
    connectionFacts(2, 'far', 'bob', 'other'),
    connectionFacts(3, 'amqp', 'ann'),
  ]
  place.app.streams.listStreamClients = () =>
    [1, 2].map((connectionSerial) => ({
      connectionSerial,
      publishers: [{ id: 5 }],
      consumers: [{ id: 6, activity: 'waiting' }],
    }))
  return place
}

test.each([
  ['connections', { conn_name: 'own', subscriptions: 1 }],
  ['publishers', { connection_name: 'own', publisher_id: 5 }],
  ['consumers', { connection_name: 'own', subscription_id: 6, active: false }],
])('a user sees only their own stream %s', async (what, row) => {
  expect(await runAction(asAnn(withClients()), listStreamClients, { what })).toMatchObject(ok({ rows: [row] }))
})

test('the list is limited to the given vhosts', async () => {
  expect(await runAction(withClients(), listStreamClients, { what: 'connections', vhosts: ['other'] })).toMatchObject(
    ok({ rows: [{ conn_name: 'far' }] }),
  )
})
