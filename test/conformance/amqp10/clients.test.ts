// rhea and Qpid Proton against real nodes. The queues are led by the third node, so every client goes through another one.
import { execFile, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePort, LocalNode, localNodes, until } from '@warren/testkit/nodes'
import { connect as connectAmqp } from 'amqplib'
import rhea from 'rhea'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import WebSocket from 'ws'

const PYTHON = '/usr/bin/python3'
const hasProton = spawnSync(PYTHON, ['-c', 'import proton']).status === 0
const folder = mkdtempSync(join(tmpdir(), 'amqp10-'))
let nodes: LocalNode[] = []
let httpPort = 0

beforeAll(async () => {
  httpPort = await freePort()
  const [first, ...others] = await localNodes(3, folder, [], ['web-amqp'])
  nodes = [
    new LocalNode({ ...first.options, flags: ['--http-port', String(httpPort), '--http-host', '127.0.0.1'] }),
    ...others,
  ]
  nodes[0].start()
  await nodes[0].ready()
  for (const node of others) node.start()
  await Promise.all(others.map((node) => node.ready()))
  for (const node of others) await node.join(nodes[0])
  const connection = await connectAmqp(nodes[2].uri)
  const channel = await connection.createChannel()
  for (const queue of ['rhea', 'web', 'proton', 'moved', 'requests', 'modified']) await channel.assertQueue(queue)
  for (const queue of ['replicated', 'replicated-proton'])
    await channel.assertQueue(queue, { arguments: { 'x-queue-type': 'quorum' } })
  await channel.assertQueue('stream', { arguments: { 'x-queue-type': 'stream' } })
  await connection.close()
})

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.kill()))
  rmSync(folder, { recursive: true })
})

async function connect(number, options = {}) {
  const login = { username: 'guest', password: 'guest', reconnect: false }
  const connection = rhea
    .create_container()
    .connect({ host: '127.0.0.1', port: nodes[number].options.amqpPort, ...login, ...options })
  connection.on('disconnected', () => {})
  onTestFinished(() => connection.close())
  await once(connection, 'connection_open')
  return connection
}

/** Resolves when all messages are accepted. */
async function send(connection, address, messages) {
  const sender = connection.open_sender(address)
  const counts = { sent: 0, accepted: 0 }
  sender.on('accepted', () => (counts.accepted += 1))
  await until(
    'the messages are accepted',
    () => {
      while (counts.sent < messages.length && sender.sendable()) sender.send(messages[counts.sent++])
      return counts.accepted === messages.length
    },
    60_000,
  )
}

function receive(connection, options) {
  const messages = []
  const receiver = connection.open_receiver(options).on('message', ({ message }) => messages.push(message))
  const received = async (count) => {
    await until('the messages arrive', () => messages.length >= count, 60_000)
    return messages
  }
  return { receiver, messages, received }
}

function proton(scenario) {
  const url = `amqp://127.0.0.1:${nodes[1].options.amqpPort}`
  const running = promisify(execFile)(PYTHON, [join(import.meta.dirname, 'proton-client.py'), scenario, url])
  onTestFinished(() => void running.child.kill())
  return running
}

test('rhea sends more messages than any credit or window, and receives them in order', async () => {
  const [publisher, consumer] = [await connect(0), await connect(1, { max_frame_size: 4_096 })]
  const bodies = [...Array(10_000).keys(), 'x'.repeat(1_000_000)]
  const { received } = receive(consumer, '/queues/rhea')
  await send(
    publisher,
    '/queues/rhea',
    bodies.map((body) => ({ durable: true, body })),
  )
  expect((await received(bodies.length)).map(({ body }) => body)).toEqual(bodies)
  expect(consumer.properties).toMatchObject({
    product: 'RabbitMQ',
    version: '4.2.0',
    node: expect.stringContaining('@'),
  })
})

