// The single-node brokers that the protocol benchmarks compare. Each starts empty, on free loopback ports.
import { type ChildProcess, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir, userInfo } from 'node:os'
import { join } from 'node:path'
import { freePort, portTaken, startCluster, until } from '@warren/testkit/nodes'
import { RabbitmqNode, rabbitmqInstalled } from '@warren/testkit/rabbitmq'

/** AMQP 1.0 uses the AMQP port. A protocol that the broker lacks has port 0. */
export type Ports = Readonly<Record<'amqp' | 'mqtt' | 'stomp', number>>
export type PeerName = 'rabbitmq' | 'mosquitto'

export interface RunningBroker {
  readonly name: string
  readonly ports: Ports
  processId(): number | undefined
  /** Shuts the broker down with SIGTERM, and starts it again with its data. */
  restart(): Promise<void>
  stop(): Promise<void>
}

const MOSQUITTO = ['mosquitto', '/usr/sbin/mosquitto']
const RESTART_MS = 600_000

export async function startWarren(): Promise<RunningBroker> {
  const cluster = await startCluster(1, { joined: false, protocols: ['mqtt', 'stomp'] })
  const node = cluster.node(1)
  const ports = { amqp: node.options.amqpPort, mqtt: node.port('mqtt'), stomp: node.port('stomp') }
  const restart = async (): Promise<void> => {
    await node.stop()
    node.start()
    await until('Warren listens', () => portTaken(ports.mqtt), RESTART_MS)
  }
  return { name: 'Warren', ports, processId: () => node.processId, restart, stop: () => cluster.close() }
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
  const restart = async (): Promise<void> => {
    node.signal('SIGTERM')
    await until('RabbitMQ has stopped', () => !node.isRunning, RESTART_MS)
    node.launch()
    await until('RabbitMQ listens', () => portTaken(ports.mqtt), RESTART_MS)
  }
  return { name: `RabbitMQ ${node.release}`, ports, processId: () => node.processId, restart, stop: () => node.stop() }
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
    // Mosquitto then writes its sessions when it stops, and every 30 minutes.
    'persistence true',
    `persistence_location ${folder}/`,
    `user ${userInfo().username}`,
  ]
  writeFileSync(file, `${lines.join('\n')}\n`)
  let child: ChildProcess | undefined
  const start = async (): Promise<void> => {
    child = spawn(program, ['-c', file], { stdio: 'ignore' })
    await until('Mosquitto listens', () => portTaken(port))
  }
  const shutDown = async (): Promise<void> => {
    if (child?.kill() === true) await once(child, 'exit')
  }
  await start()
  return {
    name: 'Mosquitto',
    ports: { amqp: 0, mqtt: port, stomp: 0 },
    processId: () => child?.pid,
    restart: () => shutDown().then(start),
    stop: () => shutDown().then(() => rmSync(folder, { recursive: true })),
  }
}
