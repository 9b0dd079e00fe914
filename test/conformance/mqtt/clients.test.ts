// MQTT.js, Paho and Mosquitto's programs against real nodes, over TCP, TLS and WebSocket.
import { execFile, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Authority } from '@warren/testkit/certificates'
import { freePort, LocalNode, localNodes, portTaken, until } from '@warren/testkit/nodes'
import { connect as connectAmqp } from 'amqplib'
import mqtt, { type IClientOptions } from 'mqtt'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import WebSocket from 'ws'

const PYTHON = '/usr/bin/python3'
const hasPaho = spawnSync(PYTHON, ['-c', 'import paho.mqtt']).status === 0
const hasClients = spawnSync('mosquitto_pub', ['--help']).error === undefined
const MOSQUITTO = ['mosquitto', '/usr/sbin/mosquitto'].find((path) => spawnSync(path, ['-h']).error === undefined)
const run = promisify(execFile)

let authority: Authority
let nodes: LocalNode[] = []
/** The first node's ports, by URL scheme. Only that node has TLS. */
const ports = { mqtt: 0, mqtts: 0, ws: 0, wss: 0 }

beforeAll(async () => {
  authority = new Authority()
  for (const name of ['server', 'sensor']) authority.issue(name)
  writeFileSync(join(authority.folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const [first, ...others] = await localNodes(3, authority.folder, [], ['mqtt', 'web-mqtt'])
  Object.assign(ports, {
    mqtt: first.port('mqtt'),
    mqtts: await freePort(),
    ws: first.port('web-mqtt'),
    wss: await freePort(),
  })
  const files = { certfile: 'server', keyfile: 'server-key', cacertfile: 'ca' }
  const lines = [
    ...['ssl_options', 'web_mqtt.ssl'].flatMap((prefix) =>
      Object.entries(files).map(([key, name]) => `${prefix}.${key} = ${authority.file(name)}`),
    ),
    `mqtt.listeners.ssl.default = 127.0.0.1:${ports.mqtts}`,
    `web_mqtt.ssl.port = ${ports.wss}`,
    'ssl_options.verify = verify_peer',
    'ssl_options.fail_if_no_peer_cert = false',
    'ssl_cert_login_from = common_name',
    'mqtt.ssl_cert_login = true',
    'mqtt.ssl_cert_client_id_from = common_name',
  ]
  const config = join(authority.folder, 'node.conf')
  writeFileSync(config, lines.join('\n'))
  nodes = [new LocalNode({ ...first.options, flags: ['--config', config] }), ...others]
  for (const node of nodes) node.start()
  await Promise.all(nodes.map((node) => node.ready()))
  for (const node of others) await node.join(nodes[0])
})

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.kill()))
  authority?.remove()
})

const pem = (name: string) => readFileSync(authority.file(name))
const urlOf = (scheme: keyof typeof ports) => `${scheme}://localhost:${ports[scheme]}/ws`
const nodeUrl = (index: number) => `mqtt://127.0.0.1:${nodes[index].port('mqtt')}`

/** `received(count)` waits for that many messages, and returns all as `TOPIC PAYLOAD`, with ` (retained)` if so. */
async function connect(url: string, options: IClientOptions = {}) {
  const client = mqtt.connect(url, { reconnectPeriod: 0, ca: pem('ca'), ...options })
  onTestFinished(() => client.endAsync(true))
  const packets = []
  client.on('message', (_topic, _payload, packet) => packets.push(packet))
  const [connack] = await once(client, 'connect')
  const received = async (count: number) => {
    await until(`${count} messages have arrived`, () => packets.length >= count)
    return packets.map(({ topic, payload, retain }) => `${topic} ${payload}${retain ? ' (retained)' : ''}`)
  }
  return Object.assign(client, { connack, packets, received })
}

