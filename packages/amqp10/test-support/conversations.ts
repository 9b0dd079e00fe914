/**
 * Conversations that are played on Warren and on RabbitMQ 4.2. Each gets a logged-in client and a durable queue of its
 * own, and returns what it has observed. `warren` is Warren's answer where it differs on purpose.
 */
import { described, symbol, symbolMap, symbols, type TestClient, typed } from './test-client.ts'

export const RECORDING = new URL('../testdata/rabbitmq-4.2.json', import.meta.url)

interface Conversation {
  play(client: TestClient, queue: string, address: string): Promise<unknown>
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

const DIFFERENCES: Record<string, Conversation> = {
  'outcomes on a classic queue': {
    play: outcomes,
    warren: [
      [['message m'], ['message m'], ['message m'], []],
      [0, 0, 1, 1].map((count, index) => ({ isFirst: index === 0, count })),
    ],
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
    warren: ['refused', 'detached amqp:not-implemented'],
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

export const CONVERSATIONS: Record<string, Conversation> = { ...LINKS, ...STREAMS, ...MANAGEMENT, ...DIFFERENCES }

/** `connect` is called twice: the queue is declared on another connection, so that every conversation starts at handle 0. */
export async function converse(title: string, connect: () => Promise<TestClient>): Promise<unknown> {
  const { play, arguments: table = {} } = CONVERSATIONS[title]
  const queue = title.replace(/\W+/g, '-')
  const [admin, client] = [await connect(), await connect()]
  await admin.manage('PUT', `/queues/${queue}`, { arguments: table })
  try {
    return JSON.parse(JSON.stringify(await play(client, queue, `/queues/${queue}`)))
  } finally {
    for (const each of [admin, client]) each.disconnect()
  }
}
