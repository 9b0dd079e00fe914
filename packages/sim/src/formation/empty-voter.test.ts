/** Three nodes with peer discovery stop in turn. The last one, then the only voter, does not return with its data. */
import { expect, test } from 'vitest'
import { bodies, Scenario, TYPES } from '../../test-support/site-scenario.ts'
import { Deployment, FIRST_HOSTS } from './deployment.ts'

/** Many times the interval at which a waiting node probes the absent voter. */
const PATIENCE_MS = 30_000
const MESSAGES = bodies('m', 3)

async function threeNodes() {
  const scenario = new Scenario()
  const deployment = new Deployment(scenario.world, scenario.cluster, 'full-list')
  const nodes = FIRST_HOSTS.map((host) => deployment.add(host, () => {}))
  await scenario.start(nodes)
  await scenario.declare(nodes[0], 'quorum', TYPES.quorum)
  await scenario.publish(nodes[0], 'quorum', MESSAGES)
  return { scenario, nodes }
}

async function stop(scenario, node) {
  node.stopApp(async () => {})
  await scenario.until('the node has stopped', () => node.service === undefined)
  node.crash()
}

test('the others wait for a sole voter that is only down (MAJORITY-5)', async () => {
  const { scenario, nodes } = await threeNodes()
  const [first, second, last] = nodes
  await stop(scenario, first)
  await stop(scenario, second)
  await scenario.declare(last, 'latest')
  await stop(scenario, last)

  for (const node of [first, second]) node.start()
  await scenario.cluster.pass(PATIENCE_MS)
  expect(first.isRunning).toBe(false)
  expect(second.isRunning).toBe(false)

  await scenario.start(nodes)
  expect(scenario.queue('latest')).toBeDefined()
})

test('only the longest log continues without a sole voter whose disk is empty (MAJORITY-5)', async () => {
  const { scenario, nodes } = await threeNodes()
  const [shorter, longer, last] = nodes

  // Only the second of three nodes to stop learns that the last one is the sole voter, so each takes that place once.
  await stop(scenario, longer)
  await stop(scenario, shorter)
  await scenario.start([longer])
  await scenario.declare(longer, 'latest')
  await stop(scenario, longer)
  await stop(scenario, last)
  last.mount()

  // The node with the shorter log starts earlier, so it is the first to probe the empty node.
  for (const node of [last, shorter]) node.start()
  await scenario.cluster.pass(1_500)
  longer.start()
  await scenario.cluster.pass(1_000)
  expect(shorter.service.status().voters, 'the shorter log also needs the empty voter').toEqual([last.process.name])
  await scenario.start(nodes)

  expect(shorter.metadata.queue('/', 'latest')).toBeDefined()
  expect(await scenario.consume(shorter, 'quorum')).toEqual(MESSAGES)
})
