// What one node has answered holds at once on every other; `npm run soak -- seen` is the long form.

import { type ProcessCluster, startCluster } from '@warren/testkit/nodes'
import { CHANGES, roundsMissed, waysBetween } from '@warren/testkit/workloads'
import { afterAll, beforeAll, expect, test } from 'vitest'

const ROUNDS = 10
let cluster: ProcessCluster

beforeAll(async () => {
  cluster = await startCluster(3, { joined: true })
})
afterAll(() => cluster?.close())

test.each(CHANGES)('a change through one node (%s) is seen by whoever uses it through another', async (change) => {
  for (const way of waysBetween(cluster.nodes)) expect(await roundsMissed(way, change, ROUNDS)).toBe(0)
})
