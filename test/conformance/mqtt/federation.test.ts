// An MQTT subscription pulls messages through a federated exchange.
import { startBroker } from '@warren/server'
import { apiClient } from '@warren/testkit/http'
import { until } from '@warren/testkit/nodes'
import { connectAsync } from 'mqtt'
import { expect, onTestFinished, test } from 'vitest'

test.each([true, false])('a filter with dots receives from upstream; clean session: %s', async (clean) => {
  const [upstream, local] = [
    await startBroker({ protocols: ['mqtt'] }),
    await startBroker({ http: true, protocols: ['mqtt'] }),
  ]
  const publisher = await connectAsync(upstream.urls.mqtt, { reconnectPeriod: 0 })
  const device = await connectAsync(local.urls.mqtt, { clientId: 'device', clean, reconnectPeriod: 0 })
  onTestFinished(async () => {
    for (const client of [publisher, device]) client.end(true)
    for (const broker of [local, upstream]) await broker.stop()
  })
  const api = apiClient(local)
  await api('PUT', '/parameters/federation-upstream/%2F/main', { value: { uri: upstream.url } })
  const definition = { 'federation-upstream': 'main' }
  await api('PUT', '/policies/%2F/topics', { pattern: '^amq\\.topic$', 'apply-to': 'exchanges', definition })
  const received: string[] = []
  await device.on('message', (_topic, payload) => received.push(`${payload}`)).subscribeAsync('hosts/10.0.0.7/+')
  await until('the link has the binding', async () => {
    for (const host of ['10.0.0.8', '10.0.0.7']) await publisher.publishAsync(`hosts/${host}/set`, host, { qos: 1 })
    return received.length > 0
  })
  expect(new Set(received)).toEqual(new Set(['10.0.0.7']))
})
