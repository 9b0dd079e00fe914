/**
 * Conversations that are played on Warren and on RabbitMQ 4.2. Each gets a logged-in client and a durable queue of its
 * own, and returns what it has observed. `warren` is Warren's answer where it differs on purpose.
 */
import { described, encode, symbol, symbolMap, symbols, type TestClient, typed } from './test-client.ts'

export const RECORDING = new URL('../testdata/rabbitmq-4.2.json', import.meta.url)

interface Conversation {
  play(client: TestClient, queue: string, address: string, other: TestClient): Promise<unknown>
  readonly arguments?: object
  readonly warren?: unknown
}

const SETTLED = { 3: typed('ubyte', 1) }
const source = (fields) => Object.assign([], fields)
const headerOf = ({ header }) => ({ isFirst: header[3] === true, count: header[4] ?? 0 })

async function publish(client: TestClient, address, ...messages) {
  const handle = client.sender(address)
  await client.events()
  for (const message of messages) client.send(handle, message)
  return client.events()
}

async function receive(client: TestClient, terminus, credit = 10, more = {}) {
  const handle = client.receiver(terminus, more)
  const events = await client.events()
  if (events.includes('refused') || events.length === 0) return events
  client.flow(handle, credit)
  return [...events, ...(await client.events())]
}

async function steps(client: TestClient, ...actions) {
  const events = []
  for (const action of actions) {
    action()
    events.push(await client.events())
  }
  return events
}

const attachSenders = (...addresses) => ({
  play: (client: TestClient) => steps(client, ...addresses.map((address) => () => client.sender(address))),
})

const outcomes = async (client: TestClient, _queue, address) => {
  await publish(client, address, 'm')
  await receive(client, address)
  const states = ['released', described('modified', [true]), described('modified', [false]), 'rejected']
  const events = await steps(client, ...states.map((state, id) => () => client.dispose(id, state)))
  return [events, client.messages.map(headerOf)]
}