describe.each(['mqtt', 'mqtts', 'ws', 'wss'] as const)(
  'over %s [MQTT-4.2-1] [MQTT-7.1.1-1] [MQTT-7.0.0-2]',
  (scheme) => {
    const isTls = scheme === 'mqtts' || scheme === 'wss'

    test.each([3, 4, 5] as const)('MQTT.js exchanges messages of each QoS at level %d', async (protocolVersion) => {
      const client = await connect(urlOf(scheme), {
        protocolVersion,
        protocolId: protocolVersion === 3 ? 'MQIsdp' : 'MQTT',
      })
      const topic = `js/${scheme}/10.0.0.${protocolVersion}`
      const large = Buffer.alloc(300_000, 'large')
      await client.subscribeAsync(`js/${scheme}/+`, { qos: 2 })
      for (const qos of [0, 1, 2] as const) await client.publishAsync(topic, qos === 1 ? large : 'small', { qos })
      await client.received(3)
      const shown = client.packets.map((packet) => [packet.topic, packet.qos, packet.payload.equals(large)])
      expect(shown).toEqual([0, 1, 2].map((qos) => [topic, qos, qos === 1]))
    })

    test.skipIf(!hasPaho).each(['4', '5'])('Paho exchanges messages of each QoS at level %s', async (version) => {
      const transport = scheme.startsWith('ws') ? 'websockets' : 'tcp'
      const script = join(import.meta.dirname, 'paho-client.py')
      const { stdout } = await run(PYTHON, [
        script,
        `${ports[scheme]}`,
        transport,
        version,
        ...(isTls ? [authority.file('ca')] : []),
      ])
      const userProperties = version === '5' ? ['b1', 'a2', 'b3'].map((pair) => [...pair]) : []
      expect(JSON.parse(stdout)).toEqual([0, 1, 2].map((qos) => [true, `qos ${qos}`, qos, userProperties]))
    })

    // Mosquitto's clients have no WebSocket transport.
    if (scheme.startsWith('ws')) return
    test.skipIf(!hasClients).each(['31', '311', '5'])(
      'mosquitto_pub and mosquitto_sub use QoS 2 in version %s',
      async (version) => {
        const common = [
          '-h',
          'localhost',
          '-p',
          `${ports[scheme]}`,
          '-V',
          version,
          '-q',
          '2',
          ...(isTls ? ['--cafile', authority.file('ca')] : []),
        ]
        const topic = `cli/${scheme}/${version}`
        await run('mosquitto_pub', [...common, '-t', `${topic}/a.b`, '-m', 'kept', '-r'])
        const { stdout } = await run('mosquitto_sub', [
          ...common,
          '-t',
          `${topic}/+`,
          '-C',
          '1',
          '-W',
          '60',
          '-F',
          '%t %p %q %r',
        ])
        expect(stdout).toBe(`${topic}/a.b kept 2 1\n`)
      },
    )
  },
)

test('WebSocket needs the subprotocol [MQTT-6.0.0-3] [MQTT-6.0.0-4], and binary frames [MQTT-6.0.0-1] that may split packets anywhere [MQTT-6.0.0-2]', async () => {
  await expect(once(new WebSocket(urlOf('ws')), 'open')).rejects.toThrow('400')
  const socket = new WebSocket(urlOf('ws'), ['other', 'mqtt'])
  await once(socket, 'open')
  expect(socket.protocol).toBe('mqtt')
  const received: Buffer[] = []
  socket.on('message', (data, isBinary) => isBinary && received.push(data))
  const connectAndPings = Buffer.from('100c00044d515454040200000000c000c000', 'hex')
  for (const part of [connectAndPings.subarray(0, 5), connectAndPings.subarray(5)]) socket.send(part)
  await until('all responses have arrived', () => Buffer.concat(received).toString('hex') === '20020000d000d000')
  socket.send('text')
  expect((await once(socket, 'close'))[0]).toBe(1003)
})

test('a certificate names the user and the client id, and a global parameter gives it a vhost', async () => {
  const [node] = nodes
  await node.control('add_vhost', ['plant'])
  await node.control('add_user', ['sensor', 'unused'])
  await node.mustCtl('set_permissions', '-p', 'plant', 'sensor', '.*', '.*', '.*')
  await node.control('set_global_parameter', ['mqtt_default_vhosts', '{"sensor":"plant"}'])
  const certificate = { cert: pem('sensor'), key: pem('sensor-key') }
  await expect(connect(urlOf('mqtts'), { ...certificate, clientId: 'other' })).rejects.toThrow('Identifier rejected')
  await connect(urlOf('mqtts'), { ...certificate, clientId: 'sensor' })
  const opened = /connection opened.*user=sensor vhost=plant client_id=sensor/
  await until('the login is logged', () => opened.test(readFileSync(node.logFile, 'utf8')))
})

test('MQTT 5.0 and AMQP 0-9-1 exchange messages with properties, through different nodes', async () => {
  const connection = await connectAmqp(nodes[1].uri)
  onTestFinished(() => connection.close())
  const channel = await connection.createChannel()
  const { queue } = await channel.assertQueue('', { exclusive: true })
  await channel.bindQueue(queue, 'amq.topic', 'rpc.*')
  await channel.consume(queue, ({ content, properties: { headers, correlationId, contentType } }) =>
    channel.publish('amq.topic', headers['x-reply-to-topic'], content, {
      correlationId,
      contentType,
      headers: { n: 7, unit: headers.unit },
    }),
  )
  const client = await connect(urlOf('ws'), { protocolVersion: 5 })
  await client.subscribeAsync('replies/#')
  const common = { correlationData: Buffer.from('42'), contentType: 'text/plain' }
  await client.publishAsync('rpc/echo', 'hello', {
    qos: 1,
    properties: { ...common, responseTopic: 'replies/me', userProperties: { unit: '°C' } },
  })
  expect(await client.received(1)).toEqual(['replies/me hello'])
  expect(client.packets[0].properties).toEqual({ ...common, userProperties: { n: '7', unit: '°C' } })
})

