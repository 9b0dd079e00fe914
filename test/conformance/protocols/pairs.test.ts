// Real clients of every protocol on one cluster: each pair exchanges a message through different nodes, and operators see,
// count and close their connections.
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { type ApiCluster, startApiCluster } from '@warren/testkit/http'
import { type LocalNode, PROTOCOLS, portTaken, until } from '@warren/testkit/nodes'
import { connect as connectAmqp } from 'amqplib'
import mqtt from 'mqtt'
import { connect as connectStream, Offset } from 'rabbitmq-stream-js-client'
import rhea from 'rhea'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { StompSocket } from './stomp-socket.ts'

const PYTHON = '/usr/bin/python3'
const hasStompPy = spawnSync(PYTHON, ['-c', 'import stomp']).status === 0
const SENT = { body: 'größe', contentType: 'text/plain', correlationId: 'request-7', colour: 'red' }

/** A connected client. A message goes to a queue or stream, or for MQTT to the topic of that name. */
interface Client {
  /** Resolves once the message is confirmed. */
  send(name: string): Promise<unknown>
  /** Resolves once the subscription exists. */
  subscribe(name: string, take: (message: unknown) => void): Promise<unknown>
}

const CLIENTS: Record<string, (node: LocalNode, username?: string) => Promise<Client>> = {
  async amqp091(node, username = 'guest') {
    const connection = await open(node.uri.replaceAll('guest', username))
    onTestFinished(() => connection.close().catch(() => undefined))
    const channel = await connection.createConfirmChannel()
    await channel.prefetch(10)
    const { body, colour, ...properties } = SENT
    return {
      send(name) {
        channel.publish('amq.topic', name, Buffer.from(body), { ...properties, headers: { colour }, persistent: true })
        return channel.waitForConfirms()
      },
      subscribe: (name, take) =>
        channel.consume(name, ({ content, properties: { contentType, correlationId, headers } }) =>
          take({ body: String(content), contentType, correlationId, colour: headers.colour }),
        ),
    }
  },
  async stomp(node, username = 'guest') {
    const client = await StompSocket.open(node.port('stomp'), { login: username, passcode: username })
    const properties = { 'content-type': SENT.contentType, 'correlation-id': SENT.correlationId, colour: SENT.colour }
    return {
      async send(name) {
        const headers = { ...properties, destination: `/topic/${name}`, persistent: 'true', receipt: 1 }
        client.send('SEND', headers, Buffer.from(SENT.body).toString('latin1'))
        expect(await client.next()).toMatchObject({ command: 'RECEIPT' })
      },
      async subscribe(name, take) {
        const headers = { id: 1, destination: `/amq/queue/${name}`, ack: 'client', 'prefetch-count': 10, receipt: 1 }
        expect(await client.send('SUBSCRIBE', headers).next()).toMatchObject({ command: 'RECEIPT' })
        void client
          .next()
          .then(
            ({ body, headers: { 'content-type': contentType, 'correlation-id': correlationId, colour } }) =>
              take({ body: Buffer.from(body, 'latin1').toString(), contentType, correlationId, colour }),
            take,
          )
      },
    }
  },
  async mqtt(node, username = 'guest') {
    const options = { protocolVersion: 5, reconnectPeriod: 0, clientId: `client-${node.port('mqtt')}` } as const
    const client = await mqtt.connectAsync(`mqtt://127.0.0.1:${node.port('mqtt')}`, {
      ...options,
      username,
      password: username,
    })
    onTestFinished(() => client.endAsync(true))
    const { body, contentType, correlationId, colour } = SENT
    const properties = { contentType, correlationData: Buffer.from(correlationId), userProperties: { colour } }
    return {
      send: (name) => client.publishAsync(name, body, { qos: 1, properties }),
      subscribe(name, take) {
        client.on('message', (_topic, payload, { properties: received }) =>
          take({
            body: String(payload),
            contentType: received.contentType,
            correlationId: String(received.correlationData),
            colour: received.userProperties?.colour,
          }),
        )
        return client.subscribeAsync(name, { qos: 1 })
      },
    }
  },
  async amqp10(node, username = 'guest') {
    const address = { host: '127.0.0.1', port: node.options.amqpPort, username, password: username }
    const connection = rhea.create_container({ id: 'rhea' }).connect({ ...address, reconnect: false })
    connection.on('disconnected', () => undefined).on('connection_error', () => undefined)
    // Unless the socket is destroyed with an error, rhea keeps its heartbeat timer.
    onTestFinished(() => void connection.socket?.destroy(new Error('the test has ended')))
    await once(connection, 'connection_open')
    return {
      async send(name) {
        const sender = connection.open_sender(`/exchanges/amq.topic/${name}`)
        await once(sender, 'sendable')
        const { body, contentType: content_type, correlationId: correlation_id, colour } = SENT
        const data = rhea.message.data_section(Buffer.from(body))
        sender.send({ body: data, durable: true, content_type, correlation_id, application_properties: { colour } })
        return once(sender, 'accepted')
      },
      subscribe(name, take) {
        const receiver = connection.open_receiver(`/queues/${name}`)
        receiver.on('message', ({ message }) =>
          take({
            body: String(message.body.content),
            contentType: message.content_type,
            correlationId: String(message.correlation_id),
            colour: message.application_properties?.colour,
          }),
        )
        return once(receiver, 'receiver_open')
      },
    }
  },
  async stream(node, username = 'guest') {
    const login = { username, password: username, vhost: '/' }
    const client = await connectStream({ hostname: '127.0.0.1', port: node.port('stream'), ...login })
    onTestFinished(() => client.close().catch(() => undefined))
    const { body, colour, ...messageProperties } = SENT
    return {
      async send(stream) {
        const publisher = await client.declarePublisher({ stream })
        const confirmed = new Promise((done) => publisher.on('publish_confirm', done))
        await publisher.send(Buffer.from(body), { messageProperties, applicationProperties: { colour } })
        expect(await confirmed).toBeNull()
      },
      subscribe: (stream, take) =>
        client.declareConsumer({ stream, offset: Offset.first() }, ({ content, ...message }) =>
          take({
            body: String(content),
            contentType: message.messageProperties?.contentType,
            correlationId: String(message.messageProperties?.correlationId),
            colour: message.applicationProperties?.colour,
          }),
        ),
    }
  },
}
const NAMES = Object.keys(CLIENTS)
/** A stream client publishes past the exchanges, and an MQTT client receives only from one. */
const PAIRS = NAMES.flatMap((from) => NAMES.map((to) => [from, to])).filter((pair) => pair.join() !== 'stream,mqtt')

