/** Each group of causes is accepted in its own situation, and fails the run in the nearest other one. */
import { expect, test } from 'vitest'
import { degrade, pauseDisk } from '../cluster/degraded/degraded-part.ts'
import { SimCluster } from '../cluster/sim-cluster.ts'
import { World } from '../world/world.ts'
import { CauseCheck } from './causes/cause-rules.ts'
import { CAUSE_TABLE } from './causes/cause-table.ts'
import { ProbeVhost } from './probe-vhost.ts'

/** The cluster has just formed. */
async function healthyNode(size = 1) {
  const world = new World(1)
  const cluster = new SimCluster(world)
  const check = new CauseCheck(world, cluster)
  await cluster.form({ onServing() {} }, size)
  const vhost = await ProbeVhost.create(world, cluster, 'v')
  const node = vhost.pickNode()
  /** Resolves if the check accepts the refusal. */
  const refuse = async (cause, { queue = 'q', user = 'v', outcome = 'nack', detail = undefined } = {}) => {
    const client = { connection: 'c', name: '', protocol: 'amqp', vhost: 'v', user }
    node.application.broker.refusals.record({ cause, outcome, queue: { vhost: 'v', name: queue }, client, detail })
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
  await vhost.expect('the queue drops a message', () => check.report.refusals === 1)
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

/** The client's node is one of three. The queue `q` has no replicas, and is on another one. */
async function remoteQueue() {
  const healthy = await healthyNode(3)
  const { cluster, vhost, node } = healthy
  const [leader, other] = vhost.nodes.filter((each) => each !== node)
  await cluster.commit([{ ...vhost.declaration('q'), leader: leader.id }])
  return { ...healthy, leader, other }
}

test("a policy's min-in-sync explains a nack that names its queue without a uid, as a peer's answer does", async () => {
  const { cluster, vhost, refuse } = await healthyNode()
  const definition = JSON.stringify({ 'ha-mode': 'all', 'min-in-sync': 2 })
  const policy = { vhost: 'v', name: 'p', pattern: '^q$', applyTo: 'queues', priority: 0, definition }
  await cluster.commit([vhost.declaration('q'), vhost.declaration('other'), { kind: 'setPolicy', ...policy }])
  await refuse('tooFewReplicas')
  await expect(refuse('tooFewReplicas', { queue: 'other' })).rejects.toThrow('SIM-CAUSE-2')
})

test('the start of a cluster is no fault', async () => {
  const { check, refuse } = await remoteQueue()
  expect(check.report.excusedPercent).toBe(0)
  await expect(refuse('leaderUnreachable')).rejects.toThrow('SIM-CAUSE-2')
})

test("the crash of a queue's leader explains a nack only until the row's time has passed", async () => {
  const { cluster, check, leader, refuse } = await remoteQueue()
  leader.crash()
  leader.start()
  await cluster.settle('the node has restarted')
  await refuse('leaderUnreachable')
  expect(check.report['row leaderDown']).toBe(1)
  expect(check.report.excusedPercent).toBeGreaterThan(0)

  await cluster.pass(CAUSE_TABLE.leaderDown.afterMs + 100)
  await expect(refuse('leaderUnreachable')).rejects.toThrow('SIM-CAUSE-2')
})

test.each(['leaderUnreachable', 'leaderChanged', 'tooFewReplicas', 'nodeIsolated', 'noMetadataQuorum'])(
  'the crash of a node that is not on the path does not explain %s',
  async (cause) => {
    const { cluster, other, refuse } = await remoteQueue()
    other.crash()
    await cluster.pass(100)
    await expect(refuse(cause, { outcome: 'closeChannel' })).rejects.toThrow('SIM-CAUSE-2')
  },
)

test("a broken lane explains a nack only if it leads to the queue's leader", async () => {
  const near = await remoteQueue()
  near.cluster.fabric.break(near.node.id, near.leader.id)
  await near.refuse('leaderUnreachable')

  const far = await remoteQueue()
  far.cluster.fabric.break(far.node.id, far.other.id)
  await expect(far.refuse('leaderUnreachable')).rejects.toThrow('SIM-CAUSE-2')
})

test.each(['leaderUnreachable', 'leaderChanged'])(
  'not even the crash of its leader explains a drop for %s',
  async (cause) => {
    const { leader, refuse } = await remoteQueue()
    leader.crash()
    await expect(refuse(cause, { outcome: 'drop' })).rejects.toThrow('SIM-CAUSE-2')
  },
)

test('a planned move explains the rollback of a commit, but no nack', async () => {
  const { cluster, vhost, other, refuse } = await remoteQueue()
  await cluster.commit([{ kind: 'moveQueue', uid: vhost.queue('q').uid, node: other.id }])
  await vhost.expect('the queue has moved', () => vhost.queue('q').leader === other.id)
  await refuse('leaderChanged', { outcome: 'closeChannel', detail: 'PRECONDITION_FAILED - partial tx completion' })
  await expect(refuse('leaderChanged')).rejects.toThrow('SIM-CAUSE-2')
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