const LINKS: Record<string, Conversation> = {
  'the open and the begin': {
    async play({ frames }) {
      const { fields: open } = frames.find(({ name }) => name === 'open')
      const { fields: begin } = frames.find(({ name }) => name === 'begin')
      const { product, version } = open[9]
      const offered = ['LINK_PAIR_V1_0', 'ANONYMOUS-RELAY'].map((name) => open[7].includes(name))
      return [open.slice(2, 5), offered, product, version.slice(0, 4), begin[4], frames[1].fields[0].toSorted()]
    },
  },
  'valid targets': attachSenders(
    '/exchanges/amq.direct',
    '/exchanges/amq.topic/a%2Fb',
    null,
    '/exchange/amq.fanout',
    '/topic/a',
  ),
  'missing targets': attachSenders('/queues/missing', '/exchanges/missing', '/amq/queue/missing'),
  'invalid targets': attachSenders('/queues/', '/exchanges/', '/exchanges/amq.default/q', '/queues/a/b'),
  'an internal exchange': attachSenders('/exchanges/amq.rabbitmq.trace'),
  'invalid sources': {
    play: (client) =>
      steps(
        client,
        () => client.receiver('/queues/missing'),
        () => client.receiver('/exchanges/amq.direct/k'),
      ),
  },
  'the receiver settle mode second': {
    play: (client, _queue, address) => steps(client, () => client.sender(address, { 4: typed('ubyte', 1) })),
  },
  'an unroutable message': { play: (client) => publish(client, '/exchanges/amq.direct/nowhere', 'm') },
  'the anonymous relay': {
    async play(client, _queue, address) {
      const to = (text) => ({ properties: [null, null, text], data: 'm' })
      const events = await publish(client, null, to(address), to('/queues/missing'), to('/exchanges/missing'))
      return [events.map((event) => event.replace(/ amqp:\S+/, '')).sort(), await receive(client, address)]
    },
  },
  'old addresses': {
    async play(client, queue) {
      const events = [await receive(client, `/topic/${queue}.*`), await receive(client, `${queue}-bare`)]
      events.push(
        (
          await publish(client, '/exchange/amq.topic', { properties: [null, null, null, `${queue}.a`], data: '1' })
        ).sort(),
      )
      return [...events, (await publish(client, `/queue/${queue}-bare`, '2')).sort()]
    },
  },
  'credit, echo and drain': {
    async play(client, _queue, address) {
      await publish(client, address, '1', '2', '3')
      const handle = client.receiver(address)
      await client.events()
      const flows = [[1], [0, { echo: true }], [5, { drain: true }], [2, { drain: true }]]
      return steps(client, ...flows.map((flow) => () => client.flow(handle, ...flow)))
    },
  },
  'outcomes on a quorum queue': { play: outcomes, arguments: { 'x-queue-type': 'quorum' } },
  'a detach requeues, and settled messages are gone': {
    async play(client, queue, address) {
      await publish(client, address, '1', '2')
      const events = [
        await receive(client, address, 1),
        await steps(client, () => client.detach(1)),
        await receive(client, address, 5, SETTLED),
      ]
      return [
        events,
        client.messages.map(({ isSettled }) => isSettled),
        (await client.manage('GET', `/queues/${queue}`))[1].message_count,
      ]
    },
  },
  'the sections of a message, also when it is dead-lettered': {
    arguments: { 'x-dead-letter-exchange': 'amq.topic', 'x-dead-letter-routing-key': 'dead' },
    async play(client, _queue, address) {
      const properties = [
        typed('ulong', 7),
        Buffer.from('guest'),
        'to',
        'subject',
        '/queues/r',
        Buffer.from('c'),
        symbol('a/b'),
      ]
      const annotations = { 'x-own': typed('timestamp', 1_234) }
      const message = {
        header: [true, typed('ubyte', 3), 60_000],
        annotations,
        properties,
        application: { n: typed('short', -1) },
        value: ['a'],
        footer: symbolMap({ 'x-f': 1 }),
      }
      await receive(client, '/topic/dead')
      await publish(client, address, message)
      await receive(client, address)
      await steps(client, () => client.dispose(0, 'rejected'))
      return client.messages.map(({ header, annotations: { 'x-opt-deaths': deaths, ...others }, bare }) => [
        [header[0], header[1], header[2] ?? null],
        others,
        deaths?.map(({ 'first-time': _first, 'last-time': _last, ...death }) => death) ?? null,
        bare.toString('hex'),
      ])
    },
  },
  'the user-id of another user': {
    play: async (client, _queue, address) =>
      (await publish(client, address, { properties: [null, Buffer.from('other')], data: 'm' })).at(-1),
  },
  'a queue that is deleted': {
    async play(client, _queue, address) {
      await receive(client, address)
      await client.manage('DELETE', address)
      await client.read()
      return client.frames.filter(({ name }) => name === 'detach').map(({ fields }) => fields[2].error[0])
    },
  },
  'a temporary queue': {
    async play(client) {
      const attached = await receive(
        client,
        source({ 2: symbol('link-detach'), 4: true, 10: symbols('rabbitmq:volatile-queue') }),
        1,
        SETTLED,
      )
      await receive(client, source({ 4: true, 10: symbols('temporary-queue') }))
      const [[replies], [temporary]] = client.attached
      const sent = [
        (await publish(client, null, { properties: [null, null, replies], data: '1' })).sort(),
        (await publish(client, temporary, '2')).sort(),
      ]
      await steps(
        client,
        () => client.detach(3),
        () => client.detach(1),
      )
      return [
        attached,
        replies.startsWith('/queues/amq.rabbitmq.reply-to.'),
        sent,
        (await client.manage('GET', temporary))[0],
      ]
    },
  },
}

const STREAMS: Record<string, Conversation> = {
  'stream offsets and filters': {
    arguments: { 'x-queue-type': 'stream' },
    async play(client, _queue, address) {
      const numbered = (n) => ({
        properties: [null, null, null, `s${n % 2}`],
        application: { n: typed('int', n) },
        data: `${n}`,
      })
      await publish(client, address, ...[0, 1, 2, 3].map(numbered))
      const offset = (value) => ({ 'rabbitmq:stream-offset-spec': described('rabbitmq:stream-offset-spec', value) })
      const filters = [
        {},
        offset(typed('ulong', 2)),
        offset(typed('timestamp', 0)),
        { ...offset('first'), 'sql-filter': described(0x120, "n > 1 AND p.subject = 's1'") },
        { ...offset('first'), 'amqp:properties-filter': described(0x173, symbolMap({ subject: 's0' })) },
        { ...offset('first'), 'amqp:application-properties-filter': described(0x174, { n: typed('int', 1) }) },
      ]
      const events = []
      for (const filter of filters) events.push(await receive(client, source({ 0: address, 7: symbolMap(filter) })))
      return [events, client.messages.slice(0, 2).map(({ annotations, bare }) => [annotations, bare.toString('hex')])]
    },
  },
}

