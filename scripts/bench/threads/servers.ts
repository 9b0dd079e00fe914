// One node of each compared broker, with AMQP and MQTT, each with and without TLS.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { connect, createSecureContext, type SecureContext } from 'node:tls'
import { present } from '@warren/kernel'
import type { Authority } from '@warren/testkit/certificates'
import { freePort, startCluster } from '@warren/testkit/nodes'
import { startRabbitmqCluster } from '@warren/testkit/rabbitmq'
import type { Version } from '../messages/own-systems.ts'
import type { System } from '../messages/systems.ts'

export interface Server {
  readonly name: string
  readonly plain: System
  readonly tls: System
  readonly hasMainThread: boolean
  readonly mqttUrls: { readonly tls: string; readonly webSocket: string }
  logTail?(): string
  stop(): Promise<void>
}

interface Threads {
  readonly count: number
  /** Plain connections move to a thread at once, as they do within a second on a busy node. */
  readonly movesPlainSockets: boolean
}

export async function startWarren(
  { name, programs }: Version,
  authority: Authority,
  threads: Threads,
): Promise<Server> {
  const ports = { amqp: await freePort(), mqtt: await freePort() }
  const file = join(authority.folder, `${ports.amqp}.conf`)
  writeFileSync(file, [...tlsSettings(ports, authority), ''].join('\n'))
  // Older releases ignore these variables, but would refuse the configuration key.
  const launcher = [
    'env',
    `WARREN_IO_THREADS=${threads.count}`,
    `WARREN_TEST_MOVE_SOCKETS=${Number(threads.movesPlainSockets)}`,
  ]
  const flags = ['--config', file]
  const cluster = await startCluster(1, { joined: false, flags, programs, launcher, protocols: ['mqtt', 'web-mqtt'] })
  const node = cluster.node(1)
  return {
    ...systemsOf(name, node, ports.amqp, authority),
    hasMainThread: true,
    mqttUrls: mqttUrlsOf(ports.mqtt, node.port('web-mqtt')),
    logTail: () => node.logTail(),
    stop: () => cluster.close(),
  }
}

export async function startRabbitmq(authority: Authority): Promise<Server> {
  const ports = { amqp: await freePort(), mqtt: await freePort(), webMqtt: await freePort() }
  const settings = [
    ...tlsSettings(ports, authority),
    'mqtt.listeners.tcp = none',
    'web_mqtt.tcp.ip = 127.0.0.1',
    `web_mqtt.tcp.port = ${ports.webMqtt}`,
  ]
  const cluster = await startRabbitmqCluster('bench', 1, settings, { plugins: ['rabbitmq_mqtt', 'rabbitmq_web_mqtt'] })
  const { first } = cluster
  return {
    ...systemsOf(`RabbitMQ ${first.release}`, first, ports.amqp, authority),
    hasMainThread: false,
    mqttUrls: mqttUrlsOf(ports.mqtt, ports.webMqtt),
    stop: () => cluster.stop(),
  }
}

/** The client offers one key exchange, because the brokers would otherwise choose different ones. */
export function clientContext({ authority }: System): SecureContext {
  return createSecureContext({ ca: readFileSync(present(authority)), ecdhCurve: 'X25519' })
}

/** The version, cipher and key exchange that the server negotiates with `clientContext`. */
export async function describeTls({ tls }: Server): Promise<string> {
  const { hostname: host, port } = new URL(present(tls.uris[0]))
  const socket = connect({ host, port: Number(port), secureContext: clientContext(tls) })
  try {
    await once(socket, 'secureConnect')
    const key = socket.getEphemeralKeyInfo()
    const keyExchange = key !== null && 'name' in key ? key.name : 'unknown key exchange'
    return `${socket.getProtocol()}, ${socket.getCipher().name}, ${keyExchange}`
  } finally {
    socket.destroy()
  }
}

function mqttUrlsOf(tlsPort: number, webSocketPort: number): Server['mqttUrls'] {
  return { tls: `mqtts://localhost:${tlsPort}`, webSocket: `ws://127.0.0.1:${webSocketPort}/ws` }
}

function tlsSettings(ports: { readonly amqp: number; readonly mqtt: number }, authority: Authority): readonly string[] {
  return [
    `listeners.ssl.default = 127.0.0.1:${ports.amqp}`,
    `mqtt.listeners.ssl.default = 127.0.0.1:${ports.mqtt}`,
    // Hundreds of clients connect at once, also on a busy machine.
    'handshake_timeout = 60000',
    'ssl_handshake_timeout = 60000',
    `ssl_options.cacertfile = ${authority.file('ca')}`,
    `ssl_options.certfile = ${authority.file('server')}`,
    `ssl_options.keyfile = ${authority.file('server-key')}`,
  ]
}

function systemsOf(
  name: string,
  node: { readonly uri: string; readonly processId: number | undefined },
  tlsPort: number,
  authority: Authority,
): Pick<Server, 'name' | 'plain' | 'tls'> {
  const common = { name, hasMirroredQueues: false, processIds: () => [node.processId], stop: async () => undefined }
  const tlsUri = `amqps://guest:guest@localhost:${tlsPort}`
  return {
    name,
    plain: { ...common, uris: [node.uri, node.uri, node.uri] },
    tls: { ...common, uris: [tlsUri, tlsUri, tlsUri], plainUri: node.uri, authority: authority.file('ca') },
  }
}
