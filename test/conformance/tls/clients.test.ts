// Clients of five languages on a port with TLS that wants a certificate of them.
import { execFileSync, spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, test } from 'vitest'

const PROGRAMS = join(import.meta.dirname, 'clients')
const JARS = ['amqp-client', 'slf4j-api', 'slf4j-nop'].map((name) => `/usr/share/java/${name}.jar`).join(':')
const BODIES = 20

/** Command line, and what fails where the client is not installed. */
const CLIENTS: Readonly<Record<string, { readonly run: readonly string[]; readonly probe: readonly string[] }>> = {
  "Python's pika": { run: ['/usr/bin/python3', 'tls.py'], probe: ['/usr/bin/python3', '-c', 'import pika'] },
  "Ruby's Bunny": { run: ['ruby', 'tls.rb'], probe: ['ruby', '-e', 'require "bunny"'] },
  'php-amqplib': { run: ['php', 'tls.php'], probe: ['php', '-r', "require 'PhpAmqpLib/autoload.php';"] },
  'the Java client': {
    run: ['java', '-cp', JARS, 'Tls.java'],
    probe: ['javap', '-cp', JARS, 'com.rabbitmq.client.ConnectionFactory'],
  },
}

let authority: Authority
let cluster: ProcessCluster
let port = 0

beforeAll(async () => {
  authority = new Authority()
  authority.issue('server')
  authority.issue('client', { subject: '/O=example/CN=client' })
  port = await freePort()
  const file = join(authority.folder, 'node.conf')
  const options = { cacertfile: 'ca', certfile: 'server', keyfile: 'server-key' }
  const lines = Object.entries(options).map(([key, name]) => `ssl_options.${key} = ${authority.file(name)}`)
  const demands = ['ssl_options.verify = verify_peer', 'ssl_options.fail_if_no_peer_cert = true']
  writeFileSync(file, [`listeners.ssl.default = 127.0.0.1:${port}`, ...lines, ...demands, ''].join('\n'))
  cluster = await startCluster(1, { joined: false, flags: ['--config', file] })
})
afterAll(async () => {
  await cluster?.close()
  authority?.remove()
})

test('amqplib confirms, consumes, and is listed with its encryption and certificate', async () => {
  const read = (name: string): Buffer => readFileSync(authority.file(name))
  const own = { ca: [read('ca')], cert: read('client'), key: read('client-key') }
  const connection = await connect(`amqps://guest:guest@localhost:${port}`, own)
  const channel = await connection.createConfirmChannel()
  const { queue } = await channel.assertQueue('', { exclusive: true })
  const body = Buffer.alloc(200_000, 'amqplib ')
  for (let i = 0; i < BODIES; i += 1) channel.sendToQueue(queue, body)
  await channel.waitForConfirms()
  let same = 0
  await new Promise<void>((done) => {
    void channel.consume(queue, (message) => {
      if (message?.content.equals(body) === true) same += 1
      if (same === BODIES) done()
    })
  })
  const columns = 'ssl ssl_protocol ssl_key_exchange ssl_cipher ssl_hash peer_cert_subject peer_cert_issuer port'
  expect((await cluster.node(1).list('list_connections', columns.split(' ')))?.rows).toEqual([
    {
      ssl: true,
      ssl_protocol: 'tlsv1.3',
      ssl_key_exchange: 'any',
      ssl_cipher: 'aes_256_gcm',
      ssl_hash: 'aead',
      peer_cert_subject: 'CN=client,O=example',
      peer_cert_issuer: 'CN=test authority',
      port,
    },
  ])
  await connection.close()
})

for (const [name, { run, probe }] of Object.entries(CLIENTS)) {
  const isThere = spawnSync(probe[0] ?? '', probe.slice(1), { stdio: 'ignore' }).status === 0
  test.runIf(isThere)(`${name} confirms and gets over TLS`, () => {
    if (name === 'the Java client') makeKeyStores()
    const [program = '', ...args] = [...run, String(port), authority.folder]
    const { stdout, stderr } = spawnSync(program, args, { cwd: PROGRAMS, encoding: 'utf8', timeout: 50_000 })
    expect(stdout, stderr).toBe(`same ${BODIES}\n`)
  })
}

function makeKeyStores(): void {
  const password = 'pass:secret'
  const client = ['-in', 'client.pem', '-inkey', 'client-key.pem', '-out', 'client.p12', '-passout', password]
  authority.openssl('pkcs12', '-export', ...client)
  const trusted = ['-noprompt', '-alias', 'ca', '-file', 'ca.pem', '-keystore', 'trusted.p12', '-storepass', 'secret']
  execFileSync('keytool', ['-importcert', ...trusted], { cwd: authority.folder, stdio: 'ignore' })
}
