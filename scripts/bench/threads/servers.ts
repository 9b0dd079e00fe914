// One node of each compared broker, with AMQP and MQTT, each with and without TLS.
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Authority } from '@warren/testkit/certificates'
import { freePort, startCluster } from '@warren/testkit/nodes'
import { startRabbitmqCluster } from '@warren/testkit/rabbitmq'
import type { Version } from '../messages/own-systems.ts'
import type { System } from '../messages/systems.ts'

export interface Server {
  readonly name: string
  readonly plain: System
  readonly tls: System
  /** Only Warren has these. */
  readonly mqttUrls?: { readonly tls: string; readonly webSocket: string }
  logTail?(): string
  stop(): Promise<void>
}

/** With threads, plain connections move at once, as they do within a second on a busy node. */
export async function startWarren({ name, programs }: Version, threads: number, authority: Authority): Promise<Server> {
  const [port, mqttPort] = [await freePort(), await freePort()]
  const file = join(authority.folder, `${port}.conf`)
  writeFileSync(
    file,
    [...tlsSettings(port, authority), `mqtt.listeners.ssl.default = 127.0.0.1:${mqttPort}\n`].join('\n'),
  )
  process.env['WARREN_TEST_IO_THREADS'] = String(threads)
  const flags = ['--config', file]
  const cluster = await startCluster(1, { joined: false, flags, programs, protocols: ['mqtt', 'web-mqtt'] })
  const node = cluster.node(1)
  return {
    ...systemsOf(name, node, port, authority),
    mqttUrls: { tls: `mqtts://localhost:${mqttPort}`, webSocket: `ws://127.0.0.1:${node.port('web-mqtt')}/ws` },
    logTail: () => node.logTail(),
    stop: () => cluster.close(),
  }
}

export async function startRabbitmq(authority: Authority): Promise<Server> {
  const port = await freePort()
  const cluster = await startRabbitmqCluster('bench', 1, [...tlsSettings(port, authority), ''])
  const { first } = cluster
  return { ...systemsOf(`RabbitMQ ${first.release}`, first, port, authority), stop: () => cluster.stop() }
}

function tlsSettings(port: number, authority: Authority): readonly string[] {
  return [
    `listeners.ssl.default = 127.0.0.1:${port}`,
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
