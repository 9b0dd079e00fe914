/** The two features of AMQP 1.0 that `deprecated_features.permit.*` can deny. */
import { expect, test } from 'vitest'
import { BrokerCluster } from '../../../amqp/test-support/broker-cluster.ts'
import { connect } from '../../test-support/connect.ts'
import { symbolMap } from '../../test-support/test-client.ts'

test('without amqp_address_v1, only the current addresses are accepted', async () => {
  const client = await connect(await BrokerCluster.open(['a'], { allowsAddressesV1: false }))
  await client.manage('PUT', '/queues/q', {})
  for (const address of ['q', '/queue/q', '/amq/queue/q', '/topic/a', '/exchange/amq.direct/a']) {
    for (const attach of ['sender', 'receiver']) {
      client[attach](address)
      expect(await client.events()).toEqual(['refused', 'detached amqp:invalid-field'])
    }
  }
  const relay = client.sender(null)
  const ids = ['q', '/queues/q'].map((to) => client.send(relay, { properties: [null, null, to], data: 'm' }))
  expect(await client.events()).toEqual(['attached', `rejected amqp:invalid-field ${ids[0]}`, `accepted ${ids[1]}`])
})

test.each([
  [true, ['attached', 'message m'], ['rabbitmq:stream-offset-spec']],
  [false, ['attached'], []],
])('with amqp_filter_set_bug=%s, an offset without a descriptor gives %s', async (allows, events, inEffect) => {
  const client = await connect(await BrokerCluster.open(['a'], { allowsUndescribedFilters: allows }))
  await client.manage('PUT', '/queues/s', { arguments: { 'x-queue-type': 'stream' } })
  client.send(client.sender('/queues/s'), 'm')
  await client.events()
  const link = client.receiver(
    Object.assign(['/queues/s'], { 7: symbolMap({ 'rabbitmq:stream-offset-spec': 'first' }) }),
  )
  client.flow(link, 1)
  expect([await client.events(), Object.keys(client.attached[link][7])]).toEqual([events, inEffect])
})
