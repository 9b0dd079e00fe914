import { type Command, encodeProposal } from '@warren/model'
import { expect, test } from 'vitest'
import { addVhost, TestCluster, type TestNode } from '../../test-support/test-cluster.ts'

const UNDECODABLE = addVhost('half an emoji \ud83d')

/** Stops all nodes and appends the entry to each log, as a release without validation did. */
function plant(nodes: readonly TestNode[], cluster: TestCluster, data: Uint8Array): void {
  for (const node of nodes) node.crash()
  for (const { disk } of nodes) {
    const last = disk.recover().entries.at(-1)
    if (last === undefined) throw new Error('the log is empty')
    disk.persist({ entries: [{ ...last, kind: 'command', index: last.index + 1, data }] }, () => undefined)
  }
  cluster.run(10)
}

function encoded(command: Command): Uint8Array {
  return encodeProposal({ proposer: 'old', sequence: 1, floor: 0, command })
}

test('a command that could not be decoded is refused by leader and follower, and never reaches the log', () => {
  const cluster = new TestCluster()
  for (const node of cluster.running('a', 'b', 'c')) {
    const { lastIndex } = node.service.status()
    expect(node.commit(UNDECODABLE)).toMatchObject({ ok: false, error: { kind: 'invalidCommand', field: 'name' } })
    expect(node.service.status().lastIndex).toBe(lastIndex)
  }
})

test.each([
  ['invalid text', encoded(UNDECODABLE)],
  ['truncated bytes', encoded(addVhost('cut')).subarray(0, 12)],
])('every node skips a committed entry with %s and keeps the same state', (_, data) => {
  const cluster = new TestCluster()
  const nodes = cluster.running('a', 'b', 'c')
  nodes[0]?.commit(addVhost('before'))
  cluster.run(1000)
  plant(nodes, cluster, data)
  for (const node of nodes) node.startOver()
  cluster.run(20_000)
  expect(nodes[1]?.commit(addVhost('after')).ok).toBe(true)
  cluster.run(1000)
  for (const { service, failures, disk } of nodes) {
    expect(failures).toEqual([])
    expect([...service.current.vhosts()].map(({ name }) => name)).toEqual(['/', 'before', 'after'])
    expect(service.current.hash()).toBe(nodes[0]?.service.current.hash())
    expect(disk.recover().entries.map((entry) => entry.data)).toContainEqual(data)
  }
})
