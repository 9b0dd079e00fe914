import { FEATURE_FLAG_NAMES, REQUIRED_FLAG_NAMES } from '@warren/model'
import { expect, test } from 'vitest'
import { TestCluster } from '../../test-support/test-cluster.ts'

const OLD_FLAGS = REQUIRED_FLAG_NAMES.slice(0, -1)

/** Three nodes of an old release have lost power, and this release is installed. */
function stoppedCluster() {
  const cluster = new TestCluster({ featureFlags: OLD_FLAGS })
  const nodes = cluster.running('a', 'b', 'c')
  for (const node of nodes) node.crash()
  cluster.featureFlags = FEATURE_FLAG_NAMES
  return { cluster, nodes }
}

const flagsOf = (node) => [...node.service.current.featureFlags]

test('REQUIRED-1, REQUIRED-2: a majority waits for the last member, beyond the timeout of its start', () => {
  const { cluster, nodes } = stoppedCluster()
  const starts = nodes.slice(0, 2).map((node) => node.boot(20_000))
  cluster.run(60_000)
  expect(starts.map((started) => started())).toEqual([undefined, undefined])
  expect(flagsOf(nodes[0])).toEqual(OLD_FLAGS)
  expect(nodes[0].service.requiredFlags.awaited).toContain('Start rabbit@c with this release')

  starts.push(nodes[2].boot())
  cluster.until(() => starts.every((started) => started()?.ok), 'all nodes start')
  for (const node of nodes) expect(flagsOf(node)).toEqual(FEATURE_FLAG_NAMES)
  expect(nodes[0].service.requiredFlags.awaited).toBeUndefined()
})

test('REQUIRED-2: a running member of the previous release keeps the flags disabled', () => {
  const { cluster, nodes } = stoppedCluster()
  const starts = nodes.slice(0, 2).map((node) => node.boot())
  cluster.featureFlags = REQUIRED_FLAG_NAMES
  nodes[2].boot()
  // The real release does not wait, and would not ask the others.
  nodes[2].service.requiredFlags.ensureEnabled = () => true
  cluster.run(20_000)

  expect(starts.map((started) => started())).toEqual([undefined, undefined])
  expect(flagsOf(nodes[0])).toEqual(OLD_FLAGS)
})

test('the waiting nodes can forget a lost member, although none of them counts as running', () => {
  const { cluster, nodes } = stoppedCluster()
  const starts = nodes.slice(0, 2).map((node) => node.boot())
  cluster.run(20_000)

  const outcomes = []
  nodes[1].service.forget(nodes[2].id, (outcome) => outcomes.push(outcome))
  cluster.until(() => starts.every((started) => started()?.ok), 'the remaining nodes start')
  expect(outcomes).toMatchObject([{ ok: true }])
})
