// The history of changes on real nodes: every protocol, ctl and HTTP, after the loss of a node and after a restart.
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { LocalNode, localNodes, nodeNumber, PROTOCOLS, until } from '@warren/testkit/nodes'
import { extractRelease, hasReleasedCommit, LAST_RELEASE } from '@warren/testkit/stored-data'
import mqtt from 'mqtt'
import { connect as connectStream } from 'rabbitmq-stream-js-client'
import rhea from 'rhea'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'

const WAIT_MS = 90_000
const USERS = ['amqp091', 'amqp10', 'mqtt', 'stomp', 'stream', 'http']

describe('three nodes', () => {
  let cluster: ApiCluster
  const folder = mkdtempSync(join(tmpdir(), 'warren-changes-'))
  const events = []
  const changes = async (via, query, user = 'guest') =>
    (await (await cluster.fetch(via, `/changes?${query}`, { user })).json()).changes
  const audit = () =>
    readdirSync(join(folder, 'audit'))
      .flatMap((file) => readFileSync(join(folder, 'audit', file), 'utf8').split('\n'))
      .filter((line) => line.includes('"event":"change"'))
      .map((line) => JSON.parse(line))

  /** The queue is led by node 1, and has two messages. */
  async function fill(name, type = 'classic') {
    await cluster.ask(1, `/queues/%2F/${name}`, 'PUT', { durable: true, arguments: { 'x-queue-type': type } })
    await publishTwo(name)
  }

  async function publishTwo(queue) {
    const connection = await open(cluster.node(1).uri)
    const channel = await connection.createConfirmChannel()
    for (const body of ['a', 'b']) channel.sendToQueue(queue, Buffer.from(body))
    await channel.waitForConfirms()
    await connection.close()
  }

  /** Each client connects to node 3, as the user that has the name of its protocol. */
  const REMOVALS = {
    async amqp091(node) {
      await Promise.all([fill('purged'), fill('deleted')])
      const connection = await open(node.uri.replaceAll('guest', 'amqp091'))
      const channel = await connection.createChannel()
      await channel.purgeQueue('purged')
      await channel.deleteQueue('deleted')
      await connection.close()
    },
    async amqp10(node) {
      await fill('by-amqp10')
      const login = { host: '127.0.0.1', port: node.options.amqpPort, username: 'amqp10', password: 'amqp10' }
      const connection = rhea.create_container().connect({ ...login, reconnect: false })
      const pair = { name: 'pair', source: '/management', target: '/management', snd_settle_mode: 1 }
      const receiver = connection.open_receiver(pair)
      await once(receiver, 'receiver_open')
      await new Promise((flowSent) => setImmediate(flowSent))
      const sender = connection.open_sender(pair)
      await once(sender, 'sendable')
      sender.send({
        message_id: 'id',
        subject: 'DELETE',
        to: '/queues/by-amqp10/messages',
        reply_to: '$me',
        body: null,
      })
      expect((await once(receiver, 'message'))[0].message.subject).toBe('200')
      connection.close()
      await once(connection, 'connection_close')
    },
    async mqtt(node) {
      const options = { reconnectPeriod: 0, clientId: 'sensor', username: 'mqtt', password: 'mqtt' }
      const url = `mqtt://127.0.0.1:${node.port('mqtt')}`
      const persistent = await mqtt.connectAsync(url, { ...options, clean: false })
      await persistent.subscribeAsync('t', { qos: 1 })
      await persistent.endAsync()
      await publishTwo('mqtt-subscription-sensorqos1')
      await (await mqtt.connectAsync(url, { ...options, clean: true })).endAsync()
    },
    async stomp(node) {
      const socket = connect(node.port('stomp'), '127.0.0.1').setEncoding('utf8')
      const headers = 'id:1\ndestination:/topic/t\ndurable:true\nauto-delete:false\nx-queue-name:by-stomp\nreceipt:1'
      const frames = [
        'CONNECT\naccept-version:1.2\nlogin:stomp\npasscode:stomp',
        `SUBSCRIBE\n${headers}`,
        `UNSUBSCRIBE\n${headers}`,
      ]
      for (const frame of frames) {
        socket.write(`${frame}\n\n\0`)
        expect((await once(socket, 'data'))[0]).toMatch(/^\s*(CONNECTED|RECEIPT)/)
      }
      socket.destroy()
    },
    async stream(node) {
      await fill('by-stream', 'stream')
      const login = { username: 'stream', password: 'stream', vhost: '/' }
      const client = await connectStream({ hostname: '127.0.0.1', port: node.port('stream'), ...login })
      await client.deleteStream({ stream: 'by-stream' })
      await client.close()
    },
    async http() {
      await fill('by-http')
      expect((await cluster.fetch(3, '/queues/%2F/by-http', { method: 'DELETE', user: 'http' })).status).toBe(204)
    },
    async ctl(node) {
      await fill('by-ctl')
      await node.mustCtl('purge_queue', 'by-ctl')
    },
  }
  const EXPECTED = [
    ['amqp091', 'amqp091', 'purge', 'purged', 2],
    ['amqp091', 'amqp091', 'delete', 'deleted', 2],
    ['amqp10', 'amqp10', 'purge', 'by-amqp10', 2],
    ['mqtt', 'mqtt', 'delete', 'mqtt-subscription-sensorqos1', 2],
    ['stomp', 'stomp', 'delete', 'by-stomp', 0],
    ['stream', 'stream', 'delete', 'by-stream', 2],
    ['http', 'http', 'delete', 'by-http', 2],
    ['rmq-cli', 'ctl', 'purge', 'by-ctl', 2],
  ]
  const removals = async (via) =>
    (await changes(via, 'kind=queue&outcome=ok'))
      .filter(({ name, action }) => ['delete', 'purge'].includes(action) && EXPECTED.some((row) => row[3] === name))
      .map(({ user, protocol, action, name, messages }) => [
        user,
        protocol.replace(/^mqtt.*/, 'mqtt'),
        action,
        name,
        messages,
      ])

  beforeAll(async () => {
    writeFileSync(join(folder, 'warren.conf'), `log.audit.dir = ${join(folder, 'audit')}\n`)
    cluster = await startApiCluster(3, ['--config', join(folder, 'warren.conf')], PROTOCOLS)
    const users = USERS.map((name) => ({ name, password: name, tags: ['management'] }))
    const permissions = USERS.map((user) => ({ user, vhost: '/', configure: '.*', write: '.*', read: '.*' }))
    expect((await cluster.ask(1, '/definitions', 'POST', { users, permissions })).status).toBeLessThan(300)
    await cluster.node(1).mustCtl('rabbitmq-plugins', 'enable', 'rabbitmq_event_exchange')
    const watcher = await open(cluster.node(1).uri)
    const channel = await watcher.createChannel()
    const { queue } = await channel.assertQueue('', { exclusive: true })
    await channel.bindQueue(queue, 'amq.rabbitmq.event', 'queue.#')
    await channel.consume(queue, ({ fields, properties }) =>
      events.push({ key: fields.routingKey, ...properties.headers }),
    )
    for (const remove of Object.values(REMOVALS)) await remove(cluster.node(3))
  }, 300_000)
  afterAll(async () => {
    await cluster?.close()
    rmSync(folder, { recursive: true })
  })

  test('the audit log and the event exchange have the same facts, once', async () => {
    const [{ connection }] = await changes(1, 'name=deleted&action=delete')
    expect(connection).toMatch(/^127\.0\.0\.1:\d+ -> /)
    await until('the audit log is written', () =>
      ['deleted', 'by-ctl'].every((name) => audit().filter((line) => line.name === name).length > 1),
    )
    expect(audit().filter(({ name, action }) => name === 'deleted' && action === 'delete')).toMatchObject([
      { user: 'amqp091', address: '127.0.0.1', connection, messages: 2, outcome: 'ok' },
    ])
    const by = {
      user_who_performed_action: 'amqp091',
      peer_host: '127.0.0.1',
      connection_name: connection,
      messages: 2,
    }
    expect(
      events.filter(({ name, key }) => ['deleted', 'purged'].includes(name) && key !== 'queue.created'),
    ).toMatchObject([
      { key: 'queue.purged', name: 'purged', ...by },
      { key: 'queue.deleted', name: 'deleted', ...by },
    ])
  })

  test('an import, a refusal and a deletion of selected messages name their operator', async () => {
    expect(await changes(2, 'kind=user&name=stomp')).toMatchObject([
      { action: 'create', user: 'guest', protocol: 'http', address: '127.0.0.1', client: 'POST /api/definitions' },
    ])
    await fill('selected')
    await cluster.node(2).ctl('delete_queue', 'selected', '--if-empty')
    await cluster.node(2).mustCtl('move_messages', 'selected', '--delete', '--first', '1')
    await expect
      .poll(() => changes(2, 'name=selected&user=rmq-cli'), { timeout: WAIT_MS })
      .toMatchObject([
        { action: 'purge', messages: 1, client: 'move_messages' },
        { action: 'delete', outcome: 'refused', error: 'notEmpty' },
      ])
  })

  test('a refused HTTP request has one entry, whichever check refuses it', async () => {
    const ask = async (user, method, path, body?) =>
      expect((await cluster.fetch(2, path, { user, method, body })).status, path).toBeGreaterThanOrEqual(400)
    await fill('guarded')
    await cluster.ask(1, '/vhosts/closed', 'PUT', {})
    await cluster.ask(1, '/users/reader', 'PUT', { password: 'reader', tags: 'management' })
    await cluster.ask(1, '/permissions/%2F/reader', 'PUT', { configure: '', write: '', read: '' })

    await ask('nobody', 'DELETE', '/queues/%2F/guarded') // Neither this nor the dry run has an entry.
    await ask('reader', 'DELETE', '/dry-run/queues/%2F/guarded')
    await ask('reader', 'DELETE', '/queues/%2F/guarded') // By the session.
    await ask('reader', 'POST', '/queues/%2F/guarded/pause', {}) // By the action's permission.
    await ask('reader', 'DELETE', '/queues/%2F/absent/contents')
    await ask('reader', 'PUT', '/policies/%2F/guarded', { pattern: '', definition: { 'max-length': 1 } })
    await ask('reader', 'DELETE', '/users/guest')
    await ask('reader', 'DELETE', '/migration')
    await ask('reader', 'DELETE', '/queues/closed/guarded')
    await ask('reader', 'DELETE', '/queues/invented/guarded')
    await ask('guest', 'PUT', '/exchanges/%2F/invalid', { durable: 'perhaps' })
    await ask('guest', 'PUT', '/permissions/%2F/reader', { configure: '(', write: '', read: '' })
    const conflicting = { name: 'guarded', vhost: '/', durable: true, arguments: { 'x-max-length': 1 } }
    await ask('guest', 'PUT', '/migration', { definitions: { queues: [conflicting] } })
    await ask('guest', 'PUT', '/vhosts/last', { default_queue_type: 'cat' })

    const refused = async () =>
      (await changes(2, 'outcome=refused'))
        .filter(({ protocol }) => protocol === 'http')
        .map(({ user, action, kind, vhost, name, error }) => `${user} ${action} ${kind} ${vhost} ${name} ${error}`)
        .reverse()
    await expect
      .poll(refused, { timeout: WAIT_MS })
      .toEqual([
        'reader delete queue / guarded accessRefused',
        'reader change queue / guarded accessRefused',
        'reader purge queue / absent notFound',
        'reader set policy / guarded accessRefused',
        'reader delete user null guest accessRefused',
        'reader change cluster null  accessRefused',
        'reader delete queue null guarded accessRefused',
        'reader delete queue null guarded notFound',
        'guest create exchange / invalid rejected',
        'guest set permission / reader invalidRegex',
        'guest change cluster null  conflict',
        'guest create vhost null last rejected',
      ])
    expect(await changes(2, 'outcome=refused&user=reader&limit=1')).toMatchObject([
      { detail: "vhost 'invented'", address: '127.0.0.1', client: 'DELETE /api/queues/:vhost/:name' },
    ])
  })

  test('automatic deletions name their cause', async () => {
    const connection = await open(cluster.node(2).uri)
    const channel = await connection.createChannel()
    await channel.assertQueue('expiring', { expires: 1 })
    await channel.assertQueue('exclusive', { exclusive: true })
    await channel.assertQueue('auto', { autoDelete: true })
    await channel.cancel((await channel.consume('auto', () => {})).consumerTag)
    await connection.close()
    const causes = async () => (await changes(1, 'action=delete')).map(({ name, cause }) => `${name} ${cause}`)
    const expected = ['expiring expired', 'exclusive connection_closed', 'auto auto_delete']
    await expect.poll(causes, { timeout: WAIT_MS }).toEqual(expect.arrayContaining(expected))
    expect((await changes(1, 'action=delete&lasting=true')).map(({ name }) => name)).not.toContain('auto')
  })

  test("a user sees neither other vhosts, nor users, nor other users' addresses", async () => {
    const [path, all] = ['/vhosts/other', { configure: '.*', write: '.*', read: '.*' }]
    const secrets = () => changes(2, 'name=secret', 'http')
    await cluster.ask(1, path, 'PUT', {})
    await cluster.ask(1, '/queues/other/secret', 'PUT', { durable: true })
    expect(await secrets()).toEqual([])
    expect((await cluster.fetch(2, '/changes/other', { user: 'http' })).status).toBe(401)
    await cluster.ask(1, path, 'DELETE')
    await cluster.ask(1, path, 'PUT', {})
    await cluster.ask(1, '/permissions/other/http', 'PUT', all)
    expect(await secrets(), 'in an earlier vhost of the same name').toEqual([])
    expect(await changes(2, 'name=secret')).toMatchObject([{ cause: 'vhost_deleted' }, { action: 'create' }])

    const seen = await changes(2, 'limit=1000', 'http')
    expect([...new Set(seen.map(({ kind }) => kind))].sort()).toEqual(['binding', 'exchange', 'queue'])
    expect([...new Set(seen.filter(({ address }) => address !== null).map(({ user }) => user))]).toEqual(['http'])
  })

  test('the filters by time take an age or a date, and refuse anything else', async () => {
    expect(await changes(1, 'until=1d')).toEqual([])
    expect(await changes(1, 'since=2020-01-01T00:00Z&limit=1')).toHaveLength(1)
    for (const query of ['since=yesterday', 'limit=0', 'kind=cat'])
      expect((await cluster.fetch(1, `/changes?${query}`)).status, query).toBe(400)
  })

  test("after the loss of the clients' node, the others name each client, also after their restart", async () => {
    const transient = await open(cluster.node(3).uri)
    await (await transient.createChannel()).assertQueue('transient', { durable: false })
    await expect.poll(async () => (await removals(3)).sort(), { timeout: WAIT_MS }).toEqual(EXPECTED.toSorted())
    await cluster.node(3).kill()
    const lost = [{ action: 'delete', cause: 'node_down', user: null }, { action: 'create' }]
    await expect.poll(() => changes(1, 'name=transient'), { timeout: WAIT_MS }).toMatchObject(lost)
    for (const via of [1, 2]) expect((await removals(via)).sort()).toEqual(EXPECTED.toSorted())

    const others = [cluster.node(1), cluster.node(2)]
    await Promise.all(others.map((node) => node.kill()))
    for (const node of others) node.start()
    await Promise.all(others.map((node) => node.ready(WAIT_MS)))
    const words = ['-s', 'list_changes', '--name', 'deleted', '--user', 'amqp091', '--since', '1h']
    expect(await cluster.node(2).mustCtl(...words, 'action', 'address', 'messages')).toBe('delete\t127.0.0.1\t2\n')
  }, 300_000)

  test('the removal of the lost node names its operator', async () => {
    await cluster.node(1).mustCtl('forget_cluster_node', cluster.node(3).options.name, '--force')

    await expect
      .poll(() => changes(2, 'kind=node&action=delete'), { timeout: WAIT_MS })
      .toMatchObject([{ name: cluster.node(3).options.name, user: 'rmq-cli', client: 'forget_cluster_node' }])
  })
})

