// AMQP 1.0 shovels with a broker that is neither Warren nor RabbitMQ. Like ActiveMQ, it refuses a container id that is in
// use, omits unknown filters from its response, and never sets `first-acquirer`.
import { once } from 'node:events'
import type { AddressInfo, Socket } from 'node:net'
import { type Broker, startBroker } from '@warren/server'
import { withChannel } from '@warren/testkit/embedded'
import { until } from '@warren/testkit/nodes'
import rhea from 'rhea'
import frames from 'rhea/lib/frames.js'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

let warren: Broker
beforeAll(async () => {
  warren = await startBroker({ http: true })
})
afterAll(() => warren.stop())

async function ask(method: string, path: string, body?: unknown) {
  const headers = { authorization: `Basic ${btoa('guest:guest')}` }
  const response = await fetch(`${warren.httpUrl}/api${path}`, { method, headers, body: JSON.stringify(body) })
  return JSON.parse((await response.text()) || '{}')
}

/** `receiverOptions` apply to the links on which it receives. */
async function startOther(receiverOptions = {}) {
  const container = rhea.create_container()
  container.sasl_server_mechanisms.enable_anonymous()
  const inUse = new Map()
  const sockets = new Set<Socket>()
  const other = {
    uri: '',
    refusals: 0,
    /** The container id and the terminus durability of each link on which it sends. */
    sources: [],
    senders: new Set<rhea.Sender>(),
    receiver: undefined,
    received: [],
    /** The fields of the flow frames that it has received. */
    flows: [],
    disconnect() {
      for (const socket of sockets) socket.end()
      other.senders.clear()
    },
  }
  container.on('connection_open', ({ connection }) => {
    const id = connection.remote.open.container_id
    if (inUse.has(id)) {
      other.refusals += 1
      connection.close({ condition: 'amqp:invalid-field', description: `${id} is already connected` })
    } else inUse.set(id, connection)
    const onFlow = connection.on_flow.bind(connection)
    connection.on_flow = (frame) => {
      other.flows.push(frame.performative)
      onFlow(frame)
    }
  })
  for (const event of ['connection_close', 'disconnected'])
    container.on(event, ({ connection }) => {
      for (const [id, owner] of inUse) if (owner === connection) inUse.delete(id)
      for (const sender of other.senders) if (sender.connection === connection) other.senders.delete(sender)
    })
  container.on('sender_open', ({ sender, connection }) => {
    other.sources.push({ id: connection.remote.open.container_id, isDurable: sender.source.durable > 0 })
    sender.set_source({ address: sender.source.address })
    other.senders.add(sender)
  })
  container.on('receiver_open', ({ receiver }) => {
    receiver.set_target({ address: receiver.target.address })
    other.receiver = receiver
  })
  container.on('message', ({ message }) => other.received.push(message.body.content?.toString() ?? message.body))
  container.on('error', () => undefined)

  const server = container.listen({ host: '127.0.0.1', port: 0, receiver_options: receiverOptions })
  server.on('connection', (socket) => sockets.add(socket))
  await once(server, 'listening')
  other.uri = `amqp://127.0.0.1:${(server.address() as AddressInfo).port}`
  onTestFinished(async () => {
    await ask('DELETE', '/parameters/shovel/%2F/s')
    await ask('DELETE', '/queues/%2F/q')
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  return other
}

async function startShovel(value: object): Promise<void> {
  await ask('PUT', '/parameters/shovel/%2F/s', { value: { 'reconnect-delay': 0.2, ...value } })
  await until('the shovel runs', async () => (await ask('GET', '/shovels'))[0]?.state === 'running')
}

const from = (uri: string) => ({ 'src-protocol': 'amqp10', 'src-uri': uri, 'src-address': 'in' })
const to = (uri: string) => ({ 'dest-protocol': 'amqp10', 'dest-uri': uri, 'dest-address': 'out' })
const FROM_QUEUE = { 'src-uri': 'amqp://', 'src-queue': 'q' }
const TO_QUEUE = { 'dest-uri': 'amqp://', 'dest-queue': 'q' }

function publish(...bodies: readonly string[]): Promise<void> {
  return withChannel(warren, async (channel) => {
    for (const body of bodies) channel.sendToQueue('q', Buffer.from(body))
    await channel.waitForConfirms()
  })
}

/** The shovel's first link may be a probe, which gets no credit. */
async function senderWithCredit(other): Promise<rhea.Sender> {
  const withCredit = () => [...other.senders].find((sender) => sender.sendable())
  await until('the shovel has given credit', () => withCredit() !== undefined)
  return withCredit()
}

/** Sends one message as soon as a link has credit, and returns that link. */
async function deliver(other, message: object): Promise<rhea.Sender> {
  const sender = await senderWithCredit(other)
  sender.send(message)
  await once(sender, 'accepted')
  return sender
}

/** Sends a flow for a link or its session, with fields that rhea's API cannot set. */
function sendFlow({ session }, fields: object): void {
  const windows = { incoming_window: 1_000, outgoing_window: 1_000 }
  const ids = {
    next_incoming_id: session.incoming.next_transfer_id,
    next_outgoing_id: session.outgoing.next_transfer_id,
  }
  session.output(frames.flow({ ...ids, ...windows, ...fields }))
}

test.each(['', '?container_id=mine'])('a shovel between two of its queues runs and reconnects%s', async (options) => {
  const other = await startOther()
  await startShovel({ ...from(other.uri + options), ...to(other.uri) })
  other.disconnect()
  await deliver(other, { body: 'order' })
  expect(other.received).toEqual(['order'])
  expect(other.refusals).toBe(0)

  const { true: runs, false: probes } = Object.groupBy(other.sources, ({ isDurable }) => isDurable)
  expect(runs, 'the container id is kept').toEqual([runs[0], runs[0]])
  expect(probes, 'the probes for a stream leave no durable subscription').toHaveLength(2)
})

test('after a failure, only messages with a delivery count move one at a time', async () => {
  const other = await startOther()
  await startShovel({ ...from(other.uri), ...TO_QUEUE })
  other.disconnect()
  other.flows.length = 0
  const creditMax = () => Math.max(...other.flows.map((flow) => flow.link_credit ?? 0))

  for (const body of ['1', '2']) await deliver(other, { body, delivery_count: 1, first_acquirer: true })
  expect(creditMax()).toBe(1)
  await deliver(other, { body: '3' })
  await until('the shovel has its prefetch count again', () => creditMax() > 900)
})

test('a drain gets the waiting messages, and then the rest of its credit back', async () => {
  const other = await startOther({ credit_window: 0 })
  await startShovel({ ...FROM_QUEUE, ...to(other.uri) })
  await publish('1', '2')
  await until(
    'the shovel has taken them',
    async () => (await ask('GET', '/queues/%2F/q')).messages_unacknowledged === 2,
  )

  other.receiver.drain = true
  other.receiver.add_credit(5)
  await once(other.receiver, 'receiver_drained')
  expect(other.received).toEqual(['1', '2'])
  expect(other.flows.at(-1)).toMatchObject({ delivery_count: 5, link_credit: 0, drain: true })

  await publish('3')
  other.receiver.drain = false
  other.receiver.add_credit(1)
  await until('the next credit is used', () => other.received.length === 3)
})

test('an echo gets the state of the session or the link', async () => {
  const other = await startOther({ credit_window: 7 })
  await startShovel({ ...from(other.uri), ...to(other.uri), 'src-prefetch-count': 20 })
  const sender = await senderWithCredit(other)
  const echo = async (link, fields) => {
    other.flows.length = 0
    sendFlow(link, { ...fields, echo: true })
    await until('the shovel has responded', () => other.flows.length > 0)
    return [other.flows[0].handle ?? undefined, other.flows[0].link_credit ?? undefined]
  }

  expect(await echo(sender, {})).toEqual([undefined, undefined])
  expect(await echo(sender, { handle: 0, delivery_count: 0, link_credit: 20 })).toEqual([0, 20])
  expect(await echo(other.receiver, { handle: 0, delivery_count: 0, link_credit: 7 })).toEqual([0, 7])
})

test('a message above max-message-size stays at the source, and the others move (SHOVEL-6)', async () => {
  const other = await startOther({ max_message_size: 500 })
  await startShovel({ ...FROM_QUEUE, ...to(other.uri) })
  const large = 'x'.repeat(600)
  await publish(large, '1', '2', large, large, '3')
  await until('the small messages have moved', async () => other.received.length >= 3)
  await until('they are acknowledged', async () => (await ask('GET', '/queues/%2F/q')).messages === 3)
  expect(other.received).toEqual(['1', '2', '3'])

  await ask('DELETE', '/parameters/shovel/%2F/s')
  await until('the large ones are ready', async () => (await ask('GET', '/queues/%2F/q')).messages_ready === 3)
})
