// The syncs on all nodes, and the round trips between nodes until `tx.commit-ok`, of workers that commit without a pause.
// transactions.md has these figures. The forgets for other nodes follow later in batches, and are not counted.
import { plainToTable } from '@warren/codec'
import { MemoryDisk } from '@warren/fakes'
import { afterEach, expect, test, vi } from 'vitest'
import { BrokerCluster } from '../../../test-support/broker-cluster.ts'
import { COMMIT, PERSISTENT } from '../../../test-support/commit-clients.ts'
import { openClient, StreamConsumer } from '../../../test-support/stream-clients.ts'

const WARM_UP = 2
const MEASURED = 4
const HOPS_MAX = 40

afterEach(() => vi.restoreAllMocks())

/** A queue is `type node`, with the node that leads it. The workers use node a. */
async function open(source: string | undefined, targets: readonly string[], workerCount: number) {
  const cluster = await BrokerCluster.open(['a', 'b', 'c'])
  for (const name of new Set([source ?? [], targets].flat())) {
    const [type, node] = name.split(' ')
    const declared = { durable: true, arguments: plainToTable({ 'x-queue-type': type }) }
    await (await openClient(cluster, node)).declareQueue(1, name, declared)
  }
  await cluster.pass(1_000)
  const workers = []
  while (workers.length < workerCount) workers.push(await openWorker(cluster, source))
  await cluster.pass(1_000)

  const completions = vi.spyOn(MemoryDisk.prototype, 'complete')
  const commit = (worker, deliveryTag: number): void => {
    if (source !== undefined) worker.send(1, { kind: 'basic.ack', deliveryTag, multiple: false })
    for (const target of targets) worker.publish(1, target, 'result', PERSISTENT)
    worker.send(1, COMMIT)
  }
  const syncCount = () => completions.mock.calls.filter(([, kind]) => kind === 'sync').length
  return { cluster, workers, commit, syncCount, nextHop: deliverInHops(cluster) }
}

async function costOf(source: string | undefined, targets: readonly string[]) {
  const { cluster, workers, commit, syncCount, nextHop } = await open(source, targets, 1)
  const [worker] = workers
  let syncsBefore = 0
  let hops = 0
  for (let deliveryTag = 1; deliveryTag <= WARM_UP + MEASURED; deliveryTag += 1) {
    if (deliveryTag === WARM_UP + 1) syncsBefore = syncCount()
    commit(worker, deliveryTag)
    await cluster.quiet()
    for (hops = 0; worker.received.length === 0 && hops < HOPS_MAX; hops += 1) await nextHop()
    expect(await worker.kinds()).toEqual(['tx.commit-ok'])
  }
  return { syncs: (syncCount() - syncsBefore) / MEASURED, roundTrips: hops / 2 }
}

/** The worker holds the messages of all its commits. A stream is consumed in a group. */
async function openWorker(cluster: BrokerCluster, source: string | undefined) {
  const prefetch = WARM_UP + MEASURED
  const group = source?.startsWith('stream') ? { 'x-stream-group': 'g', 'x-stream-offset': 'first' } : {}
  const consumer = source && (await StreamConsumer.open(cluster, source, group, { prefetch }))
  const client = consumer ? consumer.client : await openClient(cluster)
  for (let count = 0; source !== undefined && count < prefetch; count += 1)
    client.publish(1, source, 'order', PERSISTENT)
  client.send(1, { kind: 'tx.select' })
  await client.all()
  return client
}

/** Stops the lanes. The returned function delivers the batches that are in transit, and lets the nodes handle them. */
function deliverInHops(cluster: BrokerCluster): () => Promise<void> {
  const { network } = cluster
  const inTransit = []
  network.onSend = (end) => inTransit.push(end)
  network.step = () => false
  return () => {
    for (const end of inTransit.splice(0)) end.deliver(network.port(end.peer))
    return cluster.quiet()
  }
}

test.each([
  ['two publishes, quorum queue', undefined, ['quorum a', 'quorum a'], 3, 1],
  ['one acknowledgement, quorum queue', 'quorum a', [], 3, 1],
  ['classic queues on two nodes', 'classic a', ['classic b'], 3, 2],
  ["quorum queues, of which the worker's node leads the source", 'quorum a', ['quorum b'], 9, 5],
  ["quorum queues, of which the worker's node leads the target", 'quorum b', ['quorum a'], 9, 5],
  ['quorum queues that other nodes lead', 'quorum b', ['quorum c'], 9, 6],
  ['consumer group to quorum queue', 'stream a', ['quorum b'], 9, 5],
  ['consumer group to stream', 'stream a', ['stream b'], 18, 5],
])('the cost of a commit: %s', async (_, source, targets, syncs, roundTrips) => {
  expect(await costOf(source, targets)).toEqual({ syncs, roundTrips })
})

test('sixteen workers that commit without a pause need the syncs and round trips of one', async () => {
  const { cluster, workers, commit, syncCount, nextHop } = await open('quorum a', ['quorum b'], 16)
  const { commitGroups: counts } = cluster.node().broker
  const sent = new Map(workers.map((worker) => [worker, 1]))
  for (const worker of workers) commit(worker, 1)
  await cluster.quiet()

  /** Returns the hops until that many groups have started. */
  const runUntil = async (groups: number): Promise<number> => {
    let hops = 0
    for (; counts.commitGroups < groups && hops < HOPS_MAX; hops += 1) {
      await nextHop()
      for (const worker of workers.filter(({ received }) => received.length > 0)) {
        expect(await worker.kinds()).toEqual(['tx.commit-ok'])
        sent.set(worker, sent.get(worker) + 1)
        commit(worker, sent.get(worker))
      }
      await cluster.quiet()
    }
    return hops
  }
  await runUntil(2)
  const [syncsBefore, commitsBefore] = [syncCount(), counts.groupedCommits]
  const hops = await runUntil(3)
  const cost = {
    commits: counts.groupedCommits - commitsBefore,
    syncs: syncCount() - syncsBefore,
    roundTrips: hops / 2,
  }
  expect(cost).toEqual({ commits: 16, syncs: 9, roundTrips: 5 })
})