let cluster: ApiCluster
const folder = mkdtempSync(join(tmpdir(), 'warren-protocols-'))
/** An HTTP authentication backend that knows only the user `remote`. */
const backend = createServer(({ url }, response) => response.end(url.includes('username=remote') ? 'allow' : 'deny'))
beforeAll(async () => {
  await once(backend.listen(0, '127.0.0.1'), 'listening')
  const lines = [
    `log.audit.dir = ${join(folder, 'audit')}`,
    'auth_backends.1 = internal\nauth_backends.2 = http\nauth_http.http_method = get',
    ...['user', 'vhost', 'resource', 'topic'].map(
      (kind) => `auth_http.${kind}_path = http://127.0.0.1:${backend.address().port}/${kind}`,
    ),
  ]
  writeFileSync(join(folder, 'warren.conf'), `${lines.join('\n')}\n`)
  const flags = ['--config', join(folder, 'warren.conf'), '--metrics-host', '127.0.0.1', '--metrics-port', '0']
  cluster = await startApiCluster(3, flags, PROTOCOLS)
})
afterAll(async () => {
  await cluster?.close()
  backend.close()
  rmSync(folder, { recursive: true })
})

test.each(PAIRS)('a message with properties goes from %s on node 1 to %s on node 3', async (from, to) => {
  const name = `${from}-${to}`
  const type = from === 'stream' || to === 'stream' ? 'stream' : 'quorum'
  await cluster.ask(2, `/queues/%2F/${name}`, 'PUT', { durable: true, arguments: { 'x-queue-type': type } })
  await cluster.ask(2, `/bindings/%2F/e/amq.topic/q/${name}`, 'POST', { routing_key: name })
  const received: unknown[] = []
  await (await CLIENTS[to](cluster.node(3))).subscribe(name, (message) => received.push(message))
  await (await CLIENTS[from](cluster.node(1))).send(name)
  await until('the message arrives', () => received.length > 0)
  expect(received).toEqual([SENT])
})