const MANAGEMENT: Record<string, Conversation> = {
  'management of queues': {
    async play(client, queue, address) {
      await publish(client, address, '1', '2')
      const [status, { leader, replicas, arguments: _, ...found }] = await client.manage('GET', address)
      const statuses = []
      for (const [path, body] of [
        [address, {}],
        [address, { durable: false }],
        [`${address}-new`, {}],
        ['/queues/amq.q', {}],
      ])
        statuses.push((await client.manage('PUT', path, body))[0])
      const removed = [await client.manage('DELETE', `${address}/messages`), await client.manage('DELETE', address)]
      return [
        status,
        found,
        replicas.includes(leader),
        statuses,
        removed,
        (await client.manage('GET', `/queues/${queue}`))[0],
      ]
    },
  },
  'management of exchanges and bindings': {
    async play(client, queue) {
      const path = `/exchanges/${queue}`
      const binding = { source: queue, destination_queue: queue, binding_key: 'a b', arguments: { n: 'v' } }
      const statuses = []
      const call = async (...request) => statuses.push((await client.manage(...request))[0])
      const list = async () => (await client.manage('GET', `/bindings?src=${queue}&dstq=${queue}&key=a+b`))[1]
      for (const type of ['headers', 'headers', 'fanout', 'unknown']) await call('PUT', path, { type })
      await call('PUT', '/exchanges/amq.x', {})
      await call('POST', '/bindings', binding)
      await call('POST', '/bindings', { ...binding, arguments: {} })
      await call('POST', '/bindings', { ...binding, source: 'missing' })
      await call('DELETE', `/bindings/src=${queue};dstq=${queue};key=a%20b;args=`)
      const [{ location, ...listed }, ...others] = await list()
      await call('DELETE', location)
      const left = await list()
      await call('DELETE', path)
      return [statuses, listed, others, left]
    },
  },
}

const [HEADER, ANNOTATIONS, PROPERTIES, APPLICATION, DATA, SEQUENCE, VALUE] = [0x70, 0x72, 0x73, 0x74, 0x75, 0x76, 0x77]
const data = (text) => described(DATA, Buffer.from(text))

/** Publishes each message on a link of its own, and returns the outcomes and the bare messages that arrive. */
const roundTrip = (...messages) => ({
  async play(client: TestClient, _queue, address) {
    const events = []
    for (const message of messages) events.push(await publish(client, address, message))
    await receive(client, address, 100)
    return [events, client.messages.map(({ bare }) => bare.toString('hex'))]
  },
})

const attachReceiver = (fields, more = {}) => ({
  async play(client: TestClient, _queue, address) {
    await publish(client, address, 'm')
    return receive(client, source({ 0: address, ...fields }), 1, more)
  },
})

const sendTransfer = (more) => ({
  async play(client: TestClient, _queue, address) {
    const handle = client.sender(address)
    await client.events()
    client.send(handle, 'm', more)
    return [await client.events(), await receive(client, address)]
  },
})

