import { describe, expect, test } from 'vitest'
import { limitRate, SLOW_BATCH, SLOW_BATCH_MS } from '../../../amqp/test-support/limit-rate.ts'
import {
  attached,
  fieldList,
  flowsOf,
  framesNamed,
  lastFields,
  Q,
  singleNode,
  UNATTACHED_HANDLE,
} from '../../test-support/single-node.ts'
import { symbolMap } from '../../test-support/test-client.ts'

const BEGIN = [null, 0, 100, 100]

describe('the state of a session', () => {
  test.each([
    [9, 9],
    [1_000, 255],
  ])("begins with the client's numbers, and handle-max %i becomes %i", async (asked, granted) => {
    const { client, sessionFacts } = await singleNode()

    client.frame('end', [])
    client.frame('begin', [null, 7, 20, 30, asked])
    await client.read()

    expect(lastFields(client, 'begin')[4]).toBe(granted)
    expect(sessionFacts()).toMatchObject({
      next_incoming_id: 7,
      remote_incoming_window: 20,
      remote_outgoing_window: 30,
    })
  })

  test('counts each transfer frame, and is sent when the client asks for an echo', async () => {
    const { client, sessionFacts } = await singleNode()
    const sender = await attached(client, client.sender(Q))
    const [{ window }] = flowsOf(client)

    client.send(sender, 'x'.repeat(100), {}, 100)
    client.frame('flow', [null, 20, 2, 30])
    await client.read()
    expect(flowsOf(client)).toHaveLength(1)
    expect(sessionFacts()).toMatchObject({
      handle_max: 255,
      incoming_window: window - 2,
      remote_incoming_window: 20,
      remote_outgoing_window: 30,
    })

    client.flow(null, null, { echo: true })
    await client.read()
    expect(flowsOf(client).at(-1)).toMatchObject({ nextIncomingId: 2, window, handle: undefined })
  })

  test('omits a link that was refused', async () => {
    const { client, sessionFacts } = await singleNode()

    await attached(client, client.sender('/queues/missing'))

    expect(sessionFacts().incoming_links).toEqual([])
  })
})

test('all frames of a session use its channel', async () => {
  const { client } = await singleNode({ login: { channel: 5 } })
  client.frames.length = 0

  client.send(client.sender(Q), 'm')
  client.flow(client.receiver(Q), 1)
  await client.events()
  client.dispose(0, 'accepted', { isSettled: false })

  expect(await client.events()).toEqual(['accepted 0'])
  expect(client.frames.filter(({ channel }) => channel !== 5)).toEqual([])
})

test.each([
  [0, false],
  [10, true],
])('with %i messages behind a pending attach, the socket is paused: %s', async (count, isPaused) => {
  const { client, broker } = await singleNode({ config: { channelBacklogBytesMax: 1_000 } })
  const inputBytes = broker.memory.shares.input.bytes

  const sender = client.sender('new')
  client.flow()
  for (let sent = 0; sent < count; sent += 1) client.send(sender, 'm')
  expect(client.transport.isPaused).toBe(isPaused)

  expect(await client.events()).toHaveLength(1 + count)
  expect(client.transport.isPaused).toBe(false)
  expect(broker.memory.shares.input.bytes).toBe(inputBytes)
})

describe('a session that has failed', () => {
  test('requeues its deliveries, deletes its dynamic nodes, and sends no further outcome', async () => {
    const { cluster, client, fill, readyCount, queues } = await singleNode()
    await fill('delivered')
    client.flow(client.receiver(Q), 5)
    client.receiver(fieldList({ 4: true }))
    const sender = await attached(client, client.sender(Q))

    client.send(sender, 'unconfirmed')
    client.sender(Q, { 1: sender })

    expect((await client.events()).at(-1)).toBe('ended amqp:session:handle-in-use')
    expect(await readyCount()).toBe(2)
    expect(queues()).toHaveLength(1)
    expect(cluster.node().logLines.join('\n')).toContain('session ended with an error')
  })

  test("ignores frames until the client's end, which frees the channel", async () => {
    const { client } = await singleNode()
    client.flow(UNATTACHED_HANDLE, 1)
    await client.events()

    client.sender(Q)
    await client.read()
    client.frame('end', [])
    client.frame('begin', BEGIN)
    client.sender(Q)

    expect(await client.events()).toEqual(['attached'])
  })
})

