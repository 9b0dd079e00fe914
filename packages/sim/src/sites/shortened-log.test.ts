/** Whole nodes that start with less data than they had synced, while other replicas have the rest. */
import { DiskFullError } from '@warren/kernel'
import { StreamStore } from '@warren/storage'
import { expect, onTestFinished, test, vi } from 'vitest'
import { bodies, QUEUES, Scenario, TYPES, WAIT_MS } from '../../test-support/site-scenario.ts'
import { DEFAULT_SETTINGS } from '../cluster/sim-cluster.ts'

const SHARED = bodies('shared', 20)
const NEWER = bodies('newer', 5)

async function start({ cluster }, nodes) {
  for (const node of nodes) node.start()
  await cluster.poll('the nodes run', WAIT_MS, () => nodes.every(({ isRunning }) => isRunning))
  await cluster.pass(5_000)
}

async function stop(scenario, node) {
  await scenario.await(new Promise((resolve) => node.stopApp(async () => resolve())))
  node.crash()
}

function mirrorClassic(scenario, node, more = {}) {
  const policy = { vhost: '/', name: 'ha', pattern: '^classic$', applyTo: 'queues', priority: 0 }
  const definition = JSON.stringify({ 'ha-mode': 'all', ...more })
  return scenario.propose(node, { kind: 'setPolicy', ...policy, definition })
}

/** The first of three nodes leads all queues, and each has three replicas. */
async function withoutStandby() {
  const scenario = new Scenario({ ...DEFAULT_SETTINGS, hasOneHistory: false })
  const { cluster } = scenario
  await cluster.form(scenario.mqtt.hooks, 3)
  const nodes = [...cluster.nodes.values()]
  await mirrorClassic(scenario, nodes[0])
  for (const queue of QUEUES) await scenario.declare(nodes[0], queue, TYPES[queue])
  await cluster.settle('the queues run')
  await scenario.publishToAll(nodes[0], SHARED)
  await cluster.pass(2_000)
  cluster.streams.damaged.add(nodes[0].id)
  return { scenario, nodes }
}

async function expectAll(scenario, node) {
  for (const queue of QUEUES) expect(await scenario.consume(node, queue), queue).toEqual([...SHARED, ...NEWER])
}

test('a node that is restored from a snapshot gets the later messages from the standby site (PEERLOG-1)', async () => {
  const scenario = await Scenario.withSites()
  const { cluster, east } = scenario
  cluster.streams.damaged.add(east[0].id)
  const restore = east[0].snapshotDisk()
  await scenario.publishToAll(east[0], NEWER)
  await cluster.pass(1_000)

  restore()
  await start(scenario, [east[0]])

  await expectAll(scenario, east[0])
})

test.each(['lost its log', 'is restored from a snapshot'])(
  'mirrors keep their messages after a power loss, if their leader %s (RESORT-9)',
  async (loss) => {
    const { scenario, nodes } = await withoutStandby()
    const restore = nodes[0].snapshotDisk()
    await scenario.publishToAll(nodes[0], NEWER)
    if (loss !== 'lost its log') await scenario.cluster.pass(61_000)
    for (const node of nodes) node.crash()

    if (loss === 'lost its log') nodes[0].disk.lose('messages')
    else restore()
    await start(scenario, nodes)

    await expectAll(scenario, nodes[0])
  },
)

/** Corrupts one byte, at `field` of the entry, of each message with this body. Each has one target. */
function corruptEntries({ messageDisk: disk }, body, field) {
  let count = 0
  for (const [name, size] of disk.fileSizes()) {
    const bytes = disk.peek(name, 0, size)
    for (let at = bytes.indexOf(body); at >= 0; at = bytes.indexOf(body, at + 1)) {
      const end = at + body.length + 1 // The end of the body frame.
      let start = at
      while (bytes.readUInt32BE(start) !== end - start || bytes[start + 8] !== 1) start -= 1
      disk.rot(name, start + field)
      count += 1
    }
  }
  expect(count).toBeGreaterThan(0)
}

test.each([
  ['kind', 8],
  ['queue', 17],
  ['index', 31],
])('mirrors repair a message whose %s is damaged in the log of their leader (RESORT-9)', async (_, field) => {
  const { scenario, nodes } = await withoutStandby()
  await scenario.publishToAll(nodes[0], NEWER)
  for (const node of nodes) node.crash()

  corruptEntries(nodes[0], 'shared7', field)
  await start(scenario, nodes)

  await expectAll(scenario, nodes[0])
})