/** Input that the specification forbids or makes optional, and that RabbitMQ accepts. */
const LENIENCE: Record<string, Conversation> = {
  'sections before the body in any order': roundTrip(
    encode(described(ANNOTATIONS, symbolMap({ 'x-a': 1 })), described(HEADER, [true]), data('m')),
  ),
  'bodies of several kinds': roundTrip(
    encode(described(VALUE, 'a'), described(VALUE, 'b')),
    encode(data('a'), described(VALUE, null)),
    encode(described(VALUE, null), data('a')),
    encode(described(SEQUENCE, [1]), data('a')),
    encode(described(DATA, 'a string')),
  ),
  'application properties of any name': roundTrip(
    ...[
      'CC',
      'BCC',
      'x-cc',
      'x-death',
      'x-delay',
      'x-deliver-at',
      'x-delivery-count',
      'x-transaction-id',
      '',
      'n'.repeat(300),
    ].map((name) => ({ application: { [name]: 'anna@example.org' }, data: 'm' })),
  ),
  'application properties add no routing keys': {
    async play(client, queue, address) {
      const message = { application: { CC: [queue], BCC: [queue] }, data: 'm' }
      await client.manage('PUT', `${address}-other`, {})
      return [await publish(client, `${address}-other`, message), await receive(client, address)]
    },
  },
  'a property CC beside the annotation x-cc': {
    async play(client, queue, address) {
      const messages = [{ 'x-cc': [queue] }, {}].map((annotations) => ({
        annotations,
        application: { CC: 'anna' },
        data: 'm',
      }))
      await client.manage('PUT', `${address}-other`, {})
      const events = [
        await publish(client, `${address}-other`, messages[0]),
        await publish(client, address, messages[1]),
      ]
      await receive(client, address)
      return [events, client.messages.map(({ annotations, application }) => [annotations['x-cc'] ?? null, application])]
    },
  },
  'times that are no numbers': roundTrip({
    annotations: { 'x-opt-delivery-time': 'soon', 'x-opt-delivery-delay': 'long' },
    data: 'm',
  }),
  'the subject as the queue or the key of an old address': {
    async play(client, queue, address) {
      await client.manage('POST', '/bindings', {
        source: 'amq.direct',
        destination_queue: queue,
        binding_key: queue,
        arguments: {},
      })
      const message = { properties: [null, null, null, queue], data: 'm' }
      const events = [await publish(client, '/queue', message), await publish(client, '/exchange/amq.direct/', message)]
      return [events, await receive(client, address), await receive(client, '/queue')]
    },
  },
  'an escaped slash in a bare name': {
    play: async (client, queue) => [
      await publish(client, `${queue}%2Fa`, 'm'),
      await receive(client, `/queues/${queue}%2Fa`),
    ],
  },
  'the default outcomes accepted and rejected': {
    async play(client, _queue, address) {
      await publish(client, address, 'm')
      const events = []
      for (const outcome of ['accepted', 'rejected']) {
        events.push(await receive(client, source({ 0: address, 8: described(outcome) })), client.attached.at(-1)[8])
        await steps(client, () => client.detach(client.attached.length - 1))
      }
      return [events, await receive(client, address)]
    },
  },
  'an unknown distribution mode': attachReceiver({ 6: symbol('other') }),
  'a consumer priority that is no int': attachReceiver({}, { 13: symbolMap({ 'rabbitmq:priority': 'high' }) }),
  'the receiver settle mode second on a settled link': {
    async play(client, _queue, address) {
      await publish(client, address, 'm')
      const events = await receive(client, address, 1, { ...SETTLED, 4: typed('ubyte', 1) })
      return [events, client.frames.findLast(({ name }) => name === 'attach').fields[4]]
    },
  },
  'another lifetime policy': {
    async play(client) {
      const properties = symbolMap({ 'lifetime-policy': described(0x2c) })
      const events = await receive(client, source({ 4: true, 5: properties, 10: symbols('temporary-queue') }))
      return [events, /delete-?on-?close/i.test(Object.keys(client.attached[0][5]['lifetime-policy'])[0])]
    },
  },
  'another message format': sendTransfer({ 3: 1 }),
  'a resumed delivery': sendTransfer({ 8: true }),
  'a flow with a transaction': {
    async play(client, _queue, address) {
      await publish(client, address, 'm')
      const handle = client.receiver(address)
      await client.events()
      return steps(client, () => client.flow(handle, 1, { properties: symbolMap({ 'txn-id': Buffer.from('t') }) }))
    },
  },
  'a detach of an unknown handle': { play: (client) => steps(client, () => client.detach(7)) },
  'a management request with the body first': {
    async play(client, _queue, address) {
      await client.manage('GET', address)
      const request = encode(
        described(VALUE, null),
        described(PROPERTIES, ['id', null, address, 'GET', '$me']),
        described(APPLICATION, {}),
      )
      client.send(client.management, request, { 4: true })
      await client.events()
      return client.messages.map(({ properties }) => properties[3])
    },
  },
  'management of what is missing or predeclared': {
    async play(client, queue) {
      const statuses = []
      for (const request of [
        ['DELETE', '/queues/missing'],
        ['DELETE', '/queues/missing/messages'],
        ['DELETE', '/exchanges/missing'],
        ['PUT', '/exchanges/amq.direct', { type: 'direct' }],
        ['DELETE', '/bindings/src=missing;dstq=missing;key=;args='],
        ['DELETE', `/bindings/src=amq.direct;dstq=${queue};key=k;args=AAAAAQ`],
        ['GET', '/bindings?src=missing&dstq=missing&key='],
        ['GET', `/queues/${queue}?unused=1`],
        ['PUT', `/queues/${queue}-a`, { arguments: { 'x-max-length': typed('ulong', 5), 'x-own': [1] } }],
        ['PUT', `/queues/${queue}-b`, { exclusive: true, arguments: { 'x-queue-type': symbol('classic') } }],
      ])
        statuses.push((await client.manage(...request))[0])
      return statuses
    },
  },
  'a selector': {
    play: (client, _queue, address) =>
      receive(
        client,
        source({
          0: address,
          7: symbolMap({ 'jms-selector': described('apache.org:selector-filter:string', 'a = 1') }),
        }),
      ),
  },
  'information about the exclusive queue of another connection': {
    async play(client, _queue, address, other) {
      await other.manage('PUT', `${address}-own`, { exclusive: true })
      const [status, { exclusive }] = await client.manage('GET', `${address}-own`)
      return [status, exclusive, (await client.manage('DELETE', `${address}-own`))[0]]
    },
  },
  'a stream offset on a queue': attachReceiver({
    7: symbolMap({ offset: described('rabbitmq:stream-offset-spec', 'first') }),
  }),
  'filters that a stream does not apply': {
    arguments: { 'x-queue-type': 'stream' },
    async play(client, _queue, address) {
      await publish(client, address, 'm')
      const first = { first: described('rabbitmq:stream-offset-spec', 'first') }
      const answers = []
      for (const filter of [
        { unknown: described('example:unknown', 1) },
        { 'sql-filter': described(0x120, 'a = = 1') },
        { properties: described(0x173, symbolMap({ unknown: 1 })) },
        { 'rabbitmq:stream-filter': described('rabbitmq:stream-filter', 1) },
      ]) {
        const events = await receive(client, source({ 0: address, 7: symbolMap({ ...first, ...filter }) }))
        answers.push([events, Object.keys(client.attached.at(-1)?.[7] ?? {})])
      }
      return answers
    },
  },
  'an exchange that is deleted': {
    async play(client, queue) {
      await client.manage('PUT', `/exchanges/${queue}`, {})
      const handle = client.sender(`/exchanges/${queue}`)
      await client.events()
      await client.manage('DELETE', `/exchanges/${queue}`)
      return steps(client, () => client.send(handle, 'm'))
    },
  },
}