test.skipIf(MOSQUITTO === undefined)(
  'a Mosquitto bridge with its defaults forwards both ways, without a loop',
  async () => {
    const [file, port] = [join(authority.folder, 'mosquitto.conf'), await freePort()]
    const lines = [
      `listener ${port} 127.0.0.1`,
      'allow_anonymous true',
      'connection warren',
      `address 127.0.0.1:${ports.mqtt}`,
      'topic site/# both 2',
    ]
    writeFileSync(file, `${lines.join('\n')}\n`)
    const here = await connect(nodeUrl(1))
    await here.publishAsync('site/old', 'kept', { retain: true, qos: 1 })
    await here.subscribeAsync('site/#', { qos: 1 })
    const mosquitto = spawn(MOSQUITTO, ['-c', file], { stdio: 'ignore' })
    onTestFinished(() => void mosquitto.kill('SIGKILL'))
    await until('Mosquitto listens', () => portTaken(port))
    const there = await connect(`mqtt://127.0.0.1:${port}`)
    await there.subscribeAsync('site/#', { qos: 1 })
    await there.received(1)
    await there.publishAsync('site/up', '1', { qos: 2 })
    await here.received(2)
    await here.publishAsync('site/down', '2', { qos: 2, retain: true })
    await there.received(3)
    await there.publishAsync('site/up', '3', { qos: 2 })
    expect(await here.received(4)).toEqual(['site/old kept (retained)', 'site/up 1', 'site/down 2', 'site/up 3'])
    expect((await there.received(4)).slice(1)).toEqual(['site/up 1', 'site/down 2', 'site/up 3'])
    const late = await connect(`mqtt://127.0.0.1:${port}`)
    await late.subscribeAsync('site/down')
    expect(await late.received(1)).toEqual(['site/down 2 (retained)'])
  },
)

test('Home Assistant discovers zigbee2mqtt and Tasmota devices on other nodes, and sees their wills', async () => {
  const kept = { qos: 1, retain: true } as const
  const zigbee = await connect(nodeUrl(1), { will: { topic: 'zigbee2mqtt/bridge/state', payload: 'offline', ...kept } })
  await zigbee.publishAsync('zigbee2mqtt/bridge/info', '{}', kept)
  await zigbee.publishAsync('homeassistant/sensor/0x00158d/temperature/config', 'zigbee', kept)
  await zigbee.subscribeAsync('zigbee2mqtt/#')
  expect(await zigbee.received(1)).toEqual(['zigbee2mqtt/bridge/info {} (retained)'])
  const tasmota = await connect(nodeUrl(2), {
    keepalive: 30,
    will: { topic: 'tele/plug/LWT', payload: 'Offline', ...kept },
  })
  for (const topic of ['plug', 'tasmotas', 'DVES_1A2B3C_fb']) await tasmota.subscribeAsync(`cmnd/${topic}/#`)
  await tasmota.publishAsync('homeassistant/switch/1A2B3C/config', 'tasmota', kept)

  const assistant = await connect(nodeUrl(0), { clientId: '4kTzq9XbVh2LmN0pRsUw7Y', keepalive: 60 })
  for (const component of ['light', 'sensor', 'switch'])
    for (const levels of ['+', '+/+']) await assistant.subscribeAsync(`homeassistant/${component}/${levels}/config`)
  const states = Array.from({ length: 498 }, (_, i) => `zigbee2mqtt/device${i}`)
  expect(await assistant.subscribeAsync([...states, 'zigbee2mqtt/bridge/state', 'tele/plug/LWT'])).toHaveLength(500)
  await assistant.publishAsync('cmnd/plug/POWER', 'ON')
  expect(await tasmota.received(1)).toEqual(['cmnd/plug/POWER ON'])
  // A live message follows all retained ones, so the wills below cannot arrive as retained messages too.
  await zigbee.publishAsync('zigbee2mqtt/device0', 'state', { qos: 1 })
  await assistant.received(3)
  for (const device of [zigbee, tasmota]) device.stream.destroy()
  expect((await assistant.received(5)).sort()).toEqual([
    'homeassistant/sensor/0x00158d/temperature/config zigbee (retained)',
    'homeassistant/switch/1A2B3C/config tasmota (retained)',
    'tele/plug/LWT Offline',
    'zigbee2mqtt/bridge/state offline',
    'zigbee2mqtt/device0 state',
  ])
})

test('a device is taken over across nodes, and misses nothing after its node is killed', async () => {
  const options = {
    protocolVersion: 5,
    clientId: 'meter',
    clean: false,
    properties: { sessionExpiryInterval: 600 },
  } as const
  const first = await connect(nodeUrl(2), options)
  await first.subscribeAsync('meter/#', { qos: 2 })
  const takeover = once(first, 'disconnect')
  const second = await connect(nodeUrl(1), options)
  expect([(await takeover)[0].reasonCode, second.connack.sessionPresent]).toEqual([0x8e, true])
  await second.endAsync()
  const publisher = await connect(nodeUrl(0))
  for (const payload of ['1', '2']) await publisher.publishAsync('meter/set', payload, { qos: 2, retain: true })
  await nodes[2].kill()
  let resumed: Awaited<ReturnType<typeof connect>>
  await until('the session is available', async () => (resumed = await connect(nodeUrl(0), options)), 60_000)
  await resumed.subscribeAsync('meter/set')
  expect((await resumed.received(3)).sort()).toEqual(['meter/set 1', 'meter/set 2', 'meter/set 2 (retained)'])
})
