// Nodes restart under publishers that use no confirms. Every message arrives once, and in the order of its connection.
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { open } from '@warren/testkit/clients'
import { type LocalNode, startCluster, until } from '@warren/testkit/nodes'
import { publishFrame, StreamClient, sized, u8, u16 } from '@warren/testkit/streams'
import { connectAsync } from 'mqtt'
import rhea from 'rhea'
import { expect, onTestFinished, test } from 'vitest'

const LOGIN = { username: 'guest', password: 'guest' }
/** The stream protocol always answers a publish, and ends a publisher whose stream is down. So its stream is replicated. */
const REPLICATED_STREAM = 'events'
const INTERVAL_MS = 20
const DELIVERY_MS = 60_000

interface Sender {
  send(body: string): void
  close(): Promise<unknown>
}

/** All but the last publish to amq.topic. An error of a connection fails the test. */
const PROTOCOLS: Record<string, (node: LocalNode) => Promise<Sender>> = {
  async amqp(node) {
    const connection = await open(node.uri)
    const channel = await connection.createChannel()
    return {
      send: (body) => channel.publish('amq.topic', 'all', Buffer.from(body), { persistent: true }),
      close: () => channel.close().then(() => connection.close()),
    }
  },
  async amqp10(node) {
    const address = { host: '127.0.0.1', port: node.options.amqpPort, reconnect: false }
    const connection = rhea.create_container().connect({ ...address, ...LOGIN })
    const sender = connection.open_sender({ target: '/exchanges/amq.topic/all', snd_settle_mode: 1 })
    await once(sender, 'sendable')
    return {
      send: (body) => sender.send({ durable: true, body: rhea.message.data_section(Buffer.from(body)) }),
      async close() {
        await sleep(INTERVAL_MS) // rhea writes its transfers in a later turn, and its close at once.
        connection.close()
        await once(connection, 'connection_close')
      },
    }
  },
  async mqtt(node) {
    const client = await connectAsync(`mqtt://127.0.0.1:${node.port('mqtt')}`, { ...LOGIN, reconnectPeriod: 0 })
    return { send: (body) => client.publish('all', body, { qos: 0 }), close: () => client.endAsync() }
  },
  async stomp(node) {
    const socket = createConnection(node.port('stomp'), '127.0.0.1')
    socket.write('CONNECT\naccept-version:1.2\nhost:/\nlogin:guest\npasscode:guest\n\n\0')
    await once(socket, 'data')
    return {
      send: (body) => socket.write(`SEND\ndestination:/topic/all\npersistent:true\n\n${body}\0`),
      close() {
        socket.write('DISCONNECT\n\n\0')
        return once(socket.resume(), 'close')
      },
    }
  },
  async stream(node) {
    const client = StreamClient.connect(node.port('stream'))
    await client.logIn()
    await client.request('declarePublisher', u8(0), '', REPLICATED_STREAM)
    let count = 0
    return {
      send: (body) => client.write(publishFrame(0, [[++count, sized(amqp10Data(body))]])),
      close: () => client.request('close', u16(1), 'done').then(() => client.destroy()),
    }
  },
}

function amqp10Data(body: string): Buffer {
  return rhea.message.encode({ body: rhea.message.data_section(Buffer.from(body)) })
}

/** One connection for each protocol. A body is `connection number`. */
class Publishers {
  /** By connection, the number of messages. */
  readonly sent = new Map<string, number>()
  #senders: (readonly [connection: string, Sender])[] = []
  #timer: NodeJS.Timeout | undefined = undefined

