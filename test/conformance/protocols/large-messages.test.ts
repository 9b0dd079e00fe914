// Large messages over TLS and WebSocket, against an embedded cluster.
import { type ChildProcess, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { pathToFileURL } from 'node:url'
import { Client as StompClient } from '@stomp/stompjs'
import type { BrokerNode } from '@warren/server'
import { Authority } from '@warren/testkit/certificates'
import { apiClient } from '@warren/testkit/http'
import { buildBundle, threadSettings } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import mqtt from 'mqtt'
import rhea from 'rhea'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { WebSocket } from 'ws'

const MIB = 1024 * 1024
const BODIES = [randomBytes(MIB), randomBytes(20 * MIB)]
const EMBEDDED = `
const { startBroker } = await import(process.argv[1])
const broker = await startBroker(JSON.parse(process.argv[2]))
console.log(JSON.stringify(broker.nodes))
process.stdin.resume().on('end', () => broker.stop())
`

const authority = new Authority()
authority.issue('server')
afterAll(() => authority.remove())
const ca = readFileSync(authority.file('ca'))

function settings() {
  const entries = ['ssl_options', 'web_mqtt.ssl'].flatMap((group) => [
    [`${group}.certfile`, authority.file('server')],
    [`${group}.keyfile`, authority.file('server-key')],
  ])
  return {
    ...threadSettings(),
    ...Object.fromEntries(entries),
    'listeners.ssl.default': 0,
    'mqtt.listeners.ssl.default': 0,
    'web_mqtt.ssl.port': 0,
    'mqtt.max_packet_size_authenticated': '32MiB',
    'stomp.max_frame_size': '32MiB',
    'web_mqtt.ws_opts.max_frame_size': '32MiB',
    'web_stomp.ws_opts.max_frame_size': '32MiB',
    'web_amqp.ws_opts.max_frame_size': '32MiB',
  }
}

// The dependencies must work as they are installed, without the bundler's translation.
let dist: string
beforeAll(() => {
  const bundle = buildBundle({ isAsShipped: true })
  dist = bundle.dist
  return bundle.remove
})

describe('an embedded cluster', () => {
  let child: ChildProcess
  let nodes: BrokerNode[]
  let port: (protocol: string) => number

  // The clients use the first node, and the second leads the queues, so the messages also cross a lane.
  beforeAll(async () => {
    const bundle = pathToFileURL(join(dist, 'index.js')).href
    const protocols = ['mqtt', 'web-amqp', 'web-mqtt', 'web-stomp']
    const directory = join(authority.folder, randomBytes(4).toString('hex'))
    const options = JSON.stringify({ nodes: 2, http: true, directory, protocols, settings: settings() })
    child = spawn(process.execPath, ['--input-type=module', '-e', EMBEDDED, bundle, options], {
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    const { value: line } = await createInterface(child.stdout)[Symbol.asyncIterator]().next()
    if (line === undefined) throw new Error('the embedded broker exited during startup')
    nodes = JSON.parse(line)
    const overview = (await apiClient(nodes[0])('GET', '/overview')).json
    port = (name) => overview.listeners.find((each) => each.protocol === name && each.node === overview.node).port
    const connection = await connect(nodes[1].url)
    const channel = await connection.createChannel()
    for (const queue of ['stomp', 'amqp10']) await channel.assertQueue(queue)
    await channel.assertQueue('quorum', { arguments: { 'x-queue-type': 'quorum' } })
    await connection.close()
  })

  // The broker's data directory is removed afterwards, so the broker must have stopped writing to it.
  afterAll(async () => {
    if (child.kill('SIGKILL')) await once(child, 'exit')
  })

  test('AMQP 0-9-1 over TLS, with a redelivery from a quorum queue', async () => {
    const connection = await connect(`amqps://127.0.0.1:${port('amqp/ssl')}`, { ca })
    onTestFinished(() => connection.close())
    const channel = await connection.createConfirmChannel()
    let delivery = Promise.withResolvers()
    await channel.consume('quorum', (message) => {
      if (!message.fields.redelivered) return channel.nack(message)
      channel.ack(message)
      delivery.resolve(message)
    })
    for (const body of BODIES) {
      delivery = Promise.withResolvers()
      channel.sendToQueue('quorum', body)
      await channel.waitForConfirms()
      const { content, properties } = await delivery.promise
      expect([content.equals(body), properties.headers['x-delivery-count']]).toEqual([true, 1])
    }
  })

  test.each([
    ['mqtts', 'mqtt/ssl'],
    ['wss', 'https/web-mqtt'],
  ])('MQTT over %s', async (scheme, listener) => {
    const options = { ca, wsOptions: { ca }, reconnectPeriod: 0, username: 'guest', password: 'guest' }
    const client = await mqtt.connectAsync(`${scheme}://127.0.0.1:${port(listener)}/ws`, options)
    onTestFinished(() => client.endAsync(true))
    await client.subscribeAsync(scheme, { qos: 1 })
    for (const body of BODIES) {
      const [[, payload]] = await Promise.all([once(client, 'message'), client.publishAsync(scheme, body, { qos: 1 })])
      expect(payload.equals(body)).toBe(true)
    }
  })

  test('STOMP over WebSocket', async () => {
    const client = new StompClient({ webSocketFactory: () => new WebSocket(nodes[0].urls['web-stomp']) })
    onTestFinished(() => client.deactivate({ force: true }))
    await new Promise((onConnect) => {
      client.configure({ onConnect, reconnectDelay: 0, heartbeatIncoming: 0, heartbeatOutgoing: 0 })
      client.activate()
    })
    let delivery = Promise.withResolvers()
    client.subscribe('/amq/queue/stomp', ({ binaryBody }) => delivery.resolve(binaryBody))
    for (const body of BODIES) {
      delivery = Promise.withResolvers()
      client.publish({ destination: '/amq/queue/stomp', binaryBody: body })
      expect(body.equals(await delivery.promise)).toBe(true)
    }
  })

  test('AMQP 1.0 over WebSocket', async () => {
    const details = rhea.websocket_connect(WebSocket)(nodes[0].urls['web-amqp'], ['amqp'], {})
    const login = { username: 'guest', password: 'guest', reconnect: false }
    const connection = rhea.create_container().connect({ connection_details: details, ...login })
    connection.on('disconnected', () => {})
    onTestFinished(() => connection.close())
    const [sender, receiver] = [connection.open_sender('/queues/amqp10'), connection.open_receiver('/queues/amqp10')]
    await once(sender, 'sendable')
    for (const body of BODIES) {
      sender.send({ body: rhea.message.data_section(body) })
      const [{ message }] = await once(receiver, 'message')
      expect(message.body.content.equals(body)).toBe(true)
    }
  })
})
