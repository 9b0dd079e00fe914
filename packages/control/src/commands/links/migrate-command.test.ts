import { createServer, type Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import type { UserName } from '@warren/kernel'
import { startMigration } from '@warren/migration'
import { type Command, FEATURE_FLAG_NAMES } from '@warren/model'
import { afterEach, expect, test, vi } from 'vitest'
import { declareQueue, foundCluster } from '../../../test-support/fake-cluster.ts'
import { FakeNode, run } from '../../../test-support/fake-node.ts'

// A migration pauses for seconds so that RabbitMQ can refresh its statistics. The fake server answers at once.
vi.mock('node:timers/promises', async (importOriginal) => {
  const timers = await importOriginal<typeof import('node:timers/promises')>()
  return { ...timers, setTimeout: (delayMs: number) => timers.setTimeout(Math.min(delayMs, 50)) }
})

type Answers = Readonly<Record<string, unknown>>

const PERMISSIONS = { user: 'mover', vhost: '/', configure: '.*', write: '.*', read: '.*' }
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

/** Answers as a RabbitMQ that accepts only the user `mover`, as one with only LDAP would; returns its address and notes what it was told. */
async function rabbitmq(definitions: object, more: Answers = {}, told: string[] = []): Promise<string> {
  const answers: Answers = {
    '/api/whoami': { name: 'mover', tags: ['administrator'] },
    '/api/overview': OVERVIEW,
    '/api/definitions': { users: [MOVER], permissions: [PERMISSIONS], ...definitions },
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
      else if (answers[path] === 404) response.writeHead(404).end()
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
function cluster(featureFlags = FEATURE_FLAG_NAMES): FakeNode {
  const node = new FakeNode()
  foundCluster(node, { members: ['a'], featureFlags })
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
  expect(await textOf(address.replace('p%40ss', 'wrong'))).toContain('login failed for user "mover"')
  expect(await textOf('mover:secret@old')).toMatch(/invalid address: use that of RabbitMQ's HTTP API/)
  expect(await textOf('amqp://mover:secret@old')).not.toContain('secret')
  expect(await textOf('http://mover:123/secret@old')).toMatch(/percent-encoded$/)
  const plain = await rabbitmq({}, { '/api/whoami': { name: 'mover', tags: 'management' } })
  expect(await textOf(plain)).toContain('rabbitmqctl set_user_tags mover administrator')
  const mute = await rabbitmq({}, { '/api/consumers': 400 })
  expect(await textOf(mute)).toContain('management.disable_stats')
  const gone = await rabbitmq({})
  await new Promise((done) => servers.pop()?.close(done))
  expect(await textOf(gone)).toMatch(/^Error:\nhttp:\/\/127\.0\.0\.1:\d+: connection refused$/)
  expect(node.running.metadata.hash()).toBe(before)
})

test('an AMQP address that is none is told without its password', async () => {
  const address = await rabbitmq({ queues: [{ ...QUEUE, name: 'q', arguments: {} }] })
  const options = { amqp: 'amqp://mover:secret@old:99999' }
  const { reply } = await run(cluster(), 'migrate', ['start', address], { options })
  expect(JSON.stringify(reply)).toMatch(/AMQP: .*port_out_of_range/)
  expect(JSON.stringify(reply)).not.toContain('secret')
  for (const amqp of ['amqp://mover:secret/x@old', 'amqp://mover:1/secret@old', 'amqp://mover:a secret@old:0']) {
    const answer = JSON.stringify((await run(cluster(), 'migrate', ['start', address], { options: { amqp } })).reply)
    expect([answer.includes('address 1 is invalid'), answer.includes('secret')]).toEqual([true, false])
  }
})

test.each([
  [['status'], { force: true }, '--force cannot be used with migrate status'],
  [['start'], { 'dry-run': true }, '--dry-run cannot be used with migrate start'],
  [['finish'], { exclude: 'q' }, '--exclude cannot be used with migrate finish'],
  [['start'], { definitions: '{}', amqp: 'amqp://old' }, '--amqp cannot be used with migrate start and a file'],
  [['back'], { definitions: '{}' }, 'the step must be one of plan, start'],
  [['start', 'ADDRESS'], { exclude: 'q', include: 'q' }, 'exclude and include have the same pattern'],
  [['start', 'ADDRESS'], { exclude: '' }, 'a queue pattern cannot be empty'],
  [['start', 'ADDRESS'], { exclude: '(' }, 'invalid queue pattern'],
  [['start', 'ADDRESS'], { exclude: '^typo' }, 'matches no queue'],
])('migrate %j with %j is refused and changes nothing', async (words, options, text) => {
  const node = cluster()
  const address = await rabbitmq({ queues: [{ ...QUEUE, name: 'q', arguments: {} }] })
  const before = node.running.metadata.hash()
  const given = words.map((word) => (word === 'ADDRESS' ? address : word))
  expect(JSON.stringify((await run(node, 'migrate', given, { options })).reply)).toContain(text)
  expect([node.running.metadata.hash(), bodies]).toEqual([before, []])
})

test('finish refuses while the delayed-message plugin holds messages, which verify reports as not moved', async () => {
  const node = cluster()
  const exchanges = [{ vhost: '/', name: 'later', type: 'x-delayed-message', messages_delayed: 100 }]
  await run(node, 'migrate', ['start', await rabbitmq({}, { '/api/exchanges': exchanges })])
  const text = expect.stringContaining(
    '100 messages still on RabbitMQ, not yet due in delayed-message exchanges: later',
  )
  expect((await run(node, 'migrate', ['finish'])).reply).toMatchObject({ kind: 'error', text })
  expect((await run(node, 'migrate', ['verify'])).reply).toMatchObject({ value: { not_moved: 100, missing: [] } })
})

test('finish refuses when a message reaches RabbitMQ while the moved messages are verified', async () => {
  const node = cluster()
  let emptyAnswers = Number.POSITIVE_INFINITY
  const queues = { toJSON: () => [{ ...QUEUE, name: 'q', messages: emptyAnswers-- > 0 ? 0 : 1 }] }
  await run(node, 'migrate', ['start', await rabbitmq({}, { '/api/queues': queues })])
  emptyAnswers = 2
  const text = expect.stringContaining('1 message still on RabbitMQ')
  expect((await run(node, 'migrate', ['finish'])).reply).toMatchObject({ kind: 'error', text })
}, 60_000)

test.each([
  [1, []],
  [3, [expect.stringContaining('delayed-message exchanges on the other nodes')]],
])('verify says whether it has seen all delayed messages of a RabbitMQ with %i nodes', async (length, unknown) => {
  const node = cluster()
  const answers = {
    '/api/exchanges': [{ vhost: '/', name: 'later', type: 'x-delayed-message', messages_delayed: 0 }],
    '/api/nodes': Array.from({ length }, (_, at) => ({ name: `rabbit@${at}` })),
  }
  await run(node, 'migrate', ['start', await rabbitmq({}, answers)])
  expect((await run(node, 'migrate', ['verify'])).reply).toMatchObject({ value: { unknown } })
})

test('list_parameters shows the shovels of a migration without credentials', async () => {
  const node = cluster()
  await run(node, 'migrate', ['start', await rabbitmq({ queues: [{ ...QUEUE, name: 'q', arguments: {} }] })])
  const listed = JSON.stringify(await run(node, 'list_parameters', []))
  expect([listed.includes('migrate-q'), listed.includes('p%40ss')]).toEqual([true, false])
})

test('missing rights and names that are here with other arguments stand in the way', async () => {
  const node = cluster()
  declareQueue(node, 'taken')
  const address = await rabbitmq({
    permissions: [{ ...PERMISSIONS, read: '^free$' }],
    queues: [
      { ...QUEUE, name: 'taken', arguments: { 'x-max-length': 5 } },
      { ...QUEUE, name: 'free', arguments: {} },
    ],
  })
  const before = node.running.metadata.hash()
  const { reply } = await run(node, 'migrate', ['start', address], { options: { amqp: 'amqp://mover:p@127.0.0.1' } })
  expect(reply).toMatchObject({
    value: {
      queues: 0,
      plan: {
        obstacles: [
          'queue "taken" in vhost "/" already exists on Warren with different arguments',
          expect.stringContaining(`user "mover" may not read queue "taken" in vhost "/" on RabbitMQ`),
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
  const refused = await run(node, 'migrate', ['start', address])
  const noListener = expect.stringMatching(/^stream "log" .* cannot be copied .* RabbitMQ has no stream listener/)
  expect(refused.reply).toMatchObject({ value: { queues: 0, plan: { obstacles: [noListener] } } })
  const { reply } = await run(node, 'migrate', ['start', address], { options: { exclude: '^log$' } })
  const differences = [
    { kind: 'exchange', name: 'odd', isLeftOut: true },
    { kind: 'binding', name: 'odd to idle', isLeftOut: true },
    { kind: 'policy', name: 'ha', isLeftOut: false },
  ]
  expect(reply).toMatchObject({ kind: 'ok', value: { queues: 2, plan: { obstacles: [], differences } } })
  expect(shovels(node)).not.toHaveProperty('migrate-log')
  const { metadata } = node.running
  expect(metadata.user('app' as UserName)).toBeDefined()
  expect([...metadata.policies()]).toMatchObject([
    { definition: { 'ha-mode': 'nodes' }, origin: { hasForeignNodes: true } },
  ])
  const there = expect.stringMatching(/^amqp:\/\/mover:p%40ss@127\.0\.0\.1:5672\/%2F$/)
  expect(shovels(node)).toMatchObject({
    'migrate-idle': { 'src-uri': [there], 'dest-uri': 'amqp:///%2F', 'dest-exchange': 'migrate-to-idle' },
    'migrate-busy': { 'src-uri': 'amqp:///%2F', 'dest-uri': [there], 'dest-exchange': 'migrate-to-busy' },
  })
  const ownUser = ['PUT', 'DELETE'].map((method) => expect.stringContaining(`${method} /api/users/warren-migration-`))
  expect(told, 'a user that cannot log in is deleted').toEqual([...ownUser, 'POST /api/definitions'])
  const before = shovels(node)
  expect((await run(node, 'migrate', ['start'])).reply).toMatchObject({ kind: 'ok', value: { queues: 2 } })
  expect(shovels(node)).toEqual(before)
})

test.each([
  ['its management plugin', { '/api/shovels': [{ name: 'archive', type: 'static', state: 'running' }] }],
  [
    'its connection',
    { '/api/shovels': 404, '/api/connections': [{ client_properties: { connection_name: 'Shovel archive' } }] },
  ],
])('a static shovel that RabbitMQ shows through %s is an obstacle', async (_way, answers) => {
  const { reply } = await run(cluster(), 'migrate', ['plan', await rabbitmq({}, answers)])
  expect(reply.value.plan.obstacles).toEqual([expect.stringContaining('static shovel "archive" runs only on RabbitMQ')])
})

test('before all nodes are upgraded, a link is an obstacle, and no user is created', async () => {
  const node = cluster(FEATURE_FLAG_NAMES.filter((name) => name !== 'warren_0.9.0'))
  const parameters = [{ component: 'federation-upstream', vhost: '/', name: 'up', value: { uri: 'amqp://' } }]
  const { reply } = await run(node, 'migrate', ['start', await rabbitmq({ parameters })])
  expect(reply.value.plan.obstacles).toEqual([expect.stringContaining('enable_feature_flag warren_0.9.0')])
  const told: string[] = []
  await run(node, 'migrate', ['start', await rabbitmq({}, {}, told)])
  expect(told).toEqual(['POST /api/definitions'])
})

test('a repeated start keeps --restart-ttl', async () => {
  const node = cluster()
  await run(node, 'migrate', ['start', await rabbitmq({})], { options: { 'restart-ttl': true } })
  expect((await run(node, 'migrate', ['start'])).reply).toMatchObject({ kind: 'ok' })
  const record = [...node.running.metadata.parameters()].find(({ component }) => component === 'migration')
  expect(JSON.parse(record?.value ?? '')).toMatchObject({ restartsTtl: true })
})

test('on the way back, a queue without statistics does not count as empty', async () => {
  const node = cluster()
  await run(node, 'migrate', ['back', await rabbitmq({})])
  declareQueue(node, 'electing')
  const text = expect.stringMatching(/no message count .*: electing/)
  expect((await run(node, 'migrate', ['finish'])).reply).toMatchObject({ kind: 'error', text })
})

test('a second start with another address needs the credentials, and gives it to the shovels', async () => {
  const node = cluster()
  const address = await rabbitmq({ queues: [{ ...QUEUE, name: 'q', arguments: {} }] })
  await run(node, 'migrate', ['start', address])
  const options = { amqp: 'amqp://127.0.0.1:5673' }
  const before = node.running.metadata.hash()
  for (const step of ['plan', 'start', 'back'])
    expect(JSON.stringify(await run(node, 'migrate', [step], { options }))).toContain('needs credentials')
  expect(node.running.metadata.hash()).toBe(before)
  await run(node, 'migrate', ['start', address], { options })
  expect((await run(node, 'migrate', ['start'], { options })).reply).toMatchObject({ kind: 'ok' })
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
  expect(JSON.parse(bodies.at(-1) ?? '')).toMatchObject({
    queues: ['new', 'migrate-unrouted'].map((name) => ({ name, ...classic })),
    exchanges: Array.from({ length: 3 }, () => ({ type: 'fanout' })),
  })
})

test('a right that is missing for a queue that was made here stands in the way back', async () => {
  const node = cluster()
  declareQueue(node, 'new')
  const address = await rabbitmq({ permissions: [{ ...PERMISSIONS, read: '^old$' }] })
  const before = node.running.metadata.hash()
  expect((await run(node, 'migrate', ['back', address])).reply).toMatchObject({
    value: { plan: { obstacles: [expect.stringContaining('may not read queue "new"')] } },
  })
  expect(node.running.metadata.hash()).toBe(before)
})

test('the fix for a missing permission first creates a vhost that exists only on Warren', async () => {
  const node = cluster()
  await run(node, 'add_vhost', ['shop'])
  declareQueue(node, 'old')
  declareQueue(node, 'new', { vhost: 'shop' })
  const address = await rabbitmq({ vhosts: [{ name: '/' }], permissions: [] })
  const obstacles = [
    `user "mover" may not read queue "old" in vhost "/" on RabbitMQ: rabbitmqctl set_permissions -p / mover '.*' '.*' '.*'`,
    `user "mover" may not read queue "new" in vhost "shop" on RabbitMQ: rabbitmqctl add_vhost shop && rabbitmqctl set_permissions -p shop mover '.*' '.*' '.*'`,
  ]
  expect((await run(node, 'migrate', ['back', address])).reply).toMatchObject({ value: { plan: { obstacles } } })
})

test('a queue of which the RabbitMQ tells no count is not taken for empty', async () => {
  const node = cluster()
  const down = { '/api/queues': [{ vhost: '/', name: 'q', type: 'classic', state: 'down' }] }
  await run(node, 'migrate', ['start', await rabbitmq({ queues: [{ ...QUEUE, name: 'q', arguments: {} }] }, down)])
  const { reply } = await run(node, 'migrate', ['finish'])
  expect(reply).toMatchObject({ kind: 'error', text: expect.stringMatching(/reports no message count.*: q\n/) })
})

test("RabbitMQ's shovels and federation links are listed by name among its clients", async () => {
  const node = cluster()
  const link = 'Federation link (upstream: east, policy: all)'
  const connections = [
    { user: 'none', client_properties: { connection_name: 'Shovel orders' } },
    { user: 'admin', peer_host: '10.0.0.3', client_properties: { connection_name: link } },
  ]
  await run(node, 'migrate', ['start', await rabbitmq({}, { '/api/connections': connections })])

  const { reply } = await run(node, 'migrate', ['status'])

  expect(reply.value.left).toEqual([`clients still connected to RabbitMQ: Shovel orders, ${link} from 10.0.0.3`])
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
  expect((await run(node, 'migrate', ['finish'])).reply).toMatchObject({ text: 'Error:\nno migration is in progress' })
  await run(node, 'migrate', ['start', address])
  const { reply } = await run(node, 'migrate', ['status'])
  const left = [
    '3 messages still on RabbitMQ, not moved yet: q',
    'clients still connected to RabbitMQ: app from 10.0.0.3',
  ]
  expect(reply).toMatchObject({ value: { goal: 'here', left, queues: [{ name: 'q', to: 'here', messages_there: 3 }] } })
  expect(JSON.stringify(reply)).not.toContain('p%40ss')
  expect((await run(node, 'migrate', ['finish'])).reply).toMatchObject({ text: expect.stringContaining('--force') })
  const forced = await run(node, 'migrate', ['finish'], { options: { force: true } })
  expect(forced.reply).toMatchObject({ kind: 'ok', value: { queues: 1 } })
  expect([...node.running.metadata.parameters()]).toMatchObject([
    { component: 'retired-broker', name: '127.0.0.1:5672' },
  ])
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
  const counts = { again: 4, uncertain: 3, open: 2, confirmedOverAmqp10: 0, consumed: 0, expired: 0, vanished: 0 }
  const link = { vhost: '/', name: 'migrate-q', ...counts, isInDoubt: false, samples: [] }
  const { running } = node
  running.carriedReport = { sinceMs: 0, links: [{ ...link, isInward: true, confirmed: 7 }] }
  const exchange = {
    vhost: '/' as never,
    exchange: 'migrate-to-q' as never,
    confirmed: 0,
    returned: 0,
    dropped: 0,
    routed: 9,
  }
  running.exchangeCounts = [{ ...exchange, published: 9 }]
  const proof = async () => (await run(node, 'migrate', ['verify'])).reply
  const totals = { carried_here: 7, under_way: 2, twice: 3, missing: 0, messages_there: 1 }
  expect(await proof()).toMatchObject({ kind: 'ok', value: { missing: [], unknown: [], totals } })
  // Until the numbers have had their time to come.
  vi.useFakeTimers({ toFake: ['Date'], now: Date.now() })
  running.exchangeCounts = [{ ...exchange, published: 5 }]
  const late = proof()
  const hurry = setInterval(() => vi.advanceTimersByTime(60_000), 50)
  const missing = ['queue "q" in vhost "/": 2 of 7 messages that Warren confirmed are not in its publish count']
  expect(await late).toMatchObject({ value: { missing, totals: { missing: 2 } } }) // VERIFY-1
  running.carriedReport = { sinceMs: 0, links: [{ ...link, isInward: false, confirmed: 7 }] }
  expect(await proof()).toMatchObject({
    value: { missing: [], unknown: [expect.stringContaining('messages moved to RabbitMQ')] },
  })
  clearInterval(hurry)
  vi.useRealTimers()
})

test('finish refuses while other nodes of RabbitMQ may hold delayed messages', async () => {
  const node = cluster()
  const answers = {
    '/api/exchanges': [{ vhost: '/', name: 'later', type: 'x-delayed-message', messages_delayed: 0 }],
    '/api/nodes': [{ name: 'rabbit@1' }, { name: 'rabbit@2' }],
  }
  await run(node, 'migrate', ['start', await rabbitmq({}, answers)])
  const finished = await run(node, 'migrate', ['finish'])
  expect(JSON.stringify(finished.reply)).toMatch(/on the other nodes of RabbitMQ.*--force/)
  expect((await run(node, 'migrate', ['status'])).reply.kind).toBe('ok')
}, 60_000)

const LATER = { vhost: '/', name: 'later', type: 'x-delayed-message', messages_delayed: 0 }
const DELAYING_CLUSTER = { '/api/exchanges': [LATER], '/api/nodes': [{ name: 'rabbit@1' }, { name: 'rabbit@2' }] }
const IGNORING = { options: { 'ignore-uncounted-delayed': true } }

test('--ignore-uncounted-delayed finishes with a warning, and still verifies the moved messages', async () => {
  const node = cluster()
  await run(node, 'migrate', ['start', await rabbitmq({}, DELAYING_CLUSTER)])
  expect(JSON.stringify((await run(node, 'migrate', ['finish'])).reply)).toContain('--ignore-uncounted-delayed')
  expect((await run(node, 'migrate', ['finish'], IGNORING)).reply).toMatchObject({
    kind: 'ok',
    value: { carried: 0, warnings: [expect.stringContaining('on the other nodes of RabbitMQ')] },
  })
  expect((await run(node, 'migrate', ['status'])).reply.kind).toBe('error')
})

test.each([
  ['not yet due', { '/api/exchanges': [{ ...LATER, messages_delayed: 1 }] }],
  ['2 messages still on RabbitMQ', { '/api/queues': [{ ...QUEUE, name: 'q', messages: 2 }] }],
  ['clients still connected', { '/api/connections': [{ name: 'c', user: 'app', peer_host: '127.0.0.1' }] }],
])('--ignore-uncounted-delayed does not waive the objection "%s"', async (text, answers) => {
  const node = cluster()
  await run(node, 'migrate', ['start', await rabbitmq({}, { ...DELAYING_CLUSTER, ...answers })])
  const { reply } = await run(node, 'migrate', ['finish'], IGNORING)
  expect(reply).toMatchObject({ kind: 'error', text: expect.stringContaining(text) })
})

test('a start that may not change a user is refused before either broker is changed', async () => {
  const node = cluster()
  node.running.do({ kind: 'addUser', name: 'mover' as UserName, passwordHash: 'other', tags: ['protected'] })
  const told: string[] = []
  const refusalOf = ({ kind }: Command) => (kind === 'changePassword' ? 'the user is protected' : undefined)
  const request = { api: await rabbitmq({}, {}, told), amqp: [], goal: 'here', refusalOf } as const
  const started = await startMigration({ node, app: node.running }, request)
  expect(started).toEqual({ ok: false, error: expect.stringContaining('the user is protected') })
  expect([told, [...node.running.metadata.parameters()]]).toEqual([[], []])
})