test('the node that has stopped last gets its lost messages from its former mirrors (RESORT-9)', async () => {
  const { scenario, nodes } = await withoutStandby()
  await scenario.publishToAll(nodes[0], NEWER)
  await scenario.cluster.pass(1_000)
  await stop(scenario, nodes[2])
  const { uid, epoch } = nodes[0].metadata.queue('/', 'classic')
  await stop(scenario, nodes[1])
  expect(nodes[0].metadata.queueByUid(uid)).toMatchObject({ epoch, syncSet: [nodes[0].id] })
  nodes[0].crash()

  nodes[0].disk.lose('messages')
  await start(scenario, nodes)

  await expectAll(scenario, nodes[0])
})

test('a node that has lost its log does not succeed a removed leader (RESORT-9)', async () => {
  const { scenario, nodes } = await withoutStandby()
  const [emptied, removed, parted] = nodes
  await stop(scenario, parted)
  for (const node of nodes) node.crash()
  emptied.disk.lose('messages')
  await start(scenario, [emptied, parted])

  await scenario.await(new Promise((resolve) => parted.service.forget(removed.id, resolve)))
  await scenario.cluster.pass(3_000)

  for (const queue of QUEUES) expect(await scenario.consume(parted, queue), queue).toEqual(SHARED)
})

test('a restore waits for a stopped former mirror that is ahead of the standby site (RESORT-6)', async () => {
  const scenario = await Scenario.withSites()
  const { cluster, east, west } = scenario
  await mirrorClassic(scenario, east[0], { 'ha-mode': 'exactly', 'ha-params': 2, 'ha-sync-mode': 'automatic' })
  await cluster.pass(2_000)
  const mirror = cluster.nodes.get(east[0].metadata.queue('/', 'classic').mirrors[0])
  await mirrorClassic(scenario, east[0], { 'ha-mode': 'nodes', 'ha-params': [east[0].peer.name, mirror.peer.name] })
  west[0].crash()
  await scenario.publish(east[0], 'classic', NEWER)
  await stop(scenario, mirror)
  east[0].crash()

  east[0].disk.lose('messages')
  await start(scenario, [east[0], west[0]])
  expect(east[0].metadata.queue('/', 'classic').state).toBe('down')

  await start(scenario, [mirror])
  expect(await scenario.consume(east[0], 'classic')).toEqual([...SHARED, ...NEWER])
})

test('a lost stream uses no offset again if its standby node is removed during the restore (RESORT-11)', async () => {
  const scenario = await Scenario.withSites(1)
  const { cluster, east, west } = scenario
  cluster.streams.damaged.add(east[0].id)
  for (const node of [...east, ...west]) node.crash()
  east[0].disk.lose('streams')
  await start(scenario, east)

  await scenario.propose(east[0], { kind: 'removeMember', id: west[0].id })
  await cluster.pass(5_000)
  await scenario.publish(east[0], 'stream', ['new'])

  const stream = east[0].application.directory.get(east[0].metadata.queue('/', 'stream'))
  const end = await scenario.await(new Promise((resolve) => stream.resolve({ kind: 'next' }, resolve)))
  expect(end.value).toBeGreaterThan(SHARED.length + 1)
})

test('a snapshot on a full disk is detected again at the next start (PEERLOG-1)', async () => {
  const scenario = await Scenario.withSites()
  const { cluster, east } = scenario
  cluster.streams.damaged.add(east[0].id)
  for (const { id } of east.slice(1)) {
    const { uid } = east[0].metadata.queue('/', 'stream')
    await scenario.propose(east[0], { kind: 'removeReplica', uid, node: id })
  }
  await cluster.pass(1_000)
  const restore = east[0].snapshotDisk()
  await scenario.publishToAll(east[0], NEWER)
  await cluster.pass(1_000)
  restore()
  const mark = vi.spyOn(StreamStore.prototype, 'markUnverified').mockRejectedValueOnce(new DiskFullError('full'))
  onTestFinished(() => mark.mockRestore())

  await start(scenario, [east[0]])

  expect(mark).toHaveBeenCalledTimes(2)
  await expectAll(scenario, east[0])
})

test('a policy that promotes an unsynchronised mirror announces the loss', async () => {
  const scenario = await Scenario.withSites()
  const { cluster, east, world } = scenario
  await mirrorClassic(scenario, east[0], { 'ha-promote-on-failure': 'always', 'ha-sync-mode': 'manual' })
  const note = vi.spyOn(world, 'note')

  east[0].crash()
  await cluster.pass(8_000)

  const warnings = note.mock.calls.filter((parts) => parts.join().includes('unsynchronised mirror promoted'))
  expect(warnings.map((parts) => parts.at(-1))).toEqual([{ vhost: '/', queue: 'classic' }])
})
