/** Each group of causes is accepted in its own situation, and fails the run in the nearest other one. */
import { expect, test } from 'vitest'
import { degrade, pauseDisk } from '../cluster/degraded/degraded-part.ts'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { World } from '../world/world.ts'
import { CauseCheck } from './causes/cause-rules.ts'
import { ProbeVhost } from './probe-vhost.ts'

/** Longer than the time for which a fault, or the start of the cluster, explains a refusal. */
const QUIET_MS = 5_100

async function healthyNode() {
  const world = new World(1)
  const cluster = new SimCluster(world)
  const check = new CauseCheck(world, cluster)
  await cluster.form({ onServing() {} }, 1)
  const vhost = await ProbeVhost.create(world, cluster, 'v')
  await cluster.pass(QUIET_MS)
  const node = vhost.pickNode()
  /** Resolves if the check accepts the refusal. */
  const refuse = async (cause, { queue = 'q', user = 'v' } = {}) => {
    const client = { connection: 'c', protocol: 'amqp', vhost: 'v', user }
    node.application.broker.refusals.record({ cause, outcome: 'nack', queue: { vhost: 'v', name: queue }, client })
    world.throwIfAborted()
  }
  return { world, cluster, vhost, node, check, refuse }
}

test('a length limit explains the drops of its own queue only', async () => {
  const { cluster, vhost, node, check, refuse } = await healthyNode()
  await cluster.commit([vhost.declaration('q', { 'x-max-length': 1 }), vhost.declaration('unlimited')])
  vhost.connect(node, {
    setUp(client) {
      client.publish('q', 'dropped')
      client.publish('q', 'kept')
    },
  })
  await vhost.expect('the queue drops a message', () => check.counts.refusals === 1)
  await expect(refuse('maxLength', { queue: 'unlimited' })).rejects.toThrow('SIM-CAUSE-1')
})

test("a workload's choice holds only in its vhost", async () => {
  const { cluster, refuse } = await healthyNode()
  cluster.choices.choose('v', 'unroutable')
  cluster.choices.choose('other', 'accessRefused')
  await refuse('unroutable')
  await expect(refuse('accessRefused')).rejects.toThrow('SIM-CAUSE-1')
})

test.each([
  [29, 'SIM-CAUSE-1'],
  [30, 'accepted'],
])('the default consumer timeout after %i minutes: %s', async (minutes, verdict) => {
  const { world, refuse } = await healthyNode()
  world.skip(minutes * 60_000)
  expect(await refuse('consumerTimeout').then(() => 'accepted', String)).toContain(verdict)
})

test('a cluster must report every cause', async () => {
  const { refuse } = await healthyNode()
  await expect(refuse('unreported')).rejects.toThrow('SIM-CAUSE-2')
})

test('a crash explains a failure only until the node has recovered', async () => {
  const { cluster, node, refuse } = await healthyNode()
  node.crash()
  node.start()
  await cluster.settle('the node has restarted')
  await refuse('leaderUnreachable')
  await cluster.pass(QUIET_MS)
  await expect(refuse('leaderUnreachable')).rejects.toThrow('SIM-CAUSE-2')
})

test('a disk that hangs for over 10 s explains a failure', async () => {
  const { world, cluster, node, refuse } = await healthyNode()
  degrade(world, cluster.network, node.group, 'hungDisk')
  await cluster.pass(10_500)
  await expect(refuse('diskHung')).resolves.toBeUndefined()
})

test('a shorter pause of a disk explains no failure', async () => {
  const { world, cluster, node, refuse } = await healthyNode()
  pauseDisk(world, node.group, 9_900)
  await cluster.pass(9_800)
  await expect(refuse('diskHung')).rejects.toThrow('SIM-CAUSE-2')
})

test('a node may defend itself only against the abusive client', async () => {
  const { cluster, refuse } = await healthyNode()
  cluster.choices.markAbusive('hoarder')
  await refuse('stalledReader', { user: 'hoarder' })
  await expect(refuse('stalledReader')).rejects.toThrow('SIM-CAUSE-3')
})
