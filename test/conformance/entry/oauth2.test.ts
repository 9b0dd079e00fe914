// Tokens as logins, signed with keys that a small service of the test publishes.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { Authority } from '@warren/testkit/certificates'
import { freePort, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { type ChannelModel, connect } from 'amqplib'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import rhea from 'rhea'
import { afterAll, beforeAll, expect, test } from 'vitest'

const folder = new Authority() // For its folder alone.
const keys = new Map<string, Awaited<ReturnType<typeof generateKeyPair>>>()
let issuer: Server
let cluster: ProcessCluster
let httpPort = 0
let published: readonly string[] = ['first']

beforeAll(async () => {
  for (const id of ['first', 'second', 'foreign']) keys.set(id, await generateKeyPair('ES256'))
  issuer = createServer((request, response) => {
    const address = `http://127.0.0.1:${(issuer.address() as AddressInfo).port}`
    if (request.url === '/keys') {
      void Promise.all(
        published.map(async (kid) => ({ ...(await exportJWK(pair(kid).publicKey)), kid, alg: 'ES256' })),
      ).then((all) => response.end(JSON.stringify({ keys: all })))
    } else response.end(JSON.stringify({ issuer: address, jwks_uri: `${address}/keys` }))
  })
  await new Promise<void>((listening) => issuer.listen(0, '127.0.0.1', listening))
  httpPort = await freePort()
  const lines = [
    'initial_frame_max = 32768',
    ...['auth_backends.1 = oauth2', 'auth_backends.2 = internal', 'auth_oauth2.resource_server_id = rabbitmq'],
    `auth_oauth2.issuer = http://127.0.0.1:${(issuer.address() as AddressInfo).port}`,
  ]
  writeFileSync(join(folder.folder, 'node.conf'), lines.join('\n'))
  const flags = [
    '--config',
    join(folder.folder, 'node.conf'),
    '--http-port',
    String(httpPort),
    '--http-host',
    '127.0.0.1',
  ]
  cluster = await startCluster(1, { joined: false, flags })
})
afterAll(async () => {
  await cluster?.close()
  issuer?.close()
  folder.remove()
})

function pair(id: string): Awaited<ReturnType<typeof generateKeyPair>> {
  const found = keys.get(id)
  if (found === undefined) throw new Error(id)
  return found
}

interface Wanted {
  readonly scope?: string
  readonly user?: string
  readonly key?: string
  readonly audience?: string
  readonly seconds?: number
}

function token({
  scope = '',
  user = 'ann',
  key = 'first',
  audience = 'rabbitmq',
  seconds = 600,
}: Wanted): Promise<string> {
  return new SignJWT({ scope })
    .setProtectedHeader({ alg: 'ES256', kid: key })
    .setIssuer(`http://127.0.0.1:${(issuer.address() as AddressInfo).port}`)
    .setSubject(user)
    .setAudience(audience)
    .setExpirationTime(Math.floor(Date.now() / 1000) + seconds)
    .sign(pair(key).privateKey)
}

async function logIn(wanted: Wanted): Promise<ChannelModel> {
  return connect(`amqp://:${await token(wanted)}@127.0.0.1:${cluster.node(1).options.amqpPort}`)
}

/** What the channel is closed with, or undefined. */
async function refusal(
  connection: ChannelModel,
  act: (channel: Awaited<ReturnType<ChannelModel['createConfirmChannel']>>) => Promise<unknown>,
): Promise<string | undefined> {
  const channel = await connection.createConfirmChannel()
  const closed = new Promise<string>((done) => channel.once('error', (error: Error) => done(error.message)))
  return Promise.race([
    closed,
    act(channel).then(
      () => undefined,
      () => closed,
    ),
  ])
}

const OWN = 'rabbitmq.configure:*/ann.* rabbitmq.write:*/ann.* rabbitmq.read:*/ann.* rabbitmq.write:*/amq.topic/ann.*'

test('a token lets its user in, and its scopes say what it may do', async () => {
  const connection = await logIn({ scope: OWN })
  expect(await refusal(connection, (channel) => channel.assertQueue('ann.orders'))).toBeUndefined()
  expect(await refusal(connection, (channel) => channel.assertQueue('bob.orders'))).toContain("refused for user 'ann'")
  const publish =
    (key: string) => (channel: { publish: (...all: never[]) => unknown; waitForConfirms(): Promise<void> }) => {
      channel.publish(...(['amq.topic', key, Buffer.from('x')] as never[]))
      return channel.waitForConfirms()
    }
  expect(await refusal(connection, publish('ann.x'))).toBeUndefined()
  expect(await refusal(connection, publish('bob.x'))).toContain("access to topic 'bob.x'")
  await connection.close()
})

test.each<[string, Wanted, string]>([
  ['has expired', { seconds: -5 }, 'it has expired'],
  ['is for somebody else', { audience: 'other' }, 'its audience does not include'],
  ['is signed with a key that nobody published', { key: 'foreign' }, 'no applicable key'],
])('a token that %s is refused, and the log says why but not the token', async (_, wanted, reason) => {
  await expect(logIn({ scope: OWN, ...wanted })).rejects.toThrow('ACCESS_REFUSED')
  const log = (): string => readFileSync(cluster.node(1).logFile, 'utf8')
  await until('the log says so', () => log().includes(reason))
  expect(log()).not.toContain('eyJ')
})

test('a key that is published later is found', async () => {
  published = ['first', 'second']
  // The keys are not read anew for each unknown one at once.
  await until(
    'the new key is read',
    async () => {
      const connection = await logIn({ scope: OWN, key: 'second' }).catch(() => undefined)
      await connection?.close()
      return connection !== undefined
    },
    45_000,
  )
})

test('permissions expire with the token, unless the client updates the secret first', async () => {
  const next = await token({ scope: OWN })
  const renewed = await logIn({ scope: OWN, seconds: 6 })
  await renewed.updateSecret(Buffer.from(next), 'it ends')
  const left = await logIn({ scope: OWN, seconds: 6 }) // The replaced token expires no later than this token.
  const declares = (connection: ChannelModel) => refusal(connection, (channel) => channel.assertQueue('ann.later'))
  await until('the expired token is refused', async () => (await declares(left))?.includes('ACCESS_REFUSED') === true)
  expect(await declares(renewed)).toBeUndefined()
  const ended = new Promise<string>((done) => renewed.on('error', (error: Error) => done(error.message)))
  void renewed
    .updateSecret(Buffer.from(await token({ user: 'bob', scope: OWN })), 'of another user')
    .catch(() => undefined)
  expect(await ended).toContain('the new secret was refused')
  await left.close()
})

test('an AMQP 1.0 client renews its token on the management node', async () => {
  const login = { username: 'ann', password: await token({ scope: OWN }), reconnect: false }
  const connection = rhea
    .create_container()
    .connect({ host: '127.0.0.1', port: cluster.node(1).options.amqpPort, ...login })
  const pair = { name: 'pair', source: '/management', target: '/management', snd_settle_mode: 1 }
  // rhea finds links by their name alone, so the second of a pair can only be opened after the first.
  const receiver = connection.open_receiver(pair)
  await once(receiver, 'receiver_open')
  await new Promise((flowSent) => setImmediate(flowSent))
  const sender = connection.open_sender(pair)
  await once(sender, 'sendable')
  const put = async (to, body) => {
    sender.send({ message_id: 'id', subject: 'PUT', to, reply_to: '$me', body })
    return (await once(receiver, 'message'))[0].message.subject
  }
  const renew = async (wanted) => put('/auth/tokens', Buffer.from(await token(wanted)))
  expect(await put('/queues/other', {})).toBe('403')
  expect(await renew({ user: 'bob', scope: OWN })).toBe('403')
  expect(await renew({ scope: 'rabbitmq.configure:*/other' })).toBe('204')
  expect([await put('/queues/other', {}), await put('/queues/ann.own', {})]).toEqual(['201', '403'])
  connection.close()
  await once(connection, 'connection_close')
})

test('an AMQP 1.0 connection is closed when its token expires', async () => {
  const login = { username: 'ann', password: await token({ scope: OWN, seconds: 4 }), reconnect: false }
  const connection = rhea
    .create_container()
    .connect({ host: '127.0.0.1', port: cluster.node(1).options.amqpPort, ...login })
  await once(connection, 'connection_error')
  expect(connection.error).toMatchObject({ condition: 'amqp:unauthorized-access', description: 'credential expired' })
})

test('the HTTP API takes tokens, and users of the cluster still get in', async () => {
  const authorization = `Bearer ${await token({ scope: 'rabbitmq.tag:monitoring rabbitmq.read:*/*' })}`
  const response = await fetch(`http://127.0.0.1:${httpPort}/api/whoami`, { headers: { authorization } })
  expect([response.status, await response.text()]).toEqual([200, '{"name":"ann","tags":["monitoring"]}'])
  await (await connect(cluster.node(1).uri)).close()
})

test('an administrator with a token creates a virtual host', async () => {
  const headers = { authorization: `Bearer ${await token({ scope: 'rabbitmq.tag:administrator' })}` }
  const response = await fetch(`http://127.0.0.1:${httpPort}/api/vhosts/shop`, { method: 'PUT', headers, body: '{}' })
  expect(response.status).toBe(201)
})

test('initial_frame_max admits a token of 12 kB', async () => {
  await (await logIn({ scope: `${OWN} ${'x'.repeat(9_000)}` })).close()
})

test('a consumer ends with its token, unless the token is renewed', async () => {
  const connection = await logIn({ scope: OWN })
  const renewed = await logIn({ scope: OWN })
  const [ending, staying] = [await connection.createChannel(), await renewed.createChannel()]
  const closed = new Promise<string>((done) => ending.once('error', (error: Error) => done(error.message)))
  for (const channel of [ending, staying]) {
    await channel.assertQueue('ann.subscribed')
    await channel.consume('ann.subscribed', () => {})
  }
  const brief = Buffer.from(await token({ scope: OWN, seconds: 4 }))
  await Promise.all([connection, renewed].map((each) => each.updateSecret(brief, 'it ends soon')))
  await renewed.updateSecret(Buffer.from(await token({ scope: OWN })), 'renewal')
  expect(await closed).toContain("queue 'ann.subscribed' in vhost '/' has expired")
  expect((await staying.checkQueue('ann.subscribed')).consumerCount).toBe(1)
  await Promise.all([connection.close(), renewed.close()])
})
