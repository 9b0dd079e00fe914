import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { UserName } from '@warren/kernel'
import type { Command } from '@warren/model'
import { afterEach, expect, test, vi } from 'vitest'
import { declareQueue, foundCluster } from '../../fake-cluster.ts'
import { FakeNode, run } from '../../fake-node.ts'

type Answers = Readonly<Record<string, unknown>>

const RIGHTS = { user: 'mover', vhost: '/', configure: '.*', write: '.*', read: '.*' }
const MOVER = { name: 'mover', password_hash: 'x', tags: ['administrator'] }
const QUEUE = { vhost: '/', durable: true, auto_delete: false }
const OVERVIEW = { rabbitmq_version: '3.10.8', cluster_name: 'old', listeners: [{ protocol: 'amqp', port: 5672 }] }

const servers: Server[] = []
/** Of what they were told. */
const bodies: string[] = []
afterEach(() => {
  bodies.length = 0
  for (const server of servers.splice(0)) server.close()
})

/** Answers as RabbitMQ does; returns its address and notes what it was told. */
async function rabbitmq(definitions: object, more: Answers = {}, told: string[] = []): Promise<string> {
  const answers: Answers = {
    '/api/whoami': { name: 'mover', tags: ['administrator'] },
    '/api/overview': OVERVIEW,
    '/api/definitions': { users: [MOVER], permissions: [RIGHTS], ...definitions },
    '/api/queues': [],
    '/api/consumers': [],
    '/api/connections': [],
    ...more,
  }
  const server = createServer((request, response) => {
    const [path = ''] = (request.url ?? '').split('?')
    const isKnown = request.headers.authorization === `Basic ${Buffer.from('mover:p@ss').toString('base64')}`
    if (request.method !== 'GET') told.push(`${request.method} ${path}`)
    request.on('data', (body: Buffer) => bodies.push(body.toString()))
    // Not before: tests read `bodies` once they have their reply.
    request.on('end', () => {
      if (!isKnown) response.writeHead(401).end('{"error":"not_authorised","reason":"Login failed"}')
      else if (answers[path] !== 400) response.end(JSON.stringify(answers[path] ?? null))
      else
        response
          .writeHead(400)
          .end('{"error":"bad_request","reason":"Stats in management UI are disabled on this node"}')
    })
  })
  servers.push(server)
  await new Promise<void>((done) => server.listen(0, '127.0.0.1', done))
  return `http://mover:p%40ss@127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** Whose shovels get in everywhere: the one that tries it is gone at once. */
function cluster(): FakeNode {
  const node = new FakeNode()
  foundCluster(node, { members: ['a'] })
  node.facts = { diskFreeBytes: 1e12 }
  const { running } = node
  const propose = running.propose.bind(running)
  running.propose = async (command: Command) => {
    const outcome = await propose(command)
    if (command.kind === 'setParameter' && command.name.startsWith('trial-')) {
      const { component, vhost, name } = command
      running.do({ kind: 'clearParameter', component, vhost, name })
    }
    return outcome
  }
  return node
}

function shovels({ running }: FakeNode): Readonly<Record<string, unknown>> {
  const own = [...running.metadata.parameters()].filter(({ component }) => component === 'shovel')
  return Object.fromEntries(own.map(({ name, value }) => [name, JSON.parse(value) as unknown]))
}

test('a wrong address, password or tag is said, without the password, and nothing is changed', async () => {
  const node = cluster()
  const address = await rabbitmq({})
  const before = node.running.metadata.hash()
  const textOf = async (given: string) => {
    const { reply } = await run(node, 'migrate', ['start', given])
    return reply.kind === 'error' ? reply.text : 'ok'
  }
  expect(await textOf(address.replace('p%40ss', 'wrong'))).toContain('user "mover" or its password is wrong')
  expect(await textOf('mover:secret@old')).toMatch(/it has to be the address of its HTTP API/)
  expect(await textOf('amqp://mover:secret@old')).not.toContain('secret')
  const plain = await rabbitmq({}, { '/api/whoami': { name: 'mover', tags: 'management' } })
  expect(await textOf(plain)).toContain('rabbitmqctl set_user_tags mover administrator')
  const mute = await rabbitmq({}, { '/api/consumers': 400 })
  expect(await textOf(mute)).toContain('management.disable_stats')
  const gone = await rabbitmq({})
  await new Promise((done) => servers.pop()?.close(done))
  expect(await textOf(gone)).toMatch(/^Error:\nhttp:\/\/127\.0\.0\.1:\d+: nothing listens there$/)
  expect(node.running.metadata.hash()).toBe(before)
})

test('an AMQP address that is none is told without its password', async () => {
  const address = await rabbitmq({ queues: [{ ...QUEUE, name: 'q', arguments: {} }] })
  const options = { amqp: 'amqp://mover:secret@old:99999' }
  const { reply } = await run(cluster(), 'migrate', ['start', address], { options })
  expect(JSON.stringify(reply)).toMatch(/AMQP: .*port_out_of_range/)
  expect(JSON.stringify(reply)).not.toContain('secret')
})

test('missing rights and names that are here with other arguments stand in the way', async () => {
  const node = cluster()
  declareQueue(node, 'taken')
  const address = await rabbitmq({
    permissions: [{ ...RIGHTS, read: '^free$' }],
    queues: [
      { ...QUEUE, name: 'taken', arguments: { 'x-max-length': 5 } },
      { ...QUEUE, name: 'free', arguments: {} },
    ],
  })
  const before = node.running.metadata.hash()
  const { reply } = await run(node, 'migrate', ['start', address])
  expect(reply).toMatchObject({
    value: {
      queues: 0,
      plan: {
        obstacles: [
          'queue "taken" in vhost "/" is here already, with other arguments',
          expect.stringContaining(`user "mover" may not read queue "taken" in vhost "/" there`),
        ],
      },
    },
  })
  expect(node.running.metadata.hash()).toBe(before)
})

test('what has no like here is left out and named; the rest is made, and carried to where its consumers are', async () => {
  const node = cluster()
  const told: string[] = []
  const queue = (name: string, given: object = {}) => ({ ...QUEUE, name, arguments: given })
  const policy = { vhost: '/', pattern: '.*', 'apply-to': 'queues', priority: 0 }
  const address = await rabbitmq(
    {
      users: [MOVER, { name: 'app', password_hash: 'x', tags: [] }],
      queues: [queue('idle'), queue('busy'), queue('log', { 'x-queue-type': 'stream' })],
      exchanges: [{ ...QUEUE, name: 'odd', type: 'x-odd', internal: false, arguments: {} }],
      bindings: [
        { vhost: '/', source: 'odd', destination: 'idle', destination_type: 'queue', routing_key: '', arguments: {} },
      ],
      policies: [
        {
          ...policy,
          name: 'ha',
          definition: { 'ha-mode': 'nodes', 'ha-params': ['a@x', 'b@x'], 'odd-key': 'u' },
        },
      ],
    },
    { '/api/consumers': [{ queue: { vhost: '/', name: 'busy' }, arguments: {} }] },
    told,
  )
  const { reply } = await run(node, 'migrate', ['start', address])
  const differences = [
    { kind: 'queue', name: 'log', isLeftOut: true },
    { kind: 'exchange', name: 'odd', isLeftOut: true },
    { kind: 'binding', name: 'odd to idle', isLeftOut: true },
    { kind: 'policy', name: 'ha', isLeftOut: false },
  ]
  expect(reply).toMatchObject({ kind: 'ok', value: { queues: 2, plan: { obstacles: [], differences } } })
  const { metadata } = node.running
  expect(metadata.user('app' as UserName)).toBeDefined()
  expect([...metadata.policies()][0]?.definition).toEqual({ 'ha-mode': 'exactly', 'ha-params': 2 })
  const there = expect.stringMatching(/^amqp:\/\/mover:p%40ss@127\.0\.0\.1:5672\/%2F$/)
  expect(shovels(node)).toMatchObject({
    'migrate-idle': { 'src-uri': [there], 'dest-uri': 'amqp:///%2F', 'dest-exchange': 'migrate-to-idle' },
    'migrate-busy': { 'src-uri': 'amqp:///%2F', 'dest-uri': [there], 'dest-exchange': 'migrate-to-busy' },
  })
  expect(told).toEqual(['POST /api/definitions'])
  const before = shovels(node)
  expect((await run(node, 'migrate', ['start'])).reply).toMatchObject({ kind: 'ok', value: { queues: 2 } })
  expect(shovels(node)).toEqual(before)
})

test('a second start with another address gives it to the shovels that are there', async () => {
  const node = cluster()
  await run(node, 'migrate', ['start', await rabbitmq({ queues: [{ ...QUEUE, name: 'q', arguments: {} }] })])
  await run(node, 'migrate', ['start'], { options: { amqp: 'amqp://127.0.0.1:5673' } })
  expect(shovels(node)).toMatchObject({ 'migrate-q': { 'src-uri': ['amqp://mover:p%40ss@127.0.0.1:5673/%2F'] } })
})

test('queues that nobody consumes share what may be under way, by what they hold', async () => {
  const node = cluster()
  const held = { long: 900_000, middle: 99_000, short: 2_000, few: 5, busy: 500_000 }
  const address = await rabbitmq(
    { queues: Object.keys(held).map((name) => ({ ...QUEUE, name, arguments: {} })) },
    {
      '/api/queues': Object.entries(held).map(([name, messages]) => ({ vhost: '/', name, messages })),
      '/api/consumers': [{ queue: { vhost: '/', name: 'busy' }, arguments: {} }],
    },
  )
  await run(node, 'migrate', ['start', address])
  const prefetchOf = (name: string): unknown => Object(shovels(node)[`migrate-${name}`])['src-prefetch-count']
  expect(Object.keys(held).map(prefetchOf)).toEqual([1000, 395, 20, undefined, undefined])
})

test('RabbitMQ 4 is given back what it takes, with the types of queues; the rest is named', async () => {
  const node = cluster()
  const [vhost, flags] = ['/' as never, { durable: true, autoDelete: false, internal: false }]
  for (const name of ['both', 'new']) declareQueue(node, name)
  node.running.do({
    kind: 'declareExchange',
    vhost,
    name: 'hash' as never,
    type: 'x-consistent-hash',
    ...flags,
    arguments: [],
  })
  const mirroring = { pattern: '', definition: '{"ha-mode":"all"}', applyTo: 'queues', priority: 0 }
  node.running.do({ kind: 'setPolicy', vhost, name: 'ha' as never, ...mirroring })
  const address = await rabbitmq(
    { queues: [{ ...QUEUE, name: 'both', arguments: { 'x-queue-type': 'classic' } }] },
    { '/api/overview': { ...OVERVIEW, rabbitmq_version: '4.2.5', exchange_types: [{ name: 'fanout' }] } },
  )
  const differences = [
    { name: 'hash', isLeftOut: true },
    { name: 'ha', means: expect.stringContaining('no mirrored queues') },
  ]
  const { reply } = await run(node, 'migrate', ['back', address])
  expect(reply).toMatchObject({ value: { queues: 2, plan: { obstacles: [], differences } } })
  const classic = { arguments: { 'x-queue-type': 'classic' } }
  expect(JSON.parse(bodies.join(''))).toMatchObject({
    queues: ['new', 'migrate-unrouted'].map((name) => ({ name, ...classic })),
    exchanges: Array.from({ length: 3 }, () => ({ type: 'fanout' })),
  })
})

test('a right that is missing for a queue that was made here stands in the way back', async () => {
  const node = cluster()
  declareQueue(node, 'new')
  const address = await rabbitmq({ permissions: [{ ...RIGHTS, read: '^old$' }] })
  const before = node.running.metadata.hash()
  expect((await run(node, 'migrate', ['back', address])).reply).toMatchObject({
    value: { plan: { obstacles: [expect.stringContaining('may not read queue "new"')] } },
  })
  expect(node.running.metadata.hash()).toBe(before)
})

test('a queue of which the RabbitMQ tells no count is not taken for empty', async () => {
  const node = cluster()
  const down = { '/api/queues': [{ vhost: '/', name: 'q', type: 'classic', state: 'down' }] }
  await run(node, 'migrate', ['start', await rabbitmq({ queues: [{ ...QUEUE, name: 'q', arguments: {} }] }, down)])
  const { reply } = await run(node, 'migrate', ['finish'])
  expect(reply).toMatchObject({ kind: 'error', text: expect.stringMatching(/does not say what these hold.*: q\n/) })
})

test('a migration ends only once the other side is empty, unless it is forced', async () => {
  const node = cluster()
  const address = await rabbitmq(
    { queues: [{ ...QUEUE, name: 'q', arguments: {} }] },
    {
      '/api/queues': [{ vhost: '/', name: 'q', type: 'classic', messages: 3 }],
      '/api/connections': [{ user: 'app', peer_host: '10.0.0.3' }],
    },
  )
  expect((await run(node, 'migrate', ['finish'])).reply).toMatchObject({ text: 'Error:\nno migration is under way' })
  await run(node, 'migrate', ['start', address])
  const { reply } = await run(node, 'migrate', ['status'])
  const left = ['3 messages are still there, in 1 queue: q', 'clients are still there: app from 10.0.0.3']
  expect(reply).toMatchObject({ value: { goal: 'here', left, queues: [{ name: 'q', to: 'here', messages_there: 3 }] } })
  expect(JSON.stringify(reply)).not.toContain('p%40ss')
  expect((await run(node, 'migrate', ['finish'])).reply).toMatchObject({ text: expect.stringContaining('--force') })
  const forced = await run(node, 'migrate', ['finish'], { options: { force: true } })
  expect(forced.reply).toMatchObject({ kind: 'ok', value: { queues: 1 } })
  expect([...node.running.metadata.parameters()]).toEqual([])
  expect([...node.running.metadata.exchanges('/' as never)].filter(({ name }) => name.startsWith('migrate'))).toEqual(
    [],
  )
})

test('what was carried and has not come is missing, and the exit code tells; what is not counted is no proof', async () => {
  const node = cluster()
  const address = await rabbitmq(
    { queues: [{ ...QUEUE, name: 'q', arguments: {} }] },
    { '/api/queues': [{ vhost: '/', name: 'q', type: 'classic', messages: 1 }] },
  )
  await run(node, 'migrate', ['start', address])
  const link = { vhost: '/', name: 'migrate-q', again: 4, uncertain: 3, open: 2, samples: [] }
  const { running } = node
  running.carriedReport = { sinceMs: 0, links: [{ ...link, isInward: true, confirmed: 7 }] }
  const exchange = { vhost: '/' as never, exchange: 'migrate-to-q' as never, routed: 9 }
  running.exchangeCounts = [{ ...exchange, published: 9 }]
  const proof = async () => (await run(node, 'migrate', ['verify'])).reply
  const totals = { carried_here: 7, under_way: 2, twice: 3, missing: 0, messages_there: 1 }
  expect(await proof()).toMatchObject({ kind: 'ok', value: { missing: [], unknown: [], totals } })
  // Until the numbers have had their time to come.
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() })
  running.exchangeCounts = [{ ...exchange, published: 5 }]
  const late = proof()
  const hurry = setInterval(() => vi.advanceTimersByTime(60_000), 50)
  const missing = ['queue "q" in vhost "/": 2 of 7 messages that went here have not come']
  expect(await late).toMatchObject({ value: { missing, totals: { missing: 2 } } })
  running.carriedReport = { sinceMs: 0, links: [{ ...link, isInward: false, confirmed: 7 }] }
  expect(await proof()).toMatchObject({
    value: { missing: [], unknown: [expect.stringContaining('what came to the RabbitMQ')] },
  })
  clearInterval(hurry)
  vi.useRealTimers()
})