test('rhea logs in anonymously over WebSocket, drains, and appears in the HTTP API of another node', async () => {
  const details = rhea.websocket_connect(WebSocket)(`ws://127.0.0.1:${nodes[1].port('web-amqp')}/ws`, ['amqp'], {})
  const connection = await connect(1, {
    connection_details: details,
    username: 'anonymous',
    password: undefined,
    properties: { connection_name: 'web' },
  })
  await send(connection, '/queues/web', [{ body: 'm' }])
  const { receiver, messages } = receive(connection, { source: '/queues/web', credit_window: 0 })
  await once(receiver, 'receiver_open')
  receiver.add_credit(5)
  receiver.drain_credit()
  await once(receiver, 'receiver_drained')
  expect(messages).toMatchObject([{ body: 'm' }])
  const get = async (path) =>
    (
      await fetch(`http://127.0.0.1:${httpPort}/api/${path}`, {
        headers: { authorization: `Basic ${btoa('guest:guest')}` },
      })
    ).json()
  const { name } = (await get('connections')).find((each) => each.client_properties.connection_name === 'web')
  expect(await get(`connections/${encodeURIComponent(name)}/sessions`)).toMatchObject([
    {
      incoming_links: [{ target_address: '/queues/web', delivery_count: 1 }],
      outgoing_links: [{ queue_name: 'web', delivery_count: 5, credit: 0 }],
    },
  ])
})

test('rhea requeues a message with an annotation', async () => {
  const connection = await connect(0)
  await send(connection, '/queues/modified', [{ body: 'm' }])
  const { receiver, received } = receive(connection, { source: '/queues/modified', autoaccept: false })
  const [{ delivery }] = await once(receiver, 'message')
  delivery.modified({ delivery_failed: true, message_annotations: { 'x-opt-reason': 'busy' } })
  expect((await received(2))[1]).toMatchObject({ body: 'm', message_annotations: { 'x-opt-reason': 'busy' } })
})

test('rhea reads a stream from an offset with an SQL filter', async () => {
  const connection = await connect(0)
  await send(
    connection,
    '/queues/stream',
    [0, 1, 2, 3, 4].map((n) => ({ application_properties: { n }, body: n })),
  )
  const filter = {
    'rabbitmq:stream-offset-spec': rhea.types.wrap_described(1, 'rabbitmq:stream-offset-spec'),
    'sql-filter': rhea.types.wrap_described('n % 2 = 0', 0x120),
  }
  const messages = await receive(connection, { source: { address: '/queues/stream', filter } }).received(2)
  expect(messages.map(({ body, message_annotations }) => [body, message_annotations['x-stream-offset']])).toEqual([
    [2, 2],
    [4, 4],
  ])
})

test.skipIf(!hasProton)(
  'Proton browses, releases, is refused an invalid selector, and gets a reply on a dynamic node',
  async () => {
    const responder = await connect(0)
    responder.open_receiver('/queues/requests').on('message', ({ message: { reply_to, correlation_id } }) => {
      void send(responder, { target: {} }, [{ to: reply_to, correlation_id, body: 'pong' }])
    })
    expect((await proton('messages')).stdout.trim().split('\n')).toEqual([
      'browsed 00000000-0000-0000-0000-000000000007',
      'unchanged True',
      'first acquirer False bytes 300000',
      'selector amqp:invalid-field',
      'reply pong',
    ])
  },
)

test.skipIf(!hasProton)('Proton rolls back and commits', async () => {
  expect((await proton('transactions')).stdout).toBe('aborted\ncommitted\norder, retry True\n')
})

test('links stay attached and lose nothing when the leader of their queue is killed', async () => {
  const python = hasProton ? proton('failover') : undefined
  if (python) await Promise.race([once(python.child.stdout, 'data'), python])
  const connection = await connect(0)
  const { messages } = receive(connection, { source: '/queues/replicated', credit_window: 20 })
  const sending = send(
    connection,
    '/queues/replicated',
    Array.from({ length: 3_000 }, (_, body) => ({ durable: true, body })),
  )
  await until('the first message arrives', () => messages.length > 0)
  await nodes[2].kill()
  python?.child.stdin.end('\n')
  await sending
  await until('every message has arrived', () => new Set(messages.map(({ body }) => body)).size === 3_000, 60_000)
  if (python) expect((await python).stdout).toBe('accepted\nbefore after\n')
})