test('beside a node of the last release, deletions are recorded in both directions', {
  timeout: 300_000,
}, async (context) => {
  context.skip(!hasReleasedCommit(), 'this clone lacks the released commits: run git fetch --unshallow')
  const folder = mkdtempSync(join(tmpdir(), 'warren-changes-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const nodes = await localNodes(2, folder)
  const released = new LocalNode({ ...nodeNumber(nodes, 1).options, programs: extractRelease(LAST_RELEASE.commit) })
  const current = nodeNumber(nodes, 2)
  onTestFinished(async () => {
    await Promise.all([released.kill(), current.kill()])
    rmSync(folder, { recursive: true, force: true })
  })
  for (const node of [released, current]) node.start()
  await Promise.all([released.ready(WAIT_MS), current.ready(WAIT_MS)])
  await current.join(released)

  const connections = await Promise.all([released, current].map(({ uri }) => open(uri)))
  const channels = await Promise.all(connections.map((connection) => connection.createConfirmChannel()))
  for (const [leader, other] of [channels, channels.toReversed()]) {
    await leader.assertQueue('q')
    await other.purgeQueue('q')
    leader.sendToQueue('q', Buffer.from('m'))
    await leader.waitForConfirms()
    expect(await other.deleteQueue('q')).toEqual({ messageCount: 1 })
  }
  await Promise.all(connections.map((connection) => connection.close()))
  for (const node of [released, current]) {
    const deletions = () => node.mustCtl('-s', 'list_changes', '--action', 'delete', 'name')
    await expect.poll(deletions, { timeout: WAIT_MS }).toBe('q\nq\n')
  }
})
