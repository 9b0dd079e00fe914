// Three old nodes serve clients of all five protocols while every range ends or is renewed, and are killed in turn.
import assert from 'node:assert/strict'
import { open } from '@warren/testkit/clients'
import { NetworkCluster } from '@warren/testkit/network'
import { type LocalNode, until } from '@warren/testkit/nodes'
import { CLIENT_PORTS, DrillLoad, QUEUE_TYPES } from '@warren/testkit/standby'
import { formAt, passedRanges, RAFT_LIMIT, WAIT_MS, withAgedNodes } from './aged-cluster.ts'

/** The cluster forms and the clients connect below the limit. The first round's temporary queues pass it. */
const RAFT_ENTRIES_LEFT = 100
/** Each makes at least three Raft entries. */
const TEMPORARY_QUEUES = 40
/** The stream's offsets pass 2^32 in the first round. */
const FIRST_OFFSET = 2 ** 32 - 100
/** Each takes a page number of its own. A round uses the cycle of an aged node several times. */
const LARGE_MESSAGES = 100
const LARGE_BYTES = 70_000
/** The queues of the AMQP 0-9-1, AMQP 1.0 and STOMP clients, and the session of the MQTT client. */
const CLIENT_QUEUES = [/^orders$/, /^invoices$/, /^notes$/, /dashboard/]

interface AgedTotals {
  readonly confirmed: number
  readonly passedRanges: number
}

/** Every fourth round kills all nodes. Rejects at the first violation. */
export function killAgedNodes(rounds: number, log: (line: string) => void): Promise<AgedTotals> {
  return withAgedNodes(async () => {
    await using cleanup = new AsyncDisposableStack()
    const cluster = await NetworkCluster.start({
      count: 3,
      joinedCount: 1,
      ports: CLIENT_PORTS,
      settingsOf: (number, namespaces) => [`stream.advertised_host = ${namespaces.clientAddress(number)}`],
    })
    cleanup.defer(() => cluster.close())
    const { nodes } = cluster
    await formAt(RAFT_LIMIT - RAFT_ENTRIES_LEFT, nodes)
    await declareQueues(cluster.node(1))
    const load = new DrillLoad(nodes)
    cleanup.defer(() => load.stop())

    for (let round = 1; round <= rounds; round += 1) {
      await load.isServedBy(nodes)
      const node = cluster.node(((round - 1) % nodes.length) + 1)
      await Promise.all([awaitNextRanges(nodes), useTemporaryQueues(node), sendLargeMessages(node)])
      const victims = round % 4 === 0 ? nodes : [node]
      await restart(victims)
      log(`round ${round}: killed ${victims.map(({ name }) => name).join(', ')}`)
    }

    await load.isServedBy(nodes)
    for (const flow of load.flows) flow.drain()
    await load.receives('every confirmed message', () => true)
    assert(
      nodes.every(({ isRunning }) => isRunning),
      'all nodes run',
    )
    const confirmed = load.select(({ isConfirmed }) => isConfirmed).length
    return { confirmed, passedRanges: passedRanges(nodes).length }
  })
}

async function declareQueues(node: LocalNode): Promise<void> {
  await node.mustCtl('set_policy', 'ha', '^invoices$', '{"ha-mode":"all","ha-sync-mode":"automatic"}')
  const connection = await open(node.uri)
  const channel = await connection.createChannel()
  for (const [name, type] of Object.entries(QUEUE_TYPES)) {
    const age = type === 'stream' ? { 'x-stream-initial-offset': FIRST_OFFSET } : {}
    await channel.assertQueue(name, { arguments: { 'x-queue-type': type, ...age } })
  }
  await connection.close()
}

function awaitNextRanges(nodes: readonly LocalNode[]): Promise<void> {
  const counts = (): readonly number[] => {
    const names = passedRanges(nodes)
    return CLIENT_QUEUES.map((pattern) => names.filter((name) => pattern.test(name)).length)
  }
  const before = counts()
  const havePassed = (): boolean => counts().every((count, at) => count > (before[at] ?? 0))
  return until('every queue continues in its next range', havePassed, WAIT_MS)
}

async function useTemporaryQueues(node: LocalNode): Promise<void> {
  for (let count = 0; count < TEMPORARY_QUEUES; count += 1) {
    const connection = await open(node.uri)
    const channel = await connection.createChannel()
    const { queue } = await channel.assertQueue('', { exclusive: true })
    await channel.bindQueue(queue, 'amq.topic', 'news')
    await connection.close()
  }
}

/** Each message must come back intact. */
async function sendLargeMessages(node: LocalNode): Promise<void> {
  const connection = await open(node.uri)
  const channel = await connection.createConfirmChannel()
  const { queue } = await channel.assertQueue('documents', { arguments: { 'x-queue-type': 'quorum' } })
  for (let number = 0; number < LARGE_MESSAGES; number += 1) {
    const body = Buffer.alloc(LARGE_BYTES, `${number} `)
    channel.sendToQueue(queue, body, { persistent: true })
    await channel.waitForConfirms()
    const message = await channel.get(queue, { noAck: true })
    assert(message !== false && message.content.equals(body), `large message ${number} is intact`)
  }
  await channel.deleteQueue(queue)
  await connection.close()
}

async function restart(victims: readonly LocalNode[]): Promise<void> {
  await Promise.all(victims.map((node) => node.kill()))
  for (const node of victims) node.start()
  await Promise.all(victims.map((node) => node.ready(WAIT_MS)))
}
