// `npm start`: runs a cluster of three nodes on loopback until Ctrl-C. Their data stays in .warren for the next start.
import { randomBytes } from 'node:crypto'
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { findRegisteredNode } from '@warren/node-files'
import {
  clusterStatus,
  freeClusterPorts,
  freePort,
  LocalNode,
  type LocalNodeOptions,
  PROTOCOLS,
  type ProtocolName,
  portTaken,
} from '@warren/testkit/nodes'
import { buildConsole } from '../packages/console/build-console.js'

const NODES = 3
const AMQP_PORT = Number(process.env['WARREN_START_AMQP_PORT'] ?? 5672)
const HTTP_PORT = Number(process.env['WARREN_START_HTTP_PORT'] ?? 15672)
/** RabbitMQ's metrics are on 15692. */
const METRICS_OFFSET = 20
const CLUSTER_PORT = Number(process.env['WARREN_START_CLUSTER_PORT'] ?? (await freeClusterPorts(NODES)))
const NAME = process.env['WARREN_START_NAME'] ?? 'rabbit'
const folder = resolve(process.env['WARREN_START_FOLDER'] ?? join(import.meta.dirname, '..', '.warren'))

/** The first node's ports. RabbitMQ's WebSocket ports begin at 15674, which is the third node's HTTP API here. */
const PROTOCOL_PORTS: Readonly<Record<ProtocolName, number>> = {
  mqtt: 1883,
  stomp: 61_613,
  stream: 5552,
  'web-stomp': 15_680,
  'web-mqtt': 15_683,
  'web-amqp': 15_686,
}
const protocolPorts = await chooseProtocolPorts()

let stopping = false
const nodes = Array.from(
  { length: NODES },
  (_, index) =>
    new LocalNode({
      name: `${NAME}${index + 1}@localhost`,
      folder: join(folder, `${NAME}${index + 1}@localhost`),
      cookieFile: join(folder, 'cookie'),
      amqpPort: AMQP_PORT + index,
      clusterPort: CLUSTER_PORT + index,
      ports: protocolPorts[index] ?? {},
      flags: [
        ...['--amqp-host', '127.0.0.1', '--cluster-host', '127.0.0.1'],
        ...['--http-host', '127.0.0.1', '--http-port', String(HTTP_PORT + index)],
        ...['--metrics-host', '127.0.0.1', '--metrics-port', String(HTTP_PORT + METRICS_OFFSET + index)],
      ],
      isPublic: true,
    }),
)
configureDiscovery()
for (const signal of ['SIGHUP', 'SIGUSR1'] as const) process.on(signal, () => undefined) // The nodes ignore them too.
process.on('SIGINT', () => void stop())
process.on('SIGTERM', () => void stop())
try {
  await refuseTakenNames()
  await refuseTakenPorts()
  await buildConsole()
  await startAll()
} catch (error) {
  if (!stopping) {
    console.error(error instanceof Error ? error.message : String(error))
    await stop(1)
  }
}

/** A port that is in use, for example by Mosquitto, is replaced by a free one. So are all ports of a second cluster. */
async function chooseProtocolPorts(): Promise<readonly NonNullable<LocalNodeOptions['ports']>[]> {
  const isSecondCluster = process.env['WARREN_START_AMQP_PORT'] !== undefined
  const firstPorts = [AMQP_PORT, HTTP_PORT, HTTP_PORT + METRICS_OFFSET, CLUSTER_PORT]
  const isReserved = (port: number): boolean => firstPorts.some((first) => port >= first && port < first + NODES)
  const chosen = Array.from({ length: NODES }, (): { [protocol in ProtocolName]?: number } => ({}))
  for (const [index, ports] of chosen.entries()) {
    for (const protocol of PROTOCOLS) {
      let port = isSecondCluster ? await freePort() : PROTOCOL_PORTS[protocol] + index
      while (isReserved(port) || (await portTaken(port))) port = await freePort()
      ports[protocol] = port
    }
  }
  return chosen
}

/**
 * With peer discovery, a new node accepts no client before it has joined. This variable adds the settings to any
 * configuration file that the environment names. The nodes inherit it.
 */
function configureDiscovery(): void {
  const variable = 'RABBITMQ_SERVER_START_ARGS'
  const peers = nodes.map(({ name, options }) => `'${name}:${options.clusterPort}'`)
  const attempts = '[{discovery_retry_limit,unlimited},{discovery_retry_interval,100}]'
  const settings = `-rabbit cluster_nodes {[${peers.join()}],disc} cluster_formation ${attempts}`
  process.env[variable] = `${process.env[variable] ?? ''} ${settings}`
}

async function refuseTakenNames(): Promise<void> {
  for (const { name } of nodes) {
    const other = await findRegisteredNode(name)
    if (other === undefined) continue
    throw new Error(
      `${name} runs already: process ${other.pid}, data in ${other.dataDirectory ?? 'another folder'}. Stop that cluster, or give this one ` +
        `names and ports of its own: WARREN_START_NAME=hare WARREN_START_AMQP_PORT=${AMQP_PORT + 1000} npm start`,
    )
  }
}