test.skipIf(!hasStompPy).each(['1.0', '1.1', '1.2'])('stomp.py speaks STOMP %s through two nodes', (version) => {
  const ports = [1, 2].map((number) => String(cluster.node(number).port('stomp')))
  const script = join(import.meta.dirname, 'stomp-client.py')
  const { stdout, stderr } = spawnSync(PYTHON, [script, version, ...ports], { encoding: 'utf8', timeout: 120_000 })
  expect(stdout, stderr).not.toBe('')
  expect(JSON.parse(stdout)).toEqual(['committed', 'größe', 'http://a', 'acknowledged'])
})

test.each(NAMES)('a user of an authentication backend publishes over %s', async (protocol) => {
  await cluster.ask(2, '/queues/%2F/remote', 'PUT', { durable: true, arguments: { 'x-queue-type': 'stream' } })
  await cluster.ask(2, '/bindings/%2F/e/amq.topic/q/remote', 'POST', { routing_key: 'remote' })
  await (await CLIENTS[protocol](cluster.node(2), 'remote')).send('remote')
  expect(await connections()).toContainEqual(expect.objectContaining({ user: 'remote' }))
})

test('every protocol accepts the old password during a rotation, and the operator sees its connections', async () => {
  const [first, second, third] = [1, 2, 3].map((number) => cluster.node(number))
  await until('no client is connected', async () => (await connections()).length === 0)
  await first.mustCtl('add_user', 'rota', 'rota')
  await first.mustCtl('set_permissions', 'rota', '.*', '.*', '.*')
  await CLIENTS.amqp091(second, 'rota')
  await first.mustCtl('change_password', 'rota', 'renewed', '--keep-old-for', '1h')
  for (const name of NAMES) await CLIENTS[name](third, 'rota')
  const renewed = await open(third.uri.replace('guest:guest', 'rota:renewed'))
  onTestFinished(() => renewed.close())

  const listed = await first.list('list_connections', ['old_password'])
  expect(listed.rows.filter((row) => !row.old_password)).toHaveLength(1)
  const filtered = await cluster.ask(1, '/connections?old_password=true&page=1')
  expect(filtered.value.items.map((connection) => connection.old_password)).toEqual(Array(6).fill(true))
  expect(await second.mustCtl('list_old_passwords')).toMatch(/^rota\t20\S+Z\t6$/m)
  const effects = await second.mustCtl('clear_old_password', 'rota', '--dry-run')
  expect(effects).toContain('6 of its connections logged in with the old password')

  await second.mustCtl('clear_old_password', 'rota')
  await expect(connectAmqp(third.uri.replaceAll('guest', 'rota'))).rejects.toThrow('403')
  await expect(CLIENTS.mqtt(third, 'rota')).rejects.toThrow('refused')
  await until('the refused connections have closed', async () => (await connections()).length <= 7)
  expect(await connections(), 'open connections stay open').toHaveLength(7)
})

test('STOMP reads a stream from an offset', async () => {
  const client = await StompSocket.open(cluster.node(2).port('stomp'))
  const stream = { destination: '/queue/log', 'x-queue-type': 'stream' }
  for (const body of ['0', '1', '2']) await client.send('SEND', { ...stream, receipt: body }, body).next()
  client.send('SUBSCRIBE', { ...stream, id: 1, ack: 'client', 'prefetch-count': 1, 'x-stream-offset': 'offset=1' })
  const { headers, body } = await client.next()
  expect([body, headers['x-stream-offset']]).toEqual(['1', '1'])
  expect(await client.send('ACK', { id: headers.ack }).next()).toMatchObject({ body: '2' })
})

const connections = async () => (await cluster.ask(1, '/connections')).value

