// Login by certificate: the mechanism EXTERNAL.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { type ChannelModel, connect, credentials } from 'amqplib'
import rhea from 'rhea'
import { afterAll, beforeAll, expect, test } from 'vitest'

let authority: Authority
let cluster: ProcessCluster
let port = 0

beforeAll(async () => {
  authority = new Authority()
  authority.issue('server')
  authority.issue('orders', { subject: '/O=example/CN=orders' })
  authority.issue('nobody', { subject: '/O=example/CN=nobody' })
  port = await freePort()
  const lines = [
    ...[`listeners.ssl.default = 127.0.0.1:${port}`, `ssl_options.certfile = ${authority.file('server')}`],
    ...[`ssl_options.keyfile = ${authority.file('server-key')}`, `ssl_options.cacertfile = ${authority.file('ca')}`],
    ...[
      'ssl_options.verify = verify_peer',
      'ssl_options.fail_if_no_peer_cert = false',
      'ssl_cert_login_from = common_name',
    ],
    ...['auth_mechanisms.1 = EXTERNAL', 'auth_mechanisms.2 = PLAIN'],
  ]
  writeFileSync(join(authority.folder, 'node.conf'), lines.join('\n'))
  cluster = await startCluster(1, { joined: false, flags: ['--config', join(authority.folder, 'node.conf')] })
  const node = cluster.node(1)
  await node.mustCtl('add_user', 'orders', 'unused')
  await node.mustCtl('clear_password', 'orders')
  await node.mustCtl('set_permissions', 'orders', '.*', '.*', '.*')
})
afterAll(async () => {
  await cluster?.close()
  authority?.remove()
})

function logIn(name: string | undefined, address = `amqps://localhost:${port}`): Promise<ChannelModel> {
  const read = (file: string): Buffer => readFileSync(authority.file(file))
  const own = name === undefined ? {} : { cert: read(name), key: read(`${name}-key`) }
  return connect(address, { ca: [read('ca')], ...own, credentials: credentials.external() })
}

test('a certificate is a login, without a password', async () => {
  const connection = await logIn('orders')
  const [row] =
    (await cluster.node(1).list('list_connections', ['user', 'auth_mechanism', 'peer_cert_subject']))?.rows ?? []
  expect(row).toEqual({ user: 'orders', auth_mechanism: 'EXTERNAL', peer_cert_subject: 'CN=orders,O=example' })
  await connection.close()
})

test('a certificate of no user, none at all, and a port without TLS let nobody in', async () => {
  await expect(logIn('nobody')).rejects.toThrow(
    'ACCESS_REFUSED - Login was refused using authentication mechanism EXTERNAL',
  )
  await expect(logIn(undefined)).rejects.toThrow('ACCESS_REFUSED')
  await expect(logIn('orders', `amqp://127.0.0.1:${cluster.node(1).options.amqpPort}`)).rejects.toThrow()
  const log = readFileSync(cluster.node(1).logFile, 'utf8')
  expect(log).toContain("EXTERNAL login refused: user 'nobody' - invalid credentials")
  expect(log).toContain('EXTERNAL login refused: connection peer presented no TLS (x.509) certificate')
})

test('an AMQP 1.0 client logs in by its certificate on the same port', async () => {
  const read = (file: string): Buffer => readFileSync(authority.file(file))
  const open = (name: string) => {
    const container = rhea.create_container()
    const sasl_mechanisms = container.sasl.client_mechanisms()
    sasl_mechanisms.enable_external()
    const tls = { transport: 'tls', ca: [read('ca')], cert: read(name), key: read(`${name}-key`) }
    return container.connect({ host: 'localhost', port, ...tls, sasl_mechanisms, reconnect: false })
  }
  const [{ error }] = await once(
    open('nobody').on('disconnected', () => {}),
    'connection_error',
  )
  expect(error.condition).toBe('amqp:unauthorized-access')
  const connection = open('orders').on('disconnected', () => {})
  const sender = connection.open_sender('tls')
  await once(sender, 'sendable')
  sender.send({ user_id: 'orders', body: 'm' })
  const [{ message }] = await once(connection.open_receiver('tls'), 'message')
  expect(message.body).toBe('m')
  connection.close()
})