async function refuseTakenPorts(): Promise<void> {
  for (const node of nodes) {
    for (const [port, setting] of [
      [node.options.amqpPort, 'WARREN_START_AMQP_PORT'],
      [node.options.clusterPort, 'WARREN_START_CLUSTER_PORT'],
      [HTTP_PORT + nodes.indexOf(node), 'WARREN_START_HTTP_PORT'],
      [HTTP_PORT + METRICS_OFFSET + nodes.indexOf(node), 'WARREN_START_HTTP_PORT'],
    ] as const) {
      if (!(await portTaken(port))) continue
      throw new Error(
        `Port ${port} on 127.0.0.1 is in use, and ${node.name} needs it. Stop what listens there ` +
          `(is a cluster or RabbitMQ running already?), or choose other ports: ${setting}=${port + 1000} npm start`,
      )
    }
  }
}

async function startAll(): Promise<void> {
  const isNew = !existsSync(join(folder, 'cookie'))
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  if (isNew) writeFileSync(join(folder, 'cookie'), randomBytes(24).toString('hex'), { mode: 0o400 })
  console.log(isNew ? `A new cluster; its data will be in ${folder}` : `Data found in ${folder}`)
  for (const node of nodes) {
    console.log(`Starting ${node.name} ...`)
    node.start()
  }
  await Promise.all(nodes.map(awaitStart))
  await refuseSeparateClusters()
  console.log(welcome())
  for (const node of nodes) void node.exit.then((code) => reportEnd(node, code))
}

/** A node whose data was deleted must be forgotten by the others, so they keep running without it. */
async function awaitStart(node: LocalNode): Promise<void> {
  try {
    await node.ready()
  } catch (error) {
    if (!node.logTail(1).includes(`forget_cluster_node ${node.name}`)) throw error
  }
}

/** Joining would delete the data of a node that has run alone, so that is left to the user. */
async function refuseSeparateClusters(): Promise<void> {
  const running = nodes.filter((node) => node.isRunning)
  const clusters = await Promise.all(
    running.map(async (node) => {
      const { disc, ram } = await clusterStatus(node)
      return { node, members: [...disc, ...ram] }
    }),
  )
  const [largest] = clusters.sort((one, other) => other.members.length - one.members.length)
  if (largest === undefined) throw new Error(`No node is running. Their logs are in ${folder}`)
  const separate = running.filter(({ name }) => !largest.members.includes(name))
  if (separate.length === 0) return
  throw new Error(
    `The cluster of ${largest.node.name} does not include ${separate.map(({ name }) => name).join(' and ')}. ` +
      `To discard that data and join, delete ${separate.map(({ options }) => options.folder).join(' and ')}, and start again.`,
  )
}

function reportEnd(node: LocalNode, code: number): void {
  if (stopping) return
  console.error(
    `${node.name} has ended (exit code ${code}); the others go on. The end of ${node.logFile}:\n${node.logTail(5)}`,
  )
}

function welcome(): string {
  const rows = nodes.map((node, index) => {
    const api = `http://127.0.0.1:${HTTP_PORT + index}/api`
    return `  ${node.name}   ${node.uri}   ${api}   log: ${node.logFile}`
  })
  const protocolRows = PROTOCOLS.map((protocol) => {
    const addresses = nodes.map((node) => {
      const address = `127.0.0.1:${node.port(protocol)}`
      return protocol.startsWith('web-') ? `ws://${address}/ws` : address
    })
    return `  ${protocol.padEnd(9)}   ${addresses.map((address) => address.padEnd(24)).join('  ')}`.trimEnd()
  })
  return `
The cluster is running. See it in a browser (guest / guest):

  http://127.0.0.1:${HTTP_PORT}/

${rows.join('\n')}

AMQP 1.0 uses the AMQP ports above. The other protocols, for each node:

${protocolRows.join('\n')}

Clients log in as guest / guest from this machine, on any node. Things to try in another terminal:

  npx ctl -n ${NAME}1@localhost cluster_status
  npx ctl -n ${NAME}2@localhost list_queues name messages consumers
  npx ctl -n ${NAME}3@localhost add_user bob secret
  curl -u guest:guest http://127.0.0.1:${HTTP_PORT}/api/overview
  npx warren-perf --uri amqp://127.0.0.1:${AMQP_PORT} --time 5

Ctrl-C stops all three; 'npm start' again finds the data again.`
}

async function stop(exitCode = 0): Promise<void> {
  if (stopping) return
  stopping = true
  const running = nodes.filter((node) => node.isRunning)
  if (running.length === 0) process.exit(exitCode)
  console.log('\nStopping ...')
  const codes = await Promise.all(running.map((node) => node.stop()))
  const failed = codes.filter((code) => code !== 0).length
  console.log(
    failed === 0 ? 'All nodes have stopped.' : `${failed} node(s) did not stop cleanly; see their logs in ${folder}`,
  )
  process.exit(failed === 0 ? exitCode : 1)
}
