// A member was reset by force and runs on its own, at the address where the others know it.

import { clusterStatus, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

const [ONE, TWO, THREE] = ['rabbit1@localhost', 'rabbit2@localhost', 'rabbit3@localhost']
let cluster: ProcessCluster

beforeAll(async () => {
  cluster = await startCluster(3, { joined: true })
  const first = cluster.node(1)
  await first.mustCtl('stop_app')
  await first.mustCtl('force_reset')
  await first.mustCtl('start_app')
  expect(await clusterStatus(first)).toEqual({ disc: [ONE], ram: [], running: [ONE] })
})
afterAll(() => cluster?.close())

test('a member that restarts is not refused on its word', async () => {
  const third = cluster.node(3)
  await third.stop()
  third.start()
  await third.ready()
  expect((await clusterStatus(third)).running).toEqual([TWO, THREE])
})

test('a member that changes its type leaves and joins its own cluster', async () => {
  const [first, second, third] = [cluster.node(1), cluster.node(2), cluster.node(3)]
  await third.mustCtl('stop_app')
  await third.mustCtl('change_cluster_node_type', 'ram')
  await third.mustCtl('start_app')
  expect(await clusterStatus(first)).toEqual({ disc: [ONE], ram: [], running: [ONE] })
  await until('it is back', async () => (await clusterStatus(second)).ram.includes(THREE))
})
