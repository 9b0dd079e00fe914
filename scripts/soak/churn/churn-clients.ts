// Short-lived clients of all protocols. Each one removes what it has created, or leaves that to the node.
import { once } from 'node:events'
import type { Socket } from 'node:net'
import type { LocalNode } from '@warren/testkit/nodes'
import type amqplib from 'amqplib'
import { generate } from 'mqtt-packet'
import {
  amqp10,
  type Context,
  connectAmqp,
  mqtt,
  openStreamConnection,
  stomp,
  streamFrame,
  subscribe,
} from '../greedy-clients.ts'

export interface ChurnContext extends Context {
  /** Another node of the cluster. */
  readonly peer: LocalNode
  /** Sends a GET request to the HTTP API of `node`. */
  readonly get: (path: string) => Promise<unknown>
}

const CALLS = 20
const MESSAGES = 20
/** The largest size takes the path of messages that stay in the buffer that received them. */
const BODIES = [100, 2_000, 30_000, 200_000].map((bytes) => Buffer.alloc(bytes))
const LISTS = ['/overview', '/nodes', '/vhosts', '/connections', '/channels', '/exchanges', '/queues', '/consumers']

export const CHURN_CLIENTS: Readonly<Record<string, (context: ChurnContext) => Promise<void>>> = {
  replyQueues,
  classicQueue: (context) => workQueue(context, 'classic'),
  quorumQueue: (context) => workQueue(context, 'quorum'),
  dynamicLink,
  mqttSession,
  stompTopic,
  stream,
  monitor,
}

async function openChannel(node: LocalNode, signal: AbortSignal): Promise<amqplib.ConfirmChannel> {
  return (await (await connectAmqp(node, signal)).createConfirmChannel()).on('error', () => {})
}

/** Every second queue is deleted only with its connection. */
async function replyQueues({ node, peer, signal }: ChurnContext): Promise<void> {
  const client = await openChannel(node, signal)
  const server = await openChannel(peer, signal)
  for (let call = 0; call < CALLS; call += 1) {
    const { queue } = await client.assertQueue('', { exclusive: true })
    server.sendToQueue(queue, Buffer.from('reply'))
    await new Promise((replied, fail) => client.consume(queue, replied, { noAck: true }).catch(fail))
    if (call % 2 === 0) await client.deleteQueue(queue)
  }
}

/** The queue is deleted with ready and unacknowledged messages. */
async function workQueue({ node, peer, signal, name, random }: ChurnContext, type: string): Promise<void> {
  const owner = await openChannel(node, signal)
  const remote = await openChannel(peer, signal)
  await owner.assertExchange(name, 'topic', { autoDelete: true })
  await owner.assertQueue(name, { arguments: { 'x-queue-type': type } })
  await owner.bindQueue(name, name, '#')

  for (const channel of [owner, remote]) {
    for (let number = 0; number < MESSAGES; number += 1) {
      const body = BODIES[Math.floor(random.next() * BODIES.length)] ?? Buffer.of()
      channel.publish(name, `${name}.${number}`, body, { persistent: number % 2 === 0 })
    }
    await channel.waitForConfirms()
  }

  await remote.prefetch(MESSAGES)
  await new Promise((received, fail) => remote.consume(name, received).catch(fail))
  await owner.deleteQueue(name)
}

async function dynamicLink(context: ChurnContext): Promise<void> {
  const { signal, name } = context
  const { connection } = await amqp10(context)
  const receiver = connection.open_receiver({ source: { address: '', dynamic: true } })
  await once(receiver, 'receiver_open', { signal })
  const sender = connection.open_sender(receiver.source.address)
  await once(sender, 'sendable', { signal })
  sender.send({ body: name })
  await once(receiver, 'message', { signal })
}

/** A clean connection on the other node takes the persistent session over, and so deletes it. */
async function mqttSession(context: ChurnContext): Promise<void> {
  const { name, peer } = context
  const socket = await mqtt(context, { clean: false })
  const delivered = receives(socket, 'reading')
  await subscribe(socket, [name], 1)
  socket.write(
    generate({ cmd: 'publish', topic: name, payload: 'reading', qos: 1, messageId: 2, retain: false, dup: false }),
  )
  await delivered
  await mqtt({ ...context, node: peer })
}

async function stompTopic(context: ChurnContext): Promise<void> {
  const destination = `destination:/topic/${context.name}`
  const socket = stomp(context)
  socket.write(`SUBSCRIBE\nid:1\nack:client\n${destination}\n\n\0SEND\n${destination}\n\nnews\0`)
  await receives(socket, 'MESSAGE')
}

async function stream(context: ChurnContext): Promise<void> {
  const [DECLARE_PUBLISHER, PUBLISH, SUBSCRIBE, FIRST] = [1, 2, 7, 1]
  const { name, peer, signal } = context
  const owner = await openChannel(peer, signal)
  await owner.assertQueue(name, { arguments: { 'x-queue-type': 'stream' } })

  const socket = await openStreamConnection(context)
  const message = Buffer.concat([Buffer.of(0, 0x53, 0x75, 0xa0, 5), Buffer.from('event')])
  socket.write(streamFrame(DECLARE_PUBLISHER, [4, 3], [1, 0], '', name))
  socket.write(streamFrame(PUBLISH, [1, 0], [4, 1], [4, 0], [4, 1], message))
  socket.write(streamFrame(SUBSCRIBE, [4, 4], [1, 0], name, [2, FIRST], [2, 10], [4, 0]))
  await receives(socket, 'event')
  await owner.deleteQueue(name)
}

/** Each response records samples for the rates of the objects in it, which the other clients are about to delete. */
async function monitor({ get, random }: ChurnContext): Promise<void> {
  await get(LISTS[Math.floor(random.next() * LISTS.length)] ?? '')
}

function receives(socket: Socket, text: string): Promise<void> {
  let received = ''
  return new Promise((found) =>
    socket.on('data', (chunk: Buffer) => {
      received += chunk.toString('latin1')
      if (received.includes(text)) found()
    }),
  )
}
