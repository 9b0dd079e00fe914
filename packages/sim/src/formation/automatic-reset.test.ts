/** A first node that has lost its disk, has served alone with imported queues, and then finds its cluster (SEPARATE-4). */
import { GROUP_FOLDER, SILENT_LOG, UnreadableError } from '@warren/kernel'
import { expect, test } from 'vitest'
import { QUEUES, Scenario, TYPES } from '../../test-support/site-scenario.ts'
import { openOwnData } from '../cluster/node-installation.ts'
import { Deployment, FIRST_HOSTS } from './deployment.ts'

async function servingAlone() {
  const scenario = new Scenario()
  const deployment = new Deployment(scenario.world, scenario.cluster, 'seed-only')
  const identities = new Map()
  const nodes = FIRST_HOSTS.map((host) =>
    deployment.add(host, () => {}, { prepare: async (identity) => void identities.set(host, identity) }),
  )
  const [first, ...others] = nodes
  for (const node of nodes) node.start()
  await scenario.cluster.settle('all nodes vote', () => first.service.status().voters.length === nodes.length)
  await scenario.addQueue(others[0], 'former')
  for (const node of nodes) node.crash()
  first.mount()
  first.start()
  await scenario.serving([first])

  const ownData = openOwnData(first.disk, first.process, identities.get('a'), SILENT_LOG)
  await scenario.await(ownData.beginImport(first.metadata))
  for (const queue of QUEUES) await scenario.addQueue(first, queue, TYPES[queue])
  await scenario.await(ownData.endImport(first.metadata))
  return { scenario, first, others, ownData }
}

test('SEPARATE-4: a node without data rejoins, after a power cut at any step of its reset', { timeout: 120_000 }, () =>
  Scenario.afterEachStep(async (cutPower) => {
    const { scenario, first, others } = await servingAlone()
    const { id } = first
    for (const node of others) node.start()
    await scenario.until('the reset has begun', () => first.id !== id)

    await cutPower(scenario, [first], () => first.disk.find('streams') === undefined)
    first.start()
    await scenario.until('the node has rejoined', () => first.isServing && first.identity.contacts.length > 0)

    expect(Array.from(first.metadata.queues(), ({ name }) => name)).toEqual(['former'])
    expect(first.application.streams.store.names).toEqual([])
  }),
)

test.each([
  ['a message in a queue', (scenario, node) => scenario.publish(node, 'classic', ['own'])],
  ['a message in a stream', (scenario, node) => scenario.publish(node, 'stream', ['own'])],
  ['a queue that a client has declared', (scenario, node) => scenario.declare(node, 'own')],
  [
    'a message log that it cannot read',
    (_, { disk }) => {
      disk.find('messages').list = () => Promise.reject(new UnreadableError('messages'))
    },
  ],
])('SEPARATE-4: a node with %s stops serving, and is not reset', async (_, addData) => {
  const { scenario, first, others } = await servingAlone()
  const { id } = first
  await addData(scenario, first)

  await scenario.start(others)
  await scenario.until('the node has given way', () => !first.isServing || first.id !== id)
  await scenario.cluster.pass(5_000)

  expect(first.id).toBe(id)
  expect(first.isServing).toBe(false)
})

test("SEPARATE-4: a message in an additional node's folder is data of the first node", async () => {
  const { scenario, first, ownData } = await servingAlone()
  await scenario.await(new Promise((resolve) => first.stopApp(async () => resolve())))
  expect(await scenario.await(ownData.isEmpty())).toBe(true)

  const other = new Deployment(scenario.world, scenario.cluster, 'join-script').add('x', () => {})
  other.mount(await (await first.disk.subdirectory(GROUP_FOLDER)).subdirectory('2'))
  await scenario.start([other])
  await scenario.addQueue(other, 'classic')
  await scenario.publish(other, 'classic', ['own'])
  await scenario.await(new Promise((resolve) => other.stopApp(async () => resolve())))

  expect(await scenario.await(ownData.isEmpty())).toBe(false)
})