test('links are charged until they are detached, and one beyond the limit ends its session', async () => {
  const { client, broker } = await singleNode()
  const { bytes } = broker.memory.shares.subscription
  const attach = () => client.sender(Q, { 1: 0, 13: symbolMap({ padding: 'x'.repeat(100_000) }) })

  client.detach(attach())
  await client.events()
  expect(broker.memory.shares.subscription.bytes).toBe(bytes)

  broker.memory.setLimit('subscription', bytes)
  attach()
  expect(await client.events()).toEqual(['ended amqp:resource-limit-exceeded'])
})

describe('a connection error', () => {
  test.each([
    ['a SASL frame', (client) => client.frame('saslInit', []), 'connection:framing-error'],
    ['a second open', (client) => client.frame('open', ['container']), 'decode-error'],
    ['a channel without a session', (client) => client.frame('end', [], { channel: 1 }), 'illegal-state'],
    ['a second begin', (client) => client.frame('begin', BEGIN), 'illegal-state'],
    ['a delivery without an id', (client) => client.send(client.sender(Q), 'm', { 1: null }), 'invalid-field'],
    ['an answer above max-frame-size', (client) => client.sender(Q, { 0: 'n'.repeat(2_000) }), 'frame-size-too-small'],
  ])('follows %s', async (_, act, condition) => {
    const { client } = await singleNode({ login: { open: { 2: 1_024 } } })

    act(client)

    expect((await client.events()).at(-1)).toBe(`closed amqp:${condition}`)
    expect(framesNamed(client, 'open')).toHaveLength(1)
  })

  test("requeues deliveries at once, and keeps the socket open until the client's close", async () => {
    const { client, fill, readyCount } = await singleNode()
    await fill('m')
    client.flow(client.receiver(Q), 1)
    await client.events()

    client.frame('open', ['container'])
    client.dispose(0)
    expect(await readyCount()).toBe(1)
    expect(client.transport.isEnded).toBe(false)

    client.frame('close', [])
    expect(client.transport.isEnded).toBe(true)
  })

  test('is sent once, and disconnects a client that does not answer', async () => {
    const { cluster, client, broker } = await singleNode({ login: { open: { 4: 1_000 } } })

    broker.closeConnections('maintenance', 'closedByOperator')
    client.bytes(Buffer.alloc(8))
    await cluster.pass(29_000)
    expect(client.transport.isDestroyed, 'within the close timeout').toBe(false)
    await cluster.pass(2_000)

    expect(await client.events()).toEqual(['closed amqp:connection:forced'])
    expect(client.emptyFrames).toBe(0)
    expect(client.transport.isDestroyed).toBe(true)
    expect(cluster.node().logLines.join('\n')).not.toMatch(/handshake timeout|unexpectedly/)
  })
})

test.each([true, false])(
  'AMQPCONN-1: waiting frames are processed after the socket has closed (close frame: %s)',
  async (hasClose) => {
    const { client, admin, readyCount, broker } = await singleNode()

    for (const name of ['first', 'second']) client.sender(name)
    client.send(client.sender(Q), 'm')
    if (hasClose) client.frame('close', [])
    client.disconnect()
    await admin.read()

    expect(await readyCount()).toBe(1)
    expect(broker.connectionCount, "only the admin's connection").toBe(1)
  },
)

