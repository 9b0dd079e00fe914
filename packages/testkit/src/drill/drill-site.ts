// What the drill runs against: three nodes, a spare machine, a shovel's destination, Prometheus, and a healthy workload.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import mqtt from 'mqtt'
import { open } from '../clients/index.ts'
import { freePort, LocalNode, until } from '../nodes/index.ts'
import type { LoadedQueue } from '../zones/index.ts'
import { Prometheus } from './prometheus.ts'
import { SmallDisk } from './small-disk.ts'

const DISK_MIB = 384
const DAY_MS = 86_400_000

export const QUEUES: readonly LoadedQueue[] = [
  { name: 'quorum', isStream: false },
  { name: 'mirrored', isStream: false },
  { name: 'stream', isStream: true },
]
/** A shovel moves its messages to the queue of the same name on the destination. */
export const OUTBOX: LoadedQueue = { name: 'outbox', isStream: false, isPublishOnly: true }

export interface DrillSite {
  readonly folder: string
  /** Its data is on `disk`. */
  readonly first: LocalNode
  readonly second: LocalNode
  /** It leads every queue at the start. */
  readonly victim: LocalNode
  /** Not started. It has the victim's client and metrics addresses. */
  readonly spare: LocalNode
  readonly destination: LocalNode
  readonly disk: SmallDisk
  readonly prometheus: Prometheus
}

/** Removes everything when `run` has ended. */
export async function withSite<Value>(run: (site: DrillSite) => Promise<Value>): Promise<Value> {
  await using cleanup = new AsyncDisposableStack()
  const folder = mkdtempSync(join(tmpdir(), 'warren-drill-'))
  cleanup.defer(() => rmSync(folder, { recursive: true, force: true }))
  const cookieFile = join(folder, 'cookie')
  writeFileSync(cookieFile, 'TESTCOOKIE', { mode: 0o600 })
  const disk = new SmallDisk(join(folder, 'disk'), DISK_MIB)
  cleanup.defer(() => disk.close())
  const create = async (name: string, metricsPort: number, options: Partial<LocalNode['options']> = {}) => {
    const ports = { amqpPort: await freePort(), clusterPort: await freePort(), ports: { mqtt: await freePort() } }
    const flags = ['--metrics-host', '127.0.0.1', '--metrics-port', String(metricsPort)]
    const place = { name: `${name}@localhost`, folder: join(folder, name), cookieFile }
    const node = new LocalNode({ ...place, ...ports, flags, ...options })
    cleanup.defer(() => node.kill())
    return node
  }
  const metricsPorts = [await freePort(), await freePort(), await freePort()] as const
  const first = await create('first', metricsPorts[0], { folder: join(folder, 'disk', 'first') })
  const second = await create('second', metricsPorts[1])
  const victim = await create('victim', metricsPorts[2])
  const spare = await create('spare', metricsPorts[2], { amqpPort: victim.options.amqpPort })
  const destination = await create('destination', await freePort())
  const started = [first, second, victim, destination]
  for (const node of started) node.start()
  await Promise.all(started.map((node) => node.ready()))
  for (const node of [second, victim]) await node.join(first)
  await declareQueues(victim, destination)
  await parkMessages(second)
  const prometheus = await Prometheus.start(folder, metricsPorts)
  cleanup.defer(() => prometheus.stop())
  return await run({ folder, first, second, victim, spare, destination, disk, prometheus })
}

async function declareQueues(node: LocalNode, destination: LocalNode): Promise<void> {
  // The policy does not synchronise new mirrors, so the repair has to.
  await node.mustCtl('set_policy', 'mirrored', '^mirrored$', '{"ha-mode":"all"}')
  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  const types = { quorum: 'quorum', outbox: 'quorum', stream: 'stream', mirrored: 'classic', unreplicated: 'classic' }
  for (const [name, type] of Object.entries(types))
    await channel.assertQueue(name, { arguments: { 'x-queue-type': type } })
  await connection.close()
  const shovel = { 'src-uri': 'amqp://', 'src-queue': OUTBOX.name, 'dest-queue': OUTBOX.name, 'reconnect-delay': 1 }
  await node.mustCtl('set_parameter', 'shovel', 'export', JSON.stringify({ ...shovel, 'dest-uri': destination.uri }))
}

/** Leaves messages that are meant to stay: retained, delayed, dead-lettered, in a wait queue, and for a sleeping device. */
async function parkMessages(node: LocalNode): Promise<void> {
  const connection = await open(node.uri)
  const channel = await connection.createConfirmChannel()
  const deadLettering = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }
  await channel.assertQueue('dead')
  await channel.assertQueue('expiring', { arguments: { ...deadLettering, 'x-message-ttl': 0 } })
  await channel.assertQueue('wait', { arguments: { ...deadLettering, 'x-message-ttl': DAY_MS } })
  await channel.assertExchange('later', 'x-delayed-message', { arguments: { 'x-delayed-type': 'fanout' } })
  await channel.bindQueue('dead', 'later', '')
  for (const queue of ['expiring', 'wait']) channel.sendToQueue(queue, Buffer.from(queue), { persistent: true })
  channel.publish('later', '', Buffer.from('tomorrow'), { persistent: true, headers: { 'x-delay': DAY_MS } })
  await channel.waitForConfirms()
  await until('a message is dead-lettered', async () => (await channel.checkQueue('dead')).messageCount === 1)
  await connection.close()

  const url = `mqtt://127.0.0.1:${node.port('mqtt')}`
  const device = await mqtt.connectAsync(url, { clientId: 'meter', clean: false })
  await device.subscribeAsync('tariff', { qos: 1 })
  await device.endAsync()
  const publisher = await mqtt.connectAsync(url)
  await publisher.publishAsync('tariff', 'night', { qos: 1, retain: true })
  await publisher.endAsync()
}
