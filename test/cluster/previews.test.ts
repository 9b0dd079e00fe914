// What a change would do, before anybody makes it; through either node, over HTTP and with ctl.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

let cluster: ApiCluster
beforeAll(async () => {
  cluster = await startApiCluster(2)
  for (const name of ['orders.eu', 'orders.us', 'mails'])
    await cluster.ask(1, `/queues/%2F/${name}`, 'PUT', { durable: true })
  const publish = { routing_key: 'orders.eu', properties: {}, payload: 'x', payload_encoding: 'string' }
  for (let i = 0; i < 3; i += 1) await cluster.ask(1, '/exchanges/%2F/amq.default/publish', 'POST', publish)
  await cluster.ask(1, '/users/anna', 'PUT', { password: 'anna', tags: 'management' })
  await cluster.ask(1, '/permissions/%2F/anna', 'PUT', { configure: '', write: '^amq\\.topic$', read: '^mails$' })
  await cluster.ask(1, '/topic-permissions/%2F/anna', 'PUT', { exchange: 'amq.topic', write: '^eu\\.', read: '' })
})
afterAll(() => cluster.close())

test('a policy shows what it would do to each queue, and sets nothing', async () => {
  const policy = {
    name: 'p',
    pattern: '^orders',
    definition: { 'max-length': 1, 'ha-mode': 'all' },
    'apply-to': 'queues',
  }
  await cluster.ask(1, '/policies/%2F/old', 'PUT', {
    pattern: 'us$',
    definition: { expires: 60_000 },
    'apply-to': 'queues',
  })
  for (const via of [1, 2]) {
    const { value } = await cluster.ask(via, '/policy-preview/%2F', 'POST', policy)
    const after = { policy: 'p', definition: policy.definition }
    const mirror = `adds a mirror on ${cluster.node(2).name}`
    expect(value).toMatchObject({
      total: 1,
      rivals: ['old'],
      items: [
        { object: { name: 'orders.eu' }, before: { policy: null }, after, effects: [mirror, 'drops 2 messages'] },
      ],
    })
  }
  const stronger = await cluster.ask(1, '/policy-preview/%2F', 'POST', { ...policy, priority: 1 })
  expect(stronger.value).toMatchObject({ total: 2, rivals: [] })
  expect((await cluster.ask(1, '/policies/%2F/p')).status).toBe(404)
  expect((await cluster.ask(1, '/queues/%2F/orders.eu?columns=messages,policy')).value).toEqual({
    messages: 3,
    policy: null,
  })
  expect((await cluster.ask(1, '/policy-preview/%2F', 'POST', { ...policy, pattern: '(' })).status).toBe(400)
  expect((await cluster.fetch(1, '/policy-preview/%2F', { method: 'POST', body: policy, user: 'anna' })).status).toBe(
    401,
  )
  const shown = await cluster.node(2).mustCtl('policy_preview', 'p', '^mails', '{"max-length":9}', '-q')
  expect(shown).toContain('mails')
})

test('a policy that stays as it is changes none of its queues and exchanges', async () => {
  const policy = { name: 'same', pattern: '^(mails|amq.fanout)$', definition: { 'max-length': 9 }, 'apply-to': 'all' }
  const preview = async (body: object) => (await cluster.ask(2, '/policy-preview/%2F', 'POST', body)).value
  expect(await preview(policy)).toMatchObject({ total: 2, changed: 2 })
  await cluster.ask(1, '/policies/%2F/same', 'PUT', policy)
  expect(await preview(policy)).toMatchObject({ total: 2, changed: 0 })
  expect(await preview({ ...policy, definition: { 'max-length': 8 } })).toMatchObject({ total: 2, changed: 2 })
  expect(await preview({ ...policy, pattern: '^mails$' })).toMatchObject({
    total: 2,
    changed: 1,
    items: [{ object: { name: 'amq.fanout' }, after: { policy: null } }, { object: { name: 'mails' } }],
  })
  await cluster.ask(1, '/policies/%2F/same', 'DELETE')
})

test('the preview names the node that gets a mirror', async () => {
  const policy = { name: 'mirrors', pattern: '^mails$', definition: { 'ha-mode': 'all' }, priority: 9 }
  const { items } = (await cluster.ask(2, '/policy-preview/%2F', 'POST', policy)).value
  await cluster.ask(1, '/policies/%2F/mirrors', 'PUT', policy)
  const { slave_nodes: mirrors } = (await cluster.ask(1, '/queues/%2F/mails')).value
  await cluster.ask(1, '/policies/%2F/mirrors', 'DELETE')

  expect(mirrors).toHaveLength(1)
  expect(items[0].effects).toContain(`adds a mirror on ${mirrors[0]}`)
})

