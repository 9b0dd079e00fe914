import { expect, test } from 'vitest'
import { TestCluster, type TestNode } from '../../test-support/test-cluster.ts'

test.each(['stop', 'crash'] as const)('a member comes back at another port after a %s', (how) => {
  const cluster = new TestCluster()
  const [a, , c] = cluster.running('a', 'b', 'c') as [TestNode, TestNode, TestNode]
  c[how]()
  Object.assign(c, { port: 30_000 })
  const started = c.boot()
  cluster.until(() => started() !== undefined, 'it starts')
  expect(started()).toEqual({ ok: true, value: undefined })
  let isUp = false
  c.service.announce(({ ok }) => {
    isUp = ok
  })
  cluster.until(() => isUp, 'it is up')
  cluster.until(() => a.service.current.member(c.id)?.clusterPort === 30_000, 'the others know')
})
