// The single-node brokers that the protocol benchmarks compare. Each starts empty, on free loopback ports.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePort, portTaken, startCluster, until } from '@warren/testkit/nodes'
import { RabbitmqNode, rabbitmqInstalled } from '@warren/testkit/rabbitmq'

/** AMQP 1.0 uses the AMQP port. A protocol that the broker lacks has port 0. */
export type Ports = Readonly<Record<'amqp' | 'mqtt' | 'stomp', number>>
export type PeerName = 'rabbitmq' | 'mosquitto'

export interface RunningBroker {
  readonly name: string
  readonly ports: Ports
  readonly processId: number | undefined
  stop(): Promise<void>
}

const MOSQUITTO = ['mosquitto', '/usr/sbin/mosquitto']

export async function startWarren(): Promise<RunningBroker> {
  const cluster = await startCluster(1, { joined: false, protocols: ['mqtt', 'stomp'] })
  const node = cluster.node(1)
  const ports = { amqp: node.options.amqpPort, mqtt: node.port('mqtt'), stomp: node.port('stomp') }
  return { name: 'Warren', ports, processId: node.processId, stop: () => cluster.close() }
}

/** Undefined if the broker is not installed. */
export function startPeer(name: PeerName): Promise<RunningBroker | undefined> {
  return name === 'rabbitmq' ? startRabbitmq() : startMosquitto()
}

async function startRabbitmq(): Promise<RunningBroker | undefined> {
  if (!rabbitmqInstalled()) return undefined
  const folder = mkdtempSync(join(tmpdir(), 'protocols-'))
  const ports = { amqp: await freePort(), mqtt: await freePort(), stomp: await freePort() }
  const node = new RabbitmqNode({
    name: `protocols-${process.pid}@localhost`,
    amqpPort: ports.amqp,
    distributionPort: await freePort(),
    folder,
    plugins: ['rabbitmq_amqp1_0', 'rabbitmq_mqtt', 'rabbitmq_stomp'],
    settings: [`mqtt.listeners.tcp.1 = 127.0.0.1:${ports.mqtt}`, `stomp.listeners.tcp.1 = 127.0.0.1:${ports.stomp}`],
  })
  await node.start()
  return { name: `RabbitMQ ${node.release}`, ports, processId: node.processId, stop: () => node.stop() }
}

async function startMosquitto(): Promise<RunningBroker | undefined> {
  const program = MOSQUITTO.find((path) => spawnSync(path, ['-h']).error === undefined)
  if (program === undefined) return undefined
  const folder = mkdtempSync(join(tmpdir(), 'protocols-'))
  const [file, port] = [join(folder, 'mosquitto.conf'), await freePort()]
  const lines = [
    `listener ${port} 127.0.0.1`,
    'allow_anonymous true',
    'max_inflight_messages 0',
    'set_tcp_nodelay true',
  ]
  writeFileSync(file, `${lines.join('\n')}\n`)
  const child = spawn(program, ['-c', file], { stdio: 'ignore' })
  const exit = once(child, 'exit')
  await until('Mosquitto listens', () => portTaken(port))
  const stop = async (): Promise<void> => {
    child.kill()
    await exit
    rmSync(folder, { recursive: true })
  }
  return { name: 'Mosquitto', ports: { amqp: 0, mqtt: port, stomp: 0 }, processId: child.pid, stop }
}