describe('AMQPCONN-2: during an alarm', () => {
  async function withWithheldMessage() {
    const node = await singleNode()
    const sender = await attached(node.client, node.client.sender(Q))
    node.broker.setAlarm('memory', true)
    node.client.send(sender, 'first')
    await node.client.read()
    return { ...node, sender }
  }

  test('the window of a publishing session is closed once, and opens after the alarm', async () => {
    const { cluster, client, broker, sender, sessionFacts } = await withWithheldMessage()
    await cluster.pass(1_000)
    expect(await client.events()).toEqual([])
    expect(client.transport.isPaused).toBe(false)

    broker.setAlarm('memory', false)
    client.send(sender, 'second')

    expect(await client.events()).toEqual(['accepted 0', 'accepted 1'])
    expect(flowsOf(client).map(({ window }) => window > 0)).toEqual([true, false, true])
    expect(sessionFacts().next_incoming_id).toBe(2)
  })

  test('a close waits for the withheld messages', async () => {
    const { client, broker, readyCount, connectionFacts } = await withWithheldMessage()

    client.frame('close', [])
    expect(await client.events()).toEqual([])
    expect(connectionFacts().state).toBe('closing')

    broker.setAlarm('memory', false)
    expect(await client.events()).toContain('closed')
    expect(await readyCount()).toBe(1)
  })

  test('a lost connection is removed despite its withheld messages (FINISH-3)', async () => {
    const { client, broker } = await withWithheldMessage()

    client.disconnect()
    await client.read()

    expect(broker.connectionCount, "only the admin's connection").toBe(1)
  })

  test('withheld messages before a close are stored after the alarm, although the socket has closed (FINISH-3)', async () => {
    const { cluster, client, broker, readyCount } = await withWithheldMessage()

    client.frame('close', [])
    client.disconnect()
    await cluster.pass(40_000)
    broker.setAlarm('memory', false)
    await cluster.quiet()

    expect(await readyCount()).toBe(1)
    expect(broker.connectionCount, "only the admin's connection").toBe(1)
  })

  test('messages before an unparsed close pass the alarm if the memory for input is used up (FINISH-3)', async () => {
    const { cluster, client, broker, sender, readyCount } = await withWithheldMessage()
    broker.memory.setLimit('input', 1)

    client.send(sender, 'second')
    client.send(sender, 'third')
    client.frame('close', [])
    client.disconnect()
    await cluster.pass(1_000)

    expect(await readyCount()).toBe(3)
    expect(broker.connectionCount, "only the admin's connection").toBe(1)
  })

  test('the window of a withheld flow applies at once, and does not replace a later one', async () => {
    const { client, broker, sender, sessionFacts } = await withWithheldMessage()

    client.window = 5
    client.flow(sender, null, { echo: true })
    await client.read()
    expect(sessionFacts().remote_incoming_window).toBe(5)

    client.window = 9
    client.flow()
    broker.setAlarm('memory', false)
    await client.read()
    expect(sessionFacts().remote_incoming_window).toBe(9)
    expect(flowsOf(client).at(-1)).toMatchObject({ handle: sender, deliveryCount: 1 })
  })

  test('a handle is attached again only after its withheld detach', async () => {
    const { client, broker, sender } = await withWithheldMessage()

    client.detach(sender)
    client.sender(Q, { 1: sender })
    expect(await client.events()).toEqual([])

    broker.setAlarm('memory', false)
    expect((await client.events()).sort()).toEqual(['accepted 0', 'attached', 'detached'])
  })

  test('old and new publishers of a session with management links have no credit', async () => {
    const { client, broker, sender } = await withWithheldMessage()
    const creditChanges = (link) =>
      flowsOf(client)
        .filter(({ handle }) => handle === link)
        .map(({ credit }) => credit > 0)

    expect((await client.manage('GET', Q))[0]).toBe(200)
    const later = await attached(client, client.sender(Q))
    broker.setAlarm('memory', false)
    await client.read()

    expect(creditChanges(sender)).toEqual([true, false, true])
    expect(creditChanges(later)).toEqual([false, true])
    expect(creditChanges(client.management)).toEqual([true])
  })
})

test('a close is answered after the messages that wait for a rate limit (FINISH-1)', async () => {
  const { cluster, client, readyCount } = await singleNode()
  const sender = await attached(client, client.sender(Q))
  await limitRate(cluster)

  for (let i = 0; i < SLOW_BATCH; i += 1) client.send(sender, 'm')
  client.frame('close', [])
  await cluster.pass(SLOW_BATCH_MS)
  await client.read()

  expect(await readyCount()).toBe(SLOW_BATCH)
  expect(framesNamed(client, 'close')).toHaveLength(1)
})