async function connectAll(node: LocalNode): Promise<void> {
  await until('no client is connected', async () => (await connections()).length === 0)
  for (const name of NAMES) await CLIENTS[name](node)
}

test("another node lists every protocol's listeners and connections, and closes them", async () => {
  const node = cluster.node(2)
  await connectAll(node)
  const { listeners } = (await cluster.ask(1, '/overview')).value
  const names = ['amqp', 'mqtt', 'stomp', 'stream', 'http/web-amqp', 'http/web-mqtt', 'http/web-stomp']
  expect(listeners).toEqual(
    expect.arrayContaining(names.map((protocol) => expect.objectContaining({ node: node.name, protocol }))),
  )
  expect(await cluster.node(1).mustCtl('cluster_status')).toContain(
    `port: ${node.port('web-mqtt')}, protocol: http/web-mqtt`,
  )

  expect((await cluster.ask(1, `/nodes/${node.name}`)).value.enabled_plugins).toContain('rabbitmq_web_stomp')

  const listed = await connections()
  const protocols = ['AMQP 0-9-1', 'STOMP 1.2', 'MQTT 5-0', 'AMQP 1-0', 'stream']
  expect(listed).toMatchObject(protocols.map((protocol) => ({ protocol, user: 'guest', state: 'running' })))
  const rows = async (command: string, ...columns: string[]) => (await cluster.node(1).list(command, columns))?.rows
  expect(await rows('list_connections', 'protocol')).toEqual(
    [[0, 9, 1], ...protocols.slice(1)].map((protocol) => ({ protocol })),
  )
  expect(await rows('list_stomp_connections', 'version', 'auth_login')).toEqual([
    { version: '1.2', auth_login: 'guest' },
  ])
  expect(await rows('list_amqp10_connections', 'container_id')).toEqual([{ container_id: 'rhea' }])
  expect(await rows('list_web_mqtt_connections', 'client_id')).toEqual([])
  expect(await cluster.node(1).mustCtl('list_mqtt_connections', '--silent')).toBe(
    `client-${node.port('mqtt')}\t${listed[2].name}\n`,
  )
  expect(await cluster.ask(1, `/connections/${encodeURIComponent(listed[3].name)}/sessions`)).toEqual({
    status: 200,
    value: [],
  })

  for (const { name } of listed) await cluster.ask(1, `/connections/${encodeURIComponent(name)}`, 'DELETE')
  await until('all are closed', async () => (await connections()).length === 0)
})

test('the metrics and the audit log cover every protocol', async () => {
  const { listeners } = (await cluster.ask(1, '/overview')).value
  const metrics = async (number: number) => {
    const { port } = listeners.find(
      ({ node, protocol }) => node === cluster.node(number).name && protocol === 'http/prometheus',
    )
    return (await fetch(`http://127.0.0.1:${port}/metrics`)).text()
  }
  const [publishing, consuming] = [await metrics(1), await metrics(3)]
  for (const protocol of NAMES) {
    expect(publishing).toMatch(
      new RegExp(`^rabbitmq_global_messages_received_total\\{protocol="${protocol}"\\} [1-9]$`, 'm'),
    )
    expect(consuming).toMatch(
      new RegExp(`^rabbitmq_global_messages_delivered_total\\{protocol="${protocol}",.*\\} [1-9]$`, 'm'),
    )
  }
  const audit = join(folder, 'audit')
  const lines = () =>
    readdirSync(audit)
      .map((file) => readFileSync(join(audit, file), 'utf8'))
      .join()
  await until('all logins are recorded', () =>
    ['amqp', 'mqtt', 'stomp', 'stream'].every((name) => lines().includes(`"protocol":"${name}"`)),
  )
})

test('maintenance mode closes the connections and listeners of every protocol', async () => {
  const node = cluster.node(3)
  const openPorts = async () =>
    (await Promise.all(PROTOCOLS.map((name) => portTaken(node.port(name))))).filter(Boolean).length
  await connectAll(node)
  await node.mustCtl('drain')
  await until('all are closed', async () => (await connections()).length === 0)
  expect(await openPorts()).toBe(0)
  await node.mustCtl('revive')
  expect(await openPorts()).toBe(PROTOCOLS.length)
})
