// Keys of RabbitMQ whose effect needs a real process.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { connect as connectTcp } from 'node:net'
import { join } from 'node:path'
import { connect as connectTls } from 'node:tls'
import { Authority } from '@warren/testkit/certificates'
import { freePort, LocalNode } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

const host = '127.0.0.1'
const authority = new Authority()
const path = (name: string): string => join(authority.folder, name)
const log = (): string => readFileSync(path('node.log'), 'utf8')
const ports = { http: 0, stomp: 0, tls: 0, amqp: 0, cluster: 0 }
let node: LocalNode

beforeAll(async () => {
  for (const name in ports) ports[name] = await freePort()
  authority.issue('server', { keyType: 'rsa:2048' })
  authority.openssl('genpkey', '-genparam', '-algorithm', 'DH', '-pkeyopt', 'group:ffdhe2048', '-out', 'dh.pem')
  writeFileSync(path('cookie'), 'ONECOOKIE', { mode: 0o600 })
  writeFileSync(path('motd'), 'Maintenance on Sunday\r\n')
  writeFileSync(
    path('rabbitmq.conf'),
    `log.console = false
    log.file = ${path('node.log')}
    motd_file = ${path('motd')}
    cluster_tags.region = west
    node_tags.rack = 7
    product.name = Orders
    stomp.listeners.tcp.1 = ${ports.stomp}
    stomp.listeners.ssl.1 = ${ports.tls}
    stomp.tcp_listen_options.send_timeout = 200
    ssl_options.certfile = ${authority.file('server')}
    ssl_options.keyfile = ${authority.file('server-key')}
    ssl_options.dhfile = ${authority.file('dh')}`,
  )
  const local = ['--amqp-host', host, '--cluster-host', host, '--http-host', host]
  node = new LocalNode({
    name: 'rabbit@localhost',
    folder: path('data/node'),
    cookieFile: path('cookie'),
    amqpPort: ports.amqp,
    clusterPort: ports.cluster,
    flags: ['--config', path('rabbitmq.conf'), '--http-port', String(ports.http), ...local],
  })
  node.start()
  await node.ready()
})
afterAll(async () => {
  await node?.kill()
  authority.remove()
})

const secure = (options = {}) =>
  connectTls({ host, port: ports.tls, ca: readFileSync(authority.file('ca')), ...options })

test('the log goes only to the configured file', async () => {
  expect(log()).toContain('Maintenance on Sunday')
  expect(log()).not.toContain('configuration warning')
  expect(readFileSync(node.logFile, 'utf8')).not.toContain('warren starts')
  expect((await node.control('log_location', [])).value).toEqual({ lines: [path('node.log')] })
})

test('the overview shows the tags and the product', async () => {
  const headers = { authorization: `Basic ${btoa('guest:guest')}` }
  const overview = await (await fetch(`http://${host}:${ports.http}/api/overview`, { headers })).json()
  expect(overview).toMatchObject({ cluster_tags: { region: 'west' }, node_tags: { rack: '7' }, product_name: 'Orders' })
})

test('dhfile enables the DHE cipher suites', async () => {
  const socket = secure({ ciphers: 'DHE-RSA-AES128-GCM-SHA256', maxVersion: 'TLSv1.2' })
  onTestFinished(() => void socket.destroy())
  await once(socket, 'secureConnect')
  expect(socket.getEphemeralKeyInfo()).toMatchObject({ type: 'DH', size: 2048 })
})

test.each([
  ['tcp', () => connectTcp(ports.stomp, host)],
  ['tls', secure],
])(
  'send_timeout over %s requeues the message of a client that does not read, and keeps an idle client',
  async (queue, open) => {
    const client = await connect({ hostname: host, port: ports.amqp })
    onTestFinished(() => client.close())
    const channel = await client.createChannel()
    const state = (name: string) => expect.poll(() => channel.checkQueue(name), { timeout: 20_000 })
    for (const name of [`idle-${queue}`, queue]) {
      await channel.assertQueue(name)
      const socket = open().on('error', () => undefined)
      onTestFinished(() => void socket.destroy())
      socket.write(
        `CONNECT\nlogin:guest\npasscode:guest\n\n\0SUBSCRIBE\nack:client\ndestination:/amq/queue/${name}\n\n\0`,
      )
      await state(name).toMatchObject({ consumerCount: 1 })
    }

    channel.sendToQueue(queue, Buffer.alloc(32 * 1024 ** 2))
    await state(queue).toMatchObject({ consumerCount: 0, messageCount: 1 })
    await state(`idle-${queue}`).toMatchObject({ consumerCount: 1 })
    expect(log()).toContain('send_timeout')
  },
)
