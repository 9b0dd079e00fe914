/** A mirror that takes less than publishers give: they wait for it, whatever else the log syncs meanwhile, as long as it is in sync. */
import type { NodeId, PolicyName, QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { QueueCluster, VHOST } from '../../../test-support/queue-cluster.ts'

const [a, b, c] = ['a' as NodeId, 'b' as NodeId, 'c' as NodeId]
const COUNT = 1_000

/** `q` on `a`, mirrored by all others. */
async function open(nodes: readonly NodeId[]): Promise<{ cluster: QueueCluster; uid: QueueUid }> {
  const cluster = await QueueCluster.open(...nodes)
  mirrorAll(cluster)
  const uid = await cluster.declare('q', a)
  cluster.time.advance(1_000)
  await cluster.quiet()
  expect(cluster.record(a, uid).syncSet).toEqual(nodes)
  return { cluster, uid }
}

function mirrorAll(cluster: QueueCluster): void {
  const policy = { vhost: VHOST, name: 'ha' as PolicyName, pattern: '', applyTo: 'queues', priority: 0 } as const
  cluster.shared.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all","ha-sync-mode":"manual"}' })
}

/** `b` hears nothing, and `clients` publish as much as they may. */
async function publish(
  cluster: QueueCluster,
  uid: QueueUid,
  { persistent = true, clients = 1 },
): Promise<() => number> {
  cluster.network.windowBytes = 100_000
  cluster.network.port(a).hold(b)
  const queue = cluster.handle(a, uid)
  let published = 0
  // As a connection does: reads on until it is told to wait, then when the gate opens.
  const read = (): void => {
    while (published < COUNT) {
      const gate = cluster.publish(a, [queue], 'm', { bytes: 10_000, persistent })
      published += 1
      if (gate === undefined) continue
      gate.wait({ gateOpened: () => cluster.time.soon(read) })
      return
    }
  }
  for (let client = 0; client < clients; client += 1) read()
  for (let turn = 0; turn < 20; turn += 1) await cluster.quiet()
  return () => published
}

test.each([true, false])(
  'a publisher waits as long as the lane to a mirror is full; persistent: %s',
  async (persistent) => {
    const { cluster, uid } = await open([a, b])
    const published = await publish(cluster, uid, { persistent })
    expect(published(), 'one batch of 256 KiB fills the lane').toBeLessThanOrEqual(27)
    cluster.network.port(a).release(b)
    await cluster.quiet()
    expect(published()).toBe(COUNT)
  },
)

test.each([true, false])('it waits no more once the mirror has been left out; persistent: %s', async (persistent) => {
  const { cluster, uid } = await open([a, b])
  const published = await publish(cluster, uid, { persistent })
  for (let second = 0; second < 10; second += 1) {
    cluster.time.advance(1_000)
    await cluster.quiet()
  }
  expect(cluster.record(a, uid).syncSet).toEqual([a])
  expect(published()).toBe(COUNT)
})

test('many publishers wait for the slower one of two mirrors', async () => {
  const { cluster, uid } = await open([a, b, c])
  const published = await publish(cluster, uid, { clients: 20 })
  expect(published()).toBeLessThan(100)
  cluster.network.port(a).release(b)
  await cluster.quiet()
  expect(published()).toBe(COUNT)
})

test('nobody waits for a mirror that is not in sync', async () => {
  const cluster = await QueueCluster.open(a, b)
  const uid = await cluster.declare('q', a)
  cluster.publish(a, [cluster.handle(a, uid)], 'before')
  mirrorAll(cluster)
  await cluster.quiet()
  expect(cluster.record(a, uid)).toMatchObject({ mirrors: [b], syncSet: [a] })
  const published = await publish(cluster, uid, {})
  expect(published()).toBe(COUNT)
})