const DIFFERENCES: Record<string, Conversation> = {
  'outcomes on a classic queue': {
    play: outcomes,
    warren: [
      [['message m'], ['message m'], ['message m'], []],
      [0, 0, 1, 1].map((count, index) => ({ isFirst: index === 0, count })),
    ],
  },
  'an SQL filter on a queue': {
    play: (client, _queue, address) =>
      receive(client, source({ 0: address, 7: symbolMap({ 'sql-filter': described(0x120, 'a = 1') }) })),
    warren: ['refused', 'detached amqp:not-implemented'],
  },
  'a flow behind a refused attach': {
    play: (client) => steps(client, () => client.flow(client.receiver('/queues/missing'), 10)),
    warren: [['refused', 'detached amqp:not-found']],
  },
  'an annotation x-cc that is no list': {
    play: async (client, _queue, address) =>
      (await publish(client, address, { annotations: { 'x-cc': 'key' }, data: 'm' })).slice(0, 1),
    warren: ['rejected amqp:invalid-field 0'],
  },
  'an annotation without x-': {
    play: (client, _queue, address) => publish(client, address, { annotations: { key: 1 }, data: 'm' }),
    warren: ['rejected amqp:not-implemented 0'],
  },
  "a message above the consumer's size limit": {
    async play(client, _queue, address) {
      await publish(client, address, 'x'.repeat(500))
      return receive(client, address, 1, { 10: typed('ulong', 200) })
    },
    warren: ['attached', 'detached amqp:link:message-size-exceeded'],
  },
  'a dynamic source without a capability': {
    play: (client) => receive(client, source({ 4: true })),
    warren: ['attached'],
  },
  'a coordinator': {
    play: (client) => steps(client, () => client.sender(described('coordinator'))),
    warren: [['attached']],
  },
}

export const CONVERSATIONS: Record<string, Conversation> = {
  ...LINKS,
  ...STREAMS,
  ...MANAGEMENT,
  ...LENIENCE,
  ...DIFFERENCES,
}

/** `connect` is called twice: the queue is declared on another connection, so that every conversation starts at handle 0. */
export async function converse(title: string, connect: () => Promise<TestClient>): Promise<unknown> {
  const { play, arguments: table = {} } = CONVERSATIONS[title]
  const queue = title.replace(/\W+/g, '-')
  const [admin, client] = [await connect(), await connect()]
  await admin.manage('PUT', `/queues/${queue}`, { arguments: table })
  try {
    return JSON.parse(JSON.stringify(await play(client, queue, `/queues/${queue}`, admin)))
  } finally {
    for (const each of [admin, client]) each.disconnect()
  }
}
