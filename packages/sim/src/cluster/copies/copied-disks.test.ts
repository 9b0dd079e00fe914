// Machines from one image, and the copy of a whole cluster.
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { readAnyIdentity, writeIdentity } from '@warren/server/lifecycle'
import { expect, test } from 'vitest'
import { detachData } from '../../../../server/src/lifecycle/detach/detached-copy.ts'
import { bodies, QUEUES, Scenario, TYPES, WAIT_MS } from '../../../test-support/site-scenario.ts'
import { Deployment, FIRST_HOSTS } from '../../formation/deployment.ts'
import { checksum } from '../checksum.ts'
import { DEFAULT_SETTINGS } from '../sim-cluster.ts'

const SETTINGS = { ...DEFAULT_SETTINGS, hasOneHistory: false }
const hooks = { featureFlags: FEATURE_FLAG_NAMES, onServing() {} }

async function startNode({ cluster }, host, seed) {
  const node = cluster.add(host, { hooks, role: 'disc', seed: seed && (() => seed.peer) })
  node.mount() // Its id becomes `${host}-2`.
  node.start()
  await cluster.poll('the node serves', WAIT_MS, () => node.isRunning)
  return node
}

/** Three machines with peer discovery. `change` may use the template before each of them is made from it. */
async function fromImage(change) {
  const scenario = new Scenario(SETTINGS)
  const template = await startNode(scenario, 'template')
  const deployment = new Deployment(scenario.world, scenario.cluster, 'full-list')
  for (const host of FIRST_HOSTS) {
    await change(scenario, template, host)
    const disk = template.disk.copy(template.process)
    const identity = await scenario.await(readAnyIdentity(disk))
    await scenario.await(writeIdentity(disk, { ...identity, name: `rabbit@${host}`, renamedFrom: identity.name }))
    const node = deployment.add(host, () => {})
    node.mount(disk.copy(node.process))
    node.process.synchroniseClock()
  }
  template.break()
  for (const node of deployment.nodes) {
    node.start()
    await scenario.cluster.pass(5)
  }
  await scenario.cluster.pass(20_000)
  const sizes = deployment.nodes.map((node) => (node.isServing ? node.identity.contacts.length + 1 : 0))
  return { scenario, template, nodes: deployment.nodes, sizes }
}

test('IMAGE-2: machines from an empty image form a cluster with new ids', async () => {
  const { sizes, nodes, template } = await fromImage(() => {})
  expect(sizes).toEqual([3, 3, 3])
  expect(nodes.map(({ id }) => id)).not.toContain(template.id)
})

test('IMAGE-3: machines from an image with definitions form a cluster that has them', async () => {
  const { sizes, nodes } = await fromImage((scenario, template) => scenario.declare(template, 'orders'))
  expect(sizes).toEqual([3, 3, 3])
  expect(nodes[2].metadata.queue('/', 'orders')).toBeDefined()
})

test.each([
  ['other definitions', (scenario, template, host) => scenario.declare(template, host)],
  [
    'messages',
    (scenario, template) => scenario.declare(template, 'q').then(() => scenario.publish(template, 'q', ['m'])),
  ],
])('IMAGE-3: a renamed node with %s keeps its data, and only one such node serves', async (_, change) => {
  const { sizes, nodes, template } = await fromImage(change)
  expect(sizes.toSorted()).toEqual([0, 0, 1])
  for (const { id } of nodes) expect(id).toBe(template.id)
})

/** Starts a standalone node under a new name, with peer discovery and with further fields in its identity. */
async function startRenamed(fields, queues) {
  const scenario = new Scenario(SETTINGS)
  const original = await startNode(scenario, 'original')
  for (const queue of queues) await scenario.declare(original, queue)
  const [host] = FIRST_HOSTS
  const disk = original.disk.copy(original.process)
  const renamed = { name: `rabbit@${host}`, renamedFrom: original.identity.name }
  await scenario.await(writeIdentity(disk, { ...original.identity, ...renamed, ...fields }))
  const node = new Deployment(scenario.world, scenario.cluster, 'full-list').add(host, () => {})
  node.mount(disk.copy(node.process))
  original.break()
  node.start()
  await scenario.cluster.pass(20_000)
  return node
}

test('DETACH-3: a renamed copy without data of its own stays detached', async () => {
  const detached = { copyId: '9', names: [] }
  const node = await startRenamed({ detached }, [])
  expect(node.identity.detached).toEqual(detached)
})

test('IMAGE-2: a founder whose peers have joined and left does not wait for them after a rename', async () => {
  const node = await startRenamed({ awaitsPeer: true }, ['orders'])
  expect(node.application.broker.connectionRefusal).toBeUndefined()
})

test('DETACH-1, DETACH-2: a cluster keeps its messages, however often the change of ids is interrupted', async () => {
  const scenario = new Scenario(SETTINGS)
  const { cluster } = scenario
  const first = await startNode(scenario, 'alpha')
  const nodes = [first, await startNode(scenario, 'beta', first), await startNode(scenario, 'gamma', first)]
  for (const [at, queue] of QUEUES.entries()) await scenario.declare(nodes[at], queue, TYPES[queue])
  await cluster.pass(1_000)
  await scenario.publishToAll(first, bodies('m', 5))
  for (const node of nodes) node.crash()

  for (const node of nodes) {
    for (let ms = 1, completions = 0; completions < 2; ms += 1) {
      node.startForCommand(async () => {
        await detachData(node.disk, { copyId: '9', names: [] }, checksum)
        completions += 1
      })
      await cluster.pass(ms)
      node.crash()
    }
  }

  const staging = new Scenario(SETTINGS)
  const copies = nodes.map(({ process, disk }) => {
    const copy = staging.cluster.add(process.name, { hooks, role: 'disc' })
    copy.mount(disk.copy(copy.process))
    copy.start()
    return copy
  })
  await staging.cluster.poll('the copies serve', WAIT_MS, () => copies.every(({ isRunning }) => isRunning))
  await staging.cluster.pass(2_000)
  expect([...copies[0].metadata.members()].map(({ id }) => id)).toEqual(['alpha-9', 'beta-9', 'gamma-9'])
  for (const queue of QUEUES) expect(await staging.consume(copies[0], queue), queue).toEqual(bodies('m', 5))
})
