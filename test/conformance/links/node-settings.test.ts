// Keys of RabbitMQ on a real node that accepts only certificates. Its shovels connect to the node itself.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { connect, credentials } from 'amqplib'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

let authority: Authority
let cluster: ProcessCluster
const ports = { tls: 0, http: 0, metrics: 0 }

beforeAll(async () => {
  authority = new Authority()
  authority.issue('node', { subject: '/CN=guest' })
  for (const name of Object.keys(ports)) ports[name] = await freePort()
  const files = (key: string) =>
    Object.entries({ cacertfile: 'ca', certfile: 'node', keyfile: 'node-key' }).map(
      ([option, name]) => `${key}.${option} = ${authority.file(name)}`,
    )
  const lines = [
    `listeners.ssl.default = 127.0.0.1:${ports.tls}`,
    ...files('ssl_options'),
    ...files('amqp_client.ssl_options'),
    ...files('amqp10_client.ssl_options').slice(1),
    'ssl_options.verify = verify_peer',
    'ssl_options.fail_if_no_peer_cert = false',
    'ssl_options.versions.1 = tlsv1.2',
    'ssl_cert_login_from = common_name',
    'auth_mechanisms.1 = EXTERNAL',
    'shovel.topology.predeclared = true',
    'tcp_listen_options.keepalive = true',
    'prometheus.path = /broker/figures',
    'password_hashing_module = rabbit_password_hashing_sha512',
    'quorum_queue.property_equivalence.relaxed_checks_on_redeclaration = true',
  ]
  const file = join(authority.folder, 'node.conf')
  writeFileSync(file, lines.join('\n'))
  const flags = ['--config', file, '--http-port', String(ports.http), '--metrics-port', String(ports.metrics)]
  cluster = await startCluster(1, { joined: false, flags })
  for (const queue of ['in', 'out']) await ask('PUT', `queues/%2F/${queue}`, { durable: true })
})
afterAll(async () => {
  await cluster?.close()
  authority?.remove()
})

async function ask(method: string, path: string, body?: object) {
  const options = { method, headers: { authorization: `Basic ${btoa('guest:guest')}` }, body: JSON.stringify(body) }
  const response = await fetch(`http://127.0.0.1:${ports.http}/api/${path}`, options)
  expect(response.ok).toBe(true)
  return JSON.parse((await response.text()) || '{}')
}

let shovelCount = 0
/** `running`, or the reason why the shovel has failed. */
async function outcomeOf(source: object): Promise<string> {
  const name = String(++shovelCount)
  await ask('PUT', `parameters/shovel/%2F/${name}`, {
    value: { ...source, 'dest-uri': 'amqp://', 'dest-queue': 'out' },
  })
  let status = { state: 'starting', reason: '' }
  await until('the shovel has started', async () => {
    status = (await ask('GET', 'shovels')).find((each) => each.name === name) ?? status
    return status.state !== 'starting'
  })
  await ask('DELETE', `parameters/shovel/%2F/${name}`)
  return status.state === 'terminated' ? status.reason : status.state
}

async function openChannel() {
  const [ca, cert, key] = ['ca', 'node', 'node-key'].map((name) => readFileSync(authority.file(name)))
  const connection = await connect(`amqps://localhost:${ports.tls}`, {
    ca,
    cert,
    key,
    credentials: credentials.external(),
  })
  onTestFinished(() => connection.close())
  return (await connection.createChannel()).on('error', () => undefined)
}

test.each([
  ['auth_mechanism=plain&auth_mechanism=external&auth_mechanism=amqplain', /^running$/],
  ['auth_mechanism=external&versions=tlsv1.3', /protocol version/],
])('an address with %s uses the files of amqp_client.ssl_options', async (options, expected) => {
  expect(await outcomeOf({ 'src-uri': `amqps://localhost:${ports.tls}?${options}`, 'src-queue': 'in' })).toMatch(
    expected,
  )
})

test('AMQP 1.0 has TLS defaults of its own, and verifies the broker', async () => {
  const uri = `amqps://localhost:${ports.tls}?sasl=external`
  const source = { 'src-protocol': 'amqp10', 'src-address': '/queues/in' }
  expect(await outcomeOf({ ...source, 'src-uri': uri })).toContain('sets the trusted CA')
  expect(await outcomeOf({ ...source, 'src-uri': `${uri}&cacertfile=${authority.file('ca')}` })).toBe('running')
  expect(await outcomeOf({ ...source, 'src-uri': 'amqp://' }), 'a local address needs no mechanism').toBe('running')
})

test('shovel.topology.predeclared is the default of each shovel', async () => {
  const source = { 'src-uri': 'amqp://', 'src-queue': 'missing' }
  expect(await outcomeOf(source)).toContain("no queue 'missing'")
  expect(await outcomeOf({ ...source, 'src-predeclared': false })).toBe('running')
})

test.each([
  ['/broker/figures', 200],
  ['/broker/figures/per-object', 200],
  ['/metrics', 200],
  ['/broker', 404],
])('with prometheus.path, %s has the status %d', async (path, status) => {
  expect((await fetch(`http://127.0.0.1:${ports.metrics}${path}`)).status).toBe(status)
})

test('password_hashing_module applies to the default user and to new ones', async () => {
  await ask('PUT', 'users/ann', { password: 'secret', tags: '' })
  const algorithms = (await ask('GET', 'users')).map((user) => user.hashing_algorithm)
  expect(algorithms).toEqual(Array(2).fill('rabbit_password_hashing_sha512'))
})

test('with relaxed checks, a quorum queue accepts a classic declaration with the same limits', async () => {
  const channel = await openChannel()
  await channel.assertQueue('q', { maxLength: 5, arguments: { 'x-queue-type': 'quorum', 'x-delivery-limit': 3 } })
  await channel.assertQueue('q', { maxLength: 5, durable: false, arguments: { 'x-queue-type': 'classic' } })
  await expect(channel.assertQueue('q', { maxLength: 6 })).rejects.toThrow("inequivalent arg 'x-max-length'")
  expect((await ask('GET', 'queues/%2F/q')).type).toBe('quorum')
})

test.runIf(process.platform === 'linux')('tcp_listen_options.keepalive starts the keepalive timer', async () => {
  await openChannel()
  // An established socket with this local port, and the timer of type 2.
  const socket = new RegExp(`:0*${ports.tls.toString(16)} \\S+ 01 \\S+ 02:`, 'i')
  await expect.poll(() => readFileSync('/proc/net/tcp', 'utf8'), { timeout: 30_000 }).toMatch(socket)
})
