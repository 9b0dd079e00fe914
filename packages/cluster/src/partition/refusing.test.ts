import { expect, test } from 'vitest'
import { TestCluster, type TestNode } from '../../test-support/test-cluster.ts'

test('a ram node is told again when the last disc node that it heard goes as well', () => {
  const cluster = new TestCluster({ handling: { kind: 'ignore' } })
  const [a, b] = cluster.running('a', 'b') as [TestNode, TestNode]
  const r = cluster.add('r')
  expect(r.join(a, 'ram').ok).toBe(true)
  r.start()
  cluster.run(2000)
  const told: string[] = []
  // As PartitionHandler has it: what it decides by `reachesDisc` it decides when it is told.
  r.service.onPartition((event) => {
    if (event.kind === 'refusing') told.push(`${event.isRefusing}, ${r.service.reachesDisc ? 'a' : 'no'} disc node`)
  })
  a.crash()
  cluster.run(10_000)
  expect(told).toEqual(['true, a disc node'])
  b.crash()
  cluster.run(10_000)
  expect(r.service.reachesDisc).toBe(false)
  expect(told).toEqual(['true, a disc node', 'true, no disc node'])
})
