// The files in testdata/ are unchanged exports of one RabbitMQ 4.2.5: by its HTTP API, of its vhost `shop`, and by rabbitmqctl.
import { readFileSync } from 'node:fs'
import { type BrokerOptions, startBroker } from '@warren/server'
import { connect } from 'amqplib'
import { expect, onTestFinished, test } from 'vitest'
import { dryRunClient } from '../http/effects/dry-run-client.ts'

const SETTLED = { timeout: 20_000 }

const exported = (kind: string) =>
  JSON.parse(readFileSync(new URL(`testdata/rabbitmq-4.2.5-${kind}-export.json`, import.meta.url), 'utf8'))
const namesOf = (items: readonly { name: string }[]) => items.map(({ name }) => name).sort()

async function start(settings: BrokerOptions['settings'] = {}) {
  const broker = await startBroker({ http: true, settings })
  onTestFinished(() => broker.stop())
  return { broker, api: dryRunClient(broker) }
}

test.each(['http', 'ctl'])('the %s export of a cluster is imported whole, and its objects work', async (kind) => {
  const { broker, api } = await start()
  const file = exported(kind)
  if (kind === 'ctl') {
    expect((await api.send('POST', '/definitions', file)).json.reason).toContain('does not export internal exchanges')
    file.exchanges.push(exported('http').exchanges.find(({ internal }) => internal))
  }

  const effects = await api.dryRun('POST', '/definitions', file)
  expect(effects.summary.join(' ')).toContain('queues (5), exchanges (3), bindings (5)')
  expect(namesOf(await api.must('GET', '/vhosts')), 'after the dry run').toEqual(['/'])
  expect((await api.confirmed(effects, 'POST', '/definitions', file)).status).toBe(204)

  const own = await api.must('GET', '/definitions')
  const original = exported('http')
  for (const section of [
    'users',
    'permissions',
    'topic_permissions',
    'parameters',
    'policies',
    'queues',
    'exchanges',
    'bindings',
  ]) {
    expect(own[section], section).toEqual(
      expect.arrayContaining(original[section].map((item) => expect.objectContaining(item))),
    )
  }
  expect((await api.must('GET', '/global-parameters/owner')).value).toEqual({ team: 'shop' })
  expect(await api.must('GET', '/vhosts/shop')).toMatchObject({
    description: 'Orders of the Zürich shop',
    default_queue_type: 'quorum',
  })
  expect(await api.must('GET', '/queues/shop/orders.eu')).toMatchObject({ type: 'quorum', policy: 'dead-letters' })
  expect(await api.must('GET', '/queues/shop/events')).toMatchObject({ type: 'stream', policy: 'retention' })

  const login = { hostname: '127.0.0.1', port: broker.port, username: 'shop-app', password: 'grün', vhost: 'shop' }
  const connection = await connect(login)
  const channel = await connection.createConfirmChannel()
  channel.publish('orders', 'eu.paid', Buffer.from('order'), { headers: { audited: true } })
  await channel.waitForConfirms()
  await connection.close()
  for (const queue of ['shop/orders.eu', 'shop/events', 'archive/orders']) {
    await expect
      .poll(async () => (await api.must('GET', `/queues/${queue}`)).messages, { ...SETTLED, message: queue })
      .toBe(1)
  }
  expect((await api.dryRun('POST', '/definitions', file)).summary).toContain('The import changes nothing.')
})

test("one vhost takes its own part of a cluster's export, or the whole export of another vhost", async () => {
  const { api } = await start()
  for (const vhost of ['archive', 'staging']) await api.must('PUT', `/vhosts/${vhost}`)

  await api.must('POST', '/definitions/archive', exported('http'))
  expect(namesOf(await api.must('GET', '/queues'))).toEqual(['orders'])
  expect(await api.must('GET', '/vhost-limits')).toEqual([])

  const refused = await api.send('POST', '/definitions/staging', exported('http'))
  expect(refused).toMatchObject({ status: 400, json: { reason: expect.stringContaining("but not 'staging'") } })

  await api.must('POST', '/definitions/staging', exported('vhost'))
  expect(namesOf(await api.must('GET', '/queues/staging'))).toEqual(['events', 'failed', 'orders.eu', 'outbox'])
})

test("a file that exceeds the node's limit on queues changes nothing", async () => {
  const { api } = await start({ cluster_queue_limit: 5 })
  await api.must('PUT', '/vhosts/other')
  await api.must('PUT', '/queues/other/q', { durable: true })
  const before = await api.must('GET', '/definitions')

  const refused = await api.send('POST', '/definitions', exported('http'))

  expect(refused.json.reason).toMatch(/^queue 'events' in vhost 'shop': .*queue limit in cluster \(5\) is reached$/)
  expect(await api.must('GET', '/definitions')).toEqual(before)
})

test('a file may refer to the default user of a vhost that it creates', async () => {
  const { api } = await start({ 'default_users.app.vhost_pattern': '^new$', 'default_users.app.password': 'secret' })
  const permissions = [{ user: 'app', vhost: '/', configure: '', write: '', read: '.*' }]

  await api.must('POST', '/definitions', { vhosts: [{ name: 'new' }], permissions })

  expect(await api.must('GET', '/permissions/%2F/app')).toEqual(permissions[0])
})
