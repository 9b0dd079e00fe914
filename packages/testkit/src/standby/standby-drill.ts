/**
 * The standby drill: an operator who follows the manual's page sets up a standby site, loses the primary site, promotes
 * the standby, brings the old site back, republishes its messages and switches back. Clients of all five protocols
 * publish and consume throughout. No confirmed message may be lost, no message that was acknowledged before the lag may
 * return, and the stream's offsets must be the same in both sites.
 */
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { copyFileSync, mkdtempSync } from 'node:fs'
import { connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '../clients/index.ts'
import { type Cut, NetworkCluster } from '../network/index.ts'
import { type LocalNode, until } from '../nodes/index.ts'
import { DrillLoad, type Selector, WAIT_MS } from './drill-load.ts'
import { PageOperator } from './page-operator.ts'
import { parkMessages, prepareParking, takeParkedMessages } from './parked-messages.ts'
import { AMQP_PORT, CLIENT_PORTS, QUEUE_TYPES, STREAM } from './protocol-clients.ts'
import { standbyStatus } from './standby-status.ts'
import { readStream, type StreamContent } from './stream-reader.ts'

const EAST_NODES = 3
const WEST_NODES = 2
/** The stages at which messages are parked. */
const LABELS = ['first-copy', 'copied', 'cut', 'promoted'] as const
/** The page's example discards the kept messages of this queue. */
const DISCARDED_QUEUE = 'prices'

const isEast = (number: number): boolean => number <= EAST_NODES
const SITE_CUT: Cut = {
  kind: 'split',
  text: 'the link between the sites',
  sides: undefined,
  victim: undefined,
  isLost: (from, to) => isEast(from) !== isEast(to),
}

type Site = readonly [LocalNode, ...LocalNode[]]

interface Drill {
  readonly cluster: NetworkCluster
  readonly east: Site
  readonly west: Site
  readonly load: DrillLoad
  readonly operator: PageOperator
  log(line: string): void
}

/** The state of the primary site when it was lost. */
interface Disaster {
  /** Selects the messages that the old site accepted while the link was cut. */
  readonly isOnlyInOldSite: Selector
  readonly stream: StreamContent
}

export interface StandbyDrillTotals {
  readonly confirmed: number
  readonly republished: number
  readonly seconds: number
}

/** Rejects at the first violation. */
export async function runStandbyDrill(print: (line: string) => void): Promise<StandbyDrillTotals> {
  const startMs = performance.now()
  const seconds = (): number => Math.round((performance.now() - startMs) / 1000)
  const log = (line: string): void => print(`${String(seconds()).padStart(4)} s  ${line}`)

  await using cleanup = new AsyncDisposableStack()
  const operator = new PageOperator(
    { 'east-1': 'warren1', 'east-3': 'warren3', 'west-1': `warren${EAST_NODES + 1}` },
    log,
  )
  const cluster = await startNodes(operator)
  cleanup.defer(() => cluster.close())
  const east: Site = [cluster.node(1), ...cluster.nodes.slice(1, EAST_NODES)]
  const west: Site = [cluster.node(EAST_NODES + 1), ...cluster.nodes.slice(EAST_NODES + 1)]
  await declareQueues(east[0])
  const load = new DrillLoad(east)
  cleanup.defer(() => load.stop())

  try {
    const republished = await play({ cluster, east, west, load, operator, log })
    return { confirmed: load.select(({ isConfirmed }) => isConfirmed).length, republished, seconds: seconds() }
  } catch (error) {
    log(`the nodes' logs are in ${keepLogs(cluster.nodes)}`)
    throw error
  }
}

/** Resolves to the number of republished messages. */
async function play(drill: Drill): Promise<number> {
  await setUpStandby(drill)
  const disaster = await losePrimarySite(drill)
  await promote(drill, disaster)
  await bringOldSiteBack(drill)
  const republished = await republish(drill, disaster)
  await switchBack(drill)

  const { load, operator } = drill
  for (const flow of load.flows) flow.drain()
  await load.receives('every confirmed message', () => true)
  await removePrimaryNode(drill)
  assert.deepEqual(operator.untyped, [], 'the drill runs every command of the page')
  return republished
}

/** The nodes of the future standby site run alone. */
function startNodes(operator: PageOperator): Promise<NetworkCluster> {
  return NetworkCluster.start({
    count: EAST_NODES + WEST_NODES,
    joinedCount: EAST_NODES,
    hasTls: true,
    ports: CLIENT_PORTS,
    settingsOf: (number, namespaces) => [
      ...(isEast(number) ? ['cluster_site = east'] : operator.settings),
      `stream.advertised_host = ${namespaces.clientAddress(number)}`,
    ],
  })
}

function keepLogs(nodes: readonly LocalNode[]): string {
  const folder = mkdtempSync(join(tmpdir(), 'warren-standby-logs-'))
  for (const { name, logFile } of nodes) copyFileSync(logFile, join(folder, `${name}.log`))
  return folder
}

async function declareQueues(node: LocalNode): Promise<void> {
  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  for (const [name, type] of Object.entries(QUEUE_TYPES))
    await channel.assertQueue(name, { arguments: { 'x-queue-type': type } })
  await channel.assertQueue(DISCARDED_QUEUE)
  await connection.close()
  await prepareParking(node, LABELS)
}

async function setUpStandby({ cluster, east, west, load, operator, log }: Drill): Promise<void> {
  log('== a standby site is added under load')
  await parkMessages(east[0], 'first-copy')
  await load.isServedBy(east)
  for (const node of west) await operator.type(node, 'ctl join_cluster rabbit@east-1')
  await operator.repeat(east[0], 'ctl check_standby_lag')
  const status = await operator.type(east[0], 'ctl standby_status')
  operator.checkOutput('ctl standby_status', status, /^Lag:/)

  assert.deepEqual(await openClientPorts(west), [], 'a standby node serves no client')
  assert.match(await operator.typeRefused(west[0], 'ctl promote_standby --force'), /primary/)

  load.useNodes(cluster.nodes)
  await parkMessages(east[0], 'copied')
  await load.copyAcknowledgements(east, west[0], () => true)
}

async function losePrimarySite({ cluster, east, load, log }: Drill): Promise<Disaster> {
  log('== the link is cut, and the primary site continues')
  await cluster.cut(SITE_CUT)
  const isAfterCut = load.fromNow()
  await parkMessages(east[0], 'cut')
  await publishOne(east[0], DISCARDED_QUEUE)
  await load.isServedBy(east)
  const stream = await readStream(east[0], load.stream)

  log('== the primary site is killed')
  await Promise.all(east.map((node) => node.kill()))
  const isAfterKill = load.fromNow()
  return { stream, isOnlyInOldSite: (message, flow) => isAfterCut(message, flow) && !isAfterKill(message, flow) }
}

async function promote({ west, load, operator, log }: Drill, disaster: Disaster): Promise<void> {
  log('== the standby site is promoted')
  load.useNodes(west) // The page says to keep clients away from the old site while the link is down.
  const dryRun = await operator.type(west[0], 'ctl promote_standby --dry-run')
  const confirmedBeforeMs = Date.parse(/confirmed before (\S+Z)/.exec(dryRun)?.[1] ?? '')
  const isBeforeLag: Selector = ({ confirmedMs }) => confirmedMs !== undefined && confirmedMs < confirmedBeforeMs
  assert(load.select(isBeforeLag).length > 0, `the dry run prints the time of the lag:\n${dryRun}`)
  for (const message of load.select((each, flow) => !isBeforeLag(each, flow))) message.mayBeRepublished = true
  assert.deepEqual(await openClientPorts(west), [], 'a dry run changes nothing')

  await operator.type(west[0], 'ctl promote_standby --force')
  await load.isServedBy(west)
  await load.receives('the messages that were confirmed before the lag', isBeforeLag)
  for (const label of ['first-copy', 'copied']) await takeParkedMessages(west[0], label)

  // The old site's log continues beyond the copy, and the new site's continues with new messages.
  const stream = await readStream(west[0], load.stream)
  const oldNumbers = new Set(disaster.stream.values())
  const shared = [...stream].filter(([offset, number]) => disaster.stream.has(offset) || oldNumbers.has(number))
  assert.deepEqual(shared, [...disaster.stream].slice(0, shared.length), 'the offsets match, and none is used again')
  assert.deepEqual(missingInStream(load, stream, isBeforeLag), [], 'the stream is complete up to the lag')
  await parkMessages(west[0], 'promoted')
}

async function bringOldSiteBack({ cluster, east, load, west, log }: Drill): Promise<void> {
  log('== the old site starts as a primary site, and then the link returns')
  for (const node of east) node.start()
  await Promise.all(east.map((node) => node.ready(WAIT_MS)))
  await cluster.heal(SITE_CUT)

  const isStandby = async (node: LocalNode): Promise<boolean> => (await standbyStatus(node))?.is_standby === true
  for (const node of east) await until(`${node.name} is a standby node`, () => isStandby(node), WAIT_MS)
  assert.deepEqual(await openClientPorts(east), [], 'the old site serves no client')
  load.useNodes(cluster.nodes)
  await load.isServedBy(west)
}

async function republish({ west, load, operator, log }: Drill, { isOnlyInOldSite }: Disaster): Promise<number> {
  log("== the old site's messages are republished")
  const list = 'ctl list_kept_messages'
  const kept = await operator.repeat(west[0], list, (output) => !/comparing|did not respond/.test(output))
  operator.checkOutput(list, kept, /\tkept/)
  for (const queue of [...Object.keys(QUEUE_TYPES), DISCARDED_QUEUE])
    assert.match(kept, new RegExp(`^/\t${queue}\t`, 'm'))
  for (const flow of load.flows) {
    const isMissing = flow.messages().some((each) => isOnlyInOldSite(each, flow) && each.isConfirmed && !each.isSettled)
    assert(isMissing, `some confirmed ${flow.protocol} messages are only in the old site until they are republished`)
  }

  await operator.type(west[0], `ctl discard_kept_messages --vhost / --queue ${DISCARDED_QUEUE}`)
  await operator.type(west[0], 'ctl republish_kept_messages --all --dry-run')
  const report = await operator.type(west[0], 'ctl republish_kept_messages --all --wait')
  await load.receives('the messages that only the old site had', isOnlyInOldSite)
  await takeParkedMessages(west[0], 'cut')
  assert.equal(await messageCount(west[0], DISCARDED_QUEUE), 0, 'a discarded message is not republished')

  await operator.repeat(west[0], list, (output) => !output.includes('rabbit@'))
  return Number(/(\d+) kept messages republished/.exec(report)?.[1])
}

async function switchBack({ east, west, load, operator, log }: Drill): Promise<void> {
  log('== the sites switch back under load')
  await operator.repeat(west[0], 'ctl check_standby_lag')
  const isNew = load.fromNow() // An earlier message can still have a republished duplicate.
  await load.isServedBy(west)
  await load.copyAcknowledgements(west, east[0], isNew)
  const before = await readStream(west[0], load.stream)

  await operator.type(west[0], 'ctl switchover --dry-run')
  await operator.type(west[0], 'ctl switchover')
  assert.deepEqual(await openClientPorts(west), [], 'the new standby site serves no client')
  await load.isServedBy(east)
  await takeParkedMessages(east[0], 'promoted')

  const isLater = load.fromNow()
  const after = await readStream(east[0], load.stream)
  assert.deepEqual([...after].slice(0, before.size), [...before], 'the offsets match')
  const missing = missingInStream(load, after, (message, flow) => !isLater(message, flow))
  assert.deepEqual(missing, [], `the stream '${STREAM}' has every confirmed message`)
  await operator.repeat(east[0], 'ctl check_standby_lag')
}

async function removePrimaryNode({ cluster, east, operator, log }: Drill): Promise<void> {
  log('== a primary node is lost and removed')
  await cluster.node(3).kill()
  await operator.repeat(east[0], 'ctl forget_cluster_node rabbit@east-3 --dry-run')
  await operator.repeat(east[0], 'ctl forget_cluster_node rabbit@east-3')
  await operator.repeat(east[0], 'ctl check_standby_lag')
}

function missingInStream({ stream: flow }: DrillLoad, stream: StreamContent, selector: Selector): readonly number[] {
  const present = new Set(stream.values())
  const expected = flow.messages().filter((message) => message.isConfirmed && selector(message, flow))
  return expected.map(({ number }) => number).filter((number) => !present.has(number))
}

/** The client ports of `nodes` that accept a connection, as `node:port`. */
async function openClientPorts(nodes: readonly LocalNode[]): Promise<readonly string[]> {
  const accepting: string[] = []
  for (const { name, options } of nodes) {
    for (const port of [AMQP_PORT, ...Object.values(CLIENT_PORTS)]) {
      const socket = connect({ host: options.address, port })
      const [outcome] = await Promise.allSettled([once(socket, 'connect')])
      socket.destroy()
      if (outcome.status === 'fulfilled') accepting.push(`${name}:${port}`)
    }
  }
  return accepting
}

async function publishOne(node: LocalNode, queue: string): Promise<void> {
  const connection = await open(node.uri)
  const channel = await connection.createConfirmChannel()
  channel.sendToQueue(queue, Buffer.from(queue), { persistent: true })
  await channel.waitForConfirms()
  await connection.close()
}

async function messageCount(node: LocalNode, queue: string): Promise<number> {
  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  const { messageCount: count } = await channel.checkQueue(queue)
  await connection.close()
  return count
}