test('a permission is checked, and the line named that decides', async () => {
  const check = async (question: object, user = 'guest') =>
    (await cluster.fetch(2, '/permission-check', { method: 'POST', body: { vhost: '/', ...question }, user })).json()
  const anna = { user: 'anna', action: 'write', object: 'amq.topic' }
  const topic = { kind: 'topic_permission', pattern: '^eu\\.' }
  expect(await check({ ...anna, routing_key: 'eu.paid' })).toEqual({ allowed: true, by: topic })
  expect(await check({ ...anna, routing_key: 'us.paid' }, 'anna')).toEqual({ allowed: false, by: topic })
  expect(await check({ ...anna, object: 'mails' })).toMatchObject({ allowed: false, by: { kind: 'permission' } })
  expect(await check({ ...anna, action: 'read', object: 'mails' })).toMatchObject({ allowed: true })
  expect(await check({ ...anna, user: 'nobody' })).toMatchObject({ allowed: false, by: { kind: 'no_user' } })
  expect(await check({ ...anna, user: 'guest' }, 'anna')).toMatchObject({ error: 'not_authorised' })
  const preview = await cluster.ask(1, '/permission-preview', 'POST', { vhost: '/', read: '^orders', write: 'direct' })
  expect(preview.value).toEqual({
    read: { queues: ['orders.eu', 'orders.us'], exchanges: [], total: 2 },
    write: { queues: [], exchanges: ['amq.direct'], total: 1 },
  })
  expect(await cluster.node(1).mustCtl('permission_check', 'anna', 'read', 'mails', '-q')).toContain('"allowed": true')
})

test('definitions are compared before they are imported', async () => {
  const document = {
    vhosts: [{ name: '/' }, { name: 'new' }],
    users: [{ name: 'anna', password: 'another', tags: 'management' }],
    permissions: [{ user: 'anna', vhost: 'new', configure: '', write: '', read: '' }],
    policies: [{ vhost: '/', name: 'old', pattern: 'us$', 'apply-to': 'queues', definition: { expires: 60_000 } }],
    queues: [
      { vhost: '/', name: 'mails', durable: true, auto_delete: false, arguments: {} },
      { vhost: '/', name: 'orders.eu', durable: true, auto_delete: false, arguments: { 'x-max-length': 5 } },
      { vhost: 'new', name: 'q', durable: true, auto_delete: false, arguments: {} },
      { vhost: 'absent', name: 'q', durable: true, auto_delete: false, arguments: {} },
    ],
    bindings: [{ vhost: '/', source: 'amq.direct', destination: 'mails', destination_type: 'queue', routing_key: 'k' }],
  }
  for (const via of [1, 2]) {
    const { value } = await cluster.ask(via, '/definitions-compare', 'POST', document)
    expect(value).toMatchObject({
      totals: { create: 4, change: 1, keep: 1, refuse: 1, same: 3 },
      create: [
        { section: 'vhosts', name: 'new' },
        { section: 'permissions' },
        { section: 'queues' },
        { section: 'bindings' },
      ],
      change: [{ section: 'users', name: 'anna', after: { password: 'another one' } }],
      keep: [{ section: 'queues', name: '/ orders.eu', before: { arguments: {} } }],
      refuse: [{ name: 'absent q' }],
    })
  }
  expect((await cluster.ask(1, '/vhosts/new')).status).toBe(404)
  const exported = (await cluster.ask(1, '/definitions')).value
  const same = (await cluster.ask(1, '/definitions-compare', 'POST', exported)).value
  expect(same).toMatchObject({ totals: { create: 0, change: 0, keep: 0, refuse: 0 } })
  const ofVhost = (await cluster.ask(1, '/definitions/%2F')).value
  expect((await cluster.ask(1, '/definitions-compare/%2F', 'POST', ofVhost)).value).toMatchObject({
    totals: { create: 0, change: 0, keep: 0, refuse: 0 },
  })
  const file = join(cluster.folder, 'compared.json')
  writeFileSync(file, JSON.stringify(document))
  expect(await cluster.node(1).mustCtl('compare_definitions', file, '-q')).toContain('refuse\tqueues\tabsent q')
})

test('objects are found by a part of their names, as far as the user may see them', async () => {
  const find = async (text: string, user = 'guest') => (await cluster.fetch(2, `/search?q=${text}`, { user })).json()
  expect(await find('ORDERS')).toMatchObject([{ kind: 'queue', vhost: '/', name: 'orders.eu' }, { name: 'orders.us' }])
  expect(await find('anna')).toEqual([{ kind: 'user', vhost: null, name: 'anna' }])
  expect(await find('anna', 'anna')).toEqual([])
  expect(await cluster.node(2).mustCtl('search', 'mail', '-q')).toContain('queue\t/\tmails')
})

test('who publishes to a queue is told by where their messages go', async () => {
  const client = await connect(cluster.node(2).uri)
  const channel = await client.createConfirmChannel()
  await channel.bindQueue('mails', 'amq.topic', 'mail.#')
  channel.publish('amq.topic', 'mail.new', Buffer.from('x'))
  await channel.waitForConfirms()
  for (const via of [1, 2])
    expect((await cluster.ask(via, '/queues/%2F/mails/publishers')).value).toMatchObject([
      { user: 'guest', exchange: 'amq.topic', routing_key: 'mail.new', publish: 1, node: cluster.node(2).name },
    ])
  expect((await cluster.ask(1, '/queues/%2F/orders.us/publishers')).value).toEqual([])
  expect(await cluster.node(1).mustCtl('publishers', 'mails', '-q')).toContain('mail.new')
  await client.close()
})
