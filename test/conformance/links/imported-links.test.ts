// An import of another cluster's export takes no message from the links that run there.

import { type Broker, startBroker } from '@warren/server'
import { take, withChannel } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

async function start(): Promise<Broker> {
  const broker = await startBroker({ http: true })
  onTestFinished(() => broker.stop())
  return broker
}

async function ask({ httpUrl }: Broker, method: string, path: string, body?: object) {
  const response = await fetch(`${httpUrl}/api${path}`, {
    method,
    headers: { authorization: `Basic ${btoa('guest:guest')}` },
    ...(body && { body: JSON.stringify(body) }),
  })
  const text = await response.text()
  expect(response.ok, text).toBe(true)
  return { value: text === '' ? undefined : JSON.parse(text), warning: response.headers.get('x-warren-warning') }
}

function reach(broker: Broker, wanted: string): Promise<void> {
  return until(`the shovel and the federation link are ${wanted}`, async () => {
    const [shovel] = (await ask(broker, 'GET', '/shovels')).value
    const [link] = (await ask(broker, 'GET', '/federation-links')).value
    return shovel?.state === wanted && link?.status === wanted
  })
}

test('imported links leave all messages to the original ones, until they are resumed (SUSPEND-3)', async () => {
  const [central, original, copy] = [await start(), await start(), await start()]
  const shovel = { 'src-uri': central.url, 'src-queue': 'orders', 'dest-uri': 'amqp://', 'dest-queue': 'orders' }
  await ask(original, 'POST', '/definitions', {
    parameters: [
      { vhost: '/', component: 'shovel', name: 'orders', value: shovel },
      { vhost: '/', component: 'federation-upstream', name: 'central', value: { uri: central.url } },
    ],
    global_parameters: [{ name: 'cluster_name', value: 'production' }],
    policies: [{ vhost: '/', name: 'news', pattern: '^news$', definition: { 'federation-upstream': 'central' } }],
    queues: [{ vhost: '/', name: 'reader' }],
    exchanges: [{ vhost: '/', name: 'news', type: 'fanout' }],
    bindings: [{ vhost: '/', source: 'news', destination: 'reader', destination_type: 'queue' }],
  })
  await reach(original, 'running')

  const exported = (await ask(original, 'GET', '/definitions')).value
  const file = { ...exported, global_parameters: [{ name: 'cluster_name', value: 'production' }] } // As RabbitMQ's.
  expect((await ask(copy, 'POST', '/definitions', file)).warning).toContain("'ctl resume_links'")
  await reach(copy, 'suspended')

  const bodies = Array.from({ length: 10 }, (_, at) => String(at))
  await withChannel(central, async (channel) => {
    for (const body of bodies) channel.publish('news', '', Buffer.from(body))
    for (const body of bodies) channel.sendToQueue('orders', Buffer.from(body))
    await channel.waitForConfirms()
  })
  await withChannel(original, async (channel) => {
    for (const queue of ['reader', 'orders'])
      for (const body of bodies) expect(String((await take(channel, queue)).content)).toBe(body)
  })

  expect((await ask(copy, 'DELETE', '/suspended-links')).value).toEqual({ resumed: 2, warnings: [] })
  await reach(copy, 'running')
})
