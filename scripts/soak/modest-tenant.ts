// The clients of a modest vhost. Each errand opens a new connection, declares what it needs, moves a message and cleans
// up, so it fails if the node blocks or refuses any of that.
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import { generate, type Packet, parser } from 'mqtt-packet'
import {
  amqp10,
  type Context,
  connectAmqp,
  openSocket,
  openStreamConnection,
  streamFrame,
  write,
} from './greedy-clients.ts'
import { callApi } from './tenant-api.ts'

export const MODEST = 'modest'
/** The errands of the protocols other than AMQP 0-9-1 publish to this queue, which has a length limit, or this stream. */
export const [INBOX, JOURNAL] = ['inbox', 'journal']
/** More than one read of a socket, and large enough to be sent without a copy. */
const LARGE_BODY = Buffer.alloc(400_000)

export const ERRANDS: Readonly<Record<string, (context: Context) => Promise<void>>> = {
  amqp: amqpErrand,
  amqp10: amqp10Errand,
  mqtt: mqttErrand,
  stomp: stompErrand,
  stream: streamErrand,
  http: httpErrand,
}

async function amqpErrand({ node, signal, name }: Context): Promise<void> {
  const model = await connectAmqp(node, signal, MODEST)
  const failed = new Promise<never>((_, fail) => {
    model.on('blocked', (reason) => fail(new Error(`blocked: ${reason}`))).on('error', fail)
  })

  const work = async (): Promise<void> => {
    // More channels than a connection's own allowance covers. They open at once, because the errand has one deadline,
    // which 20 round trips can use up on a busy machine.
    await Promise.all(Array.from({ length: 20 }, () => model.createChannel()))
    const channel = (await model.createConfirmChannel()).on('error', () => {})
    await channel.assertExchange(name, 'topic', { autoDelete: true })
    await channel.assertQueue(name, { arguments: { 'x-message-deduplication': true } })
    await channel.bindQueue(name, name, 'orders.#')
    channel.publish(name, 'orders.new', LARGE_BODY, { persistent: true, headers: { 'x-deduplication-header': name } })
    await channel.waitForConfirms()
    await new Promise((received, fail) => channel.consume(name, received, { noAck: true }).catch(fail))
    await channel.deleteQueue(name)
    await model.close()
  }
  await Promise.race([work(), failed])
}

async function amqp10Errand(context: Context): Promise<void> {
  const { connection } = await amqp10(context, MODEST)
  const sender = connection.open_sender(`/queues/${INBOX}`)
  await once(sender, 'sendable', { signal: context.signal })
  sender.send({ body: context.name })
  await once(sender, 'accepted', { signal: context.signal })
}

async function mqttErrand(context: Context): Promise<void> {
  const socket = openSocket(context.node.port('mqtt'), context)
  const packets = parser({ protocolVersion: 5 })
  socket.on('data', (chunk: Buffer) => packets.parse(chunk))
  const request = async (packet: Packet): Promise<void> => {
    socket.write(generate(packet, { protocolVersion: 5 }))
    const [reply] = await once(packets, 'packet', { signal: context.signal })
    const code: number = reply.granted?.[0] ?? reply.reasonCode ?? 0
    if (code >= 0x80) throw new Error(`${packet.cmd} got the reason code ${code}`)
  }

  const login = { username: `${MODEST}:guest`, password: Buffer.from('guest'), protocolVersion: 5 } as const
  await request({ cmd: 'connect', clientId: context.name, ...login, properties: { sessionExpiryInterval: 5 } })
  await request({ cmd: 'subscribe', messageId: 1, subscriptions: [{ topic: `${context.name}/commands`, qos: 1 }] })
  const state = { topic: `${context.name}/state`, payload: 'on', retain: true, qos: 1, dup: false } as const
  await request({ cmd: 'publish', messageId: 2, ...state })
}

async function stompErrand(context: Context): Promise<void> {
  const socket = openSocket(context.node.port('stomp'), context)
  let received = ''
  socket.on('data', (chunk) => {
    received += chunk
  })
  await write(
    socket,
    `CONNECT\naccept-version:1.2\nhost:${MODEST}\nlogin:guest\npasscode:guest\n\n\0`,
    'SUBSCRIBE\nid:1\ndestination:/topic/news\n\n\0BEGIN\ntransaction:t\n\n\0',
    `SEND\ndestination:/amq/queue/${INBOX}\ntransaction:t\n\n${'a'.repeat(100_000)}\0`,
    'COMMIT\ntransaction:t\nreceipt:done\n\n\0',
  )

  while (!received.includes('receipt-id:done') && !received.includes('ERROR'))
    await sleep(20, undefined, { signal: context.signal })
  if (received.includes('ERROR')) throw new Error(received.slice(received.indexOf('ERROR')).replaceAll('\n', ' '))
}

async function streamErrand(context: Context): Promise<void> {
  const [DECLARE_PUBLISHER, PUBLISH, PUBLISH_CONFIRM] = [1, 2, 3]
  const EMPTY_MESSAGE = Buffer.of(0, 0x53, 0x75, 0xa0, 0)
  const confirm = streamFrame(PUBLISH_CONFIRM, [1, 0], [4, 1], [4, 0], [4, 1])
  const socket = await openStreamConnection(context, MODEST)
  let received = Buffer.alloc(0)
  socket.on('data', (chunk: Buffer) => {
    received = Buffer.concat([received, chunk])
  })

  await write(
    socket,
    streamFrame(DECLARE_PUBLISHER, [4, 3], [1, 0], '', JOURNAL),
    streamFrame(PUBLISH, [1, 0], [4, 1], [4, 0], [4, 1], EMPTY_MESSAGE),
  )
  while (!received.includes(confirm)) await sleep(20, undefined, { signal: context.signal })
}

async function httpErrand(context: Context): Promise<void> {
  const policy = `policies/${MODEST}/${context.name}`
  await callApi(context, 'PUT', policy, { pattern: `^${context.name}$`, definition: { 'max-length': 10 } })
  const message = { routing_key: INBOX, properties: {}, payload: 'a'.repeat(100_000), payload_encoding: 'string' }
  await callApi(context, 'POST', `exchanges/${MODEST}/amq.default/publish`, message)
  await callApi(context, 'DELETE', policy)
}