  async connect(node: LocalNode): Promise<void> {
    for (const [protocol, connect] of Object.entries(PROTOCOLS))
      this.#senders.push([`${protocol}-${this.sent.size}`, await connect(node)])
    this.#timer = setInterval(() => {
      for (const [connection, sender] of this.#senders) {
        const number = this.sent.get(connection) ?? 0
        this.sent.set(connection, number + 1)
        sender.send(`${connection} ${number}`)
      }
    }, INTERVAL_MS)
    onTestFinished(() => clearInterval(this.#timer))
    await this.sendMore()
  }

  async sendMore(): Promise<void> {
    const count = () => this.sent.get(this.#senders[0][0]) ?? 0
    const before = count()
    await until('the publishers have sent more', () => count() >= before + 20)
  }

  async close(): Promise<void> {
    clearInterval(this.#timer)
    await Promise.all(this.#senders.splice(0).map(([, sender]) => sender.close()))
  }
}

/** Each node has a classic queue and a stream without replicas. A quorum queue and a stream are on all three. */
async function startWithQueues() {
  const cluster = await startCluster(3, { joined: true, protocols: ['mqtt', 'stomp', 'stream'] })
  onTestFinished(() => cluster.close())
  const declare = async (node: LocalNode, name: string, table: object): Promise<void> => {
    const connection = await open(node.uri)
    const channel = await connection.createChannel()
    await channel.assertQueue(name, {
      durable: true,
      arguments: { 'x-queue-leader-locator': 'client-local', ...table },
    })
    if (name !== REPLICATED_STREAM) await channel.bindQueue(name, 'amq.topic', 'all')
    await connection.close()
  }
  for (const [at, node] of cluster.nodes.entries()) {
    await declare(node, `classic-${at + 1}`, {})
    await declare(node, `stream-${at + 1}`, { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 })
  }
  await declare(cluster.node(1), 'orders', { 'x-queue-type': 'quorum' })
  await declare(cluster.node(2), REPLICATED_STREAM, { 'x-queue-type': 'stream' })
  return cluster
}

/** The streams without replicas are always critical, so `await_online_quorum_plus_one` would never return. */
async function stopSafely(node: LocalNode): Promise<void> {
  await until('the replicated queues can spare the node', async () => {
    const { stdout, stderr } = await node.ctl('check_if_node_is_quorum_critical')
    return !/orders|events/.test(stdout + stderr)
  })
  await node.stop()
}

async function start(node: LocalNode): Promise<void> {
  node.start()
  await node.ready()
}

async function expectAll(via: LocalNode, queue: string, { sent }: Publishers): Promise<void> {
  // A QoS 0 message is transient, so a classic queue loses it when its own node restarts.
  const isOwed = (connection: string): boolean =>
    connection.startsWith('stream') === (queue === REPLICATED_STREAM) &&
    !(connection.startsWith('mqtt') && queue.startsWith('classic'))
  const owed = [...sent].filter(([connection]) => isOwed(connection))
  const received = new Map(owed.map(([connection]): [string, number[]] => [connection, []]))
  const connection = await open(via.uri)
  const channel = await connection.createChannel()
  await channel.prefetch(1000)
  const isStream = queue.startsWith('stream') || queue === REPLICATED_STREAM
  const take = (message): void => {
    const [from, number] = message.content.toString().split(' ')
    received.get(from)?.push(Number(number))
    channel.ack(message)
  }
  await channel.consume(queue, take, isStream ? { arguments: { 'x-stream-offset': 'first' } } : {})

  const hasLast = (): boolean => owed.every(([from, count]) => received.get(from).includes(count - 1))
  await until(`${queue} has the last message of each connection`, hasLast, DELIVERY_MS)
  await connection.close()
  for (const [from, count] of owed)
    expect(received.get(from), `${from} in ${queue}`).toEqual(Array.from({ length: count }, (_, number) => number))
}

const QUEUES = [
  ...[1, 2, 3].flatMap((number) => [`classic-${number}`, `stream-${number}`]),
  'orders',
  REPLICATED_STREAM,
]

test('three nodes restart one by one, and the publishers move on before their own node does', async () => {
  const cluster = await startWithQueues()
  const publishers = new Publishers()
  await publishers.connect(cluster.node(2))

  for (const node of cluster.nodes) {
    if (node === cluster.node(2)) {
      await publishers.close()
      await publishers.connect(cluster.node(1))
    }
    await stopSafely(node)
    await publishers.sendMore()
    await start(node)
    await publishers.sendMore()
  }
  await publishers.close()

  for (const queue of QUEUES) await expectAll(cluster.node(1), queue, publishers)
})

test("the holding node restarts while the queue's node is down", async () => {
  const cluster = await startWithQueues()
  const [holder, owner] = [cluster.node(1), cluster.node(3)]
  const publishers = new Publishers()
  await publishers.connect(holder)
  await publishers.close()
  await stopSafely(owner)
  await publishers.connect(holder)
  await publishers.close()

  const dryRun = await holder.mustCtl('delete_queue', 'classic-3', '--dry-run')
  expect(dryRun).toContain('published without confirms and still wait')
  await holder.stop()
  await start(holder)
  await publishers.connect(holder)
  await start(owner)
  await publishers.sendMore()
  await publishers.close()

  for (const queue of ['classic-3', 'stream-3', 'orders', REPLICATED_STREAM]) await expectAll(holder, queue, publishers)
})
