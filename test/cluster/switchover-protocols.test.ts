// A switchover while STOMP, AMQP 1.0 and stream clients publish. The simulator covers AMQP 0-9-1 and MQTT.
import { createConnection } from 'node:net'
import { startCluster, until } from '@warren/testkit/nodes'
import { StreamClient, sized, u8 } from '@warren/testkit/streams'
import rhea from 'rhea'
import { expect, onTestFinished, test } from 'vitest'

const STREAM = 'events'
const IN_FLIGHT = 5

/** Each publisher appends `name number` to the stream, and records the confirms until its connection is closed. */
function publishWithStomp(node, publisher) {
  const socket = createConnection(node.port('stomp'), '127.0.0.1').on('error', () => {})
  let [input, count] = ['', 0]
  const send = () => {
    count += 1
    socket.write(`SEND\ndestination:/amq/queue/${STREAM}\npersistent:true\nreceipt:${count}\n\nstomp ${count}\0`)
  }
  socket.write('CONNECT\naccept-version:1.2\nhost:/\nlogin:guest\npasscode:guest\n\n\0')
  for (let i = 0; i < IN_FLIGHT; i += 1) send()

  socket.on('data', (bytes) => {
    const frames = (input + bytes).split('\0')
    input = frames.pop()
    for (const frame of frames) {
      if (frame.trimStart().startsWith('ERROR')) publisher.reason = frame
      const [, receipt] = /RECEIPT\nreceipt-id:(\d+)/.exec(frame) ?? []
      if (receipt === undefined) continue
      publisher.confirmed.push(`stomp ${receipt}`)
      send()
    }
  })
  return new Promise((resolve) => socket.on('close', resolve))
}

function publishWithAmqp10(node, publisher) {
  const login = { username: 'guest', password: 'guest', reconnect: false }
  const connection = rhea.create_container().connect({ host: '127.0.0.1', port: node.options.amqpPort, ...login })
  const sender = connection.open_sender(`/queues/${STREAM}`)
  const bodies = new Map()
  const send = () => {
    const body = `amqp10 ${bodies.size}`
    bodies.set(sender.send({ durable: true, body: rhea.message.data_section(Buffer.from(body)) }), body)
  }
  sender.once('sendable', () => Array.from({ length: IN_FLIGHT }, send))
  sender.on('accepted', ({ delivery }) => {
    publisher.confirmed.push(bodies.get(delivery))
    send()
  })

  connection.on('disconnected', () => {})
  return new Promise((resolve) =>
    connection.on('connection_error', ({ error }) => {
      publisher.reason = error.description
      resolve()
    }),
  )
}

async function publishWithStream(client, publisher) {
  await client.request('declarePublisher', u8(0), '', STREAM)
  try {
    for (let id = 1; ; id += 1) {
      const body = `stream ${id}`
      const [outcome] = await client.publish(0, [[id, sized(Buffer.from(body))]])
      if (outcome === id) publisher.confirmed.push(body)
    }
  } catch (error) {
    if (!client.isClosed) throw error
  }
}

async function streamClient(node) {
  const client = StreamClient.connect(node.port('stream'))
  onTestFinished(() => client.destroy())
  await client.logIn()
  return client
}

test('a switchover closes the clients of every protocol, and keeps all that it has confirmed to them', async () => {
  const siteOf = (number) => (number === 1 ? 'east' : 'west')
  const cluster = await startCluster(2, { joined: false, siteOf, protocols: ['stomp', 'stream'] })
  onTestFinished(() => cluster.close())
  const [east, west] = cluster.nodes
  await west.mustCtl('join_cluster', `${east.name}:${east.options.clusterPort}`)
  const creator = await streamClient(east)
  await creator.request('create', STREAM, {})

  const publishers = Array.from({ length: 3 }, () => ({ confirmed: [], reason: undefined }))
  const [stomp, amqp10, stream] = publishers
  const closed = [publishWithStomp(east, stomp), publishWithAmqp10(east, amqp10), publishWithStream(creator, stream)]
  await until('all clients publish', async () => publishers.every(({ confirmed }) => confirmed.length > 0))
  await east.mustCtl('switchover')
  await Promise.all(closed)
  for (const { reason } of [stomp, amqp10]) expect(reason).toContain('switching over')

  const reader = await streamClient(west)
  await reader.subscribe(0, STREAM, 'first', 60_000)
  const missing = new Set(publishers.flatMap(({ confirmed }) => confirmed))
  while (missing.size > 0) {
    const messages = await reader.messages(0, 1) // Fails if no more arrive.
    for (const message of messages) missing.delete(/(stomp|amqp10|stream) \d+/.exec(message)?.[0])
  }
}, 120_000)
