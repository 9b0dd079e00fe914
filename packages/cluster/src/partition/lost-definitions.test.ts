import { type NodeId, SILENT_LOG, type VhostName } from '@warren/kernel'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { addVhost, TestCluster, type TestNode } from '../../test-support/test-cluster.ts'
import { encodeLostDefinitions, mergeLostDefinitions } from './lost-definitions.ts'

type Pair = readonly [TestNode, TestNode]

/** Both go on alone; b has clients, so that it wins. */
function parted(featureFlags = FEATURE_FLAG_NAMES): { readonly cluster: TestCluster; readonly nodes: Pair } {
  const cluster = new TestCluster({ handling: { kind: 'autoheal' }, featureFlags })
  const nodes = cluster.running('a', 'b') as Pair
  cluster.restarts = true
  const [a, b] = nodes
  expect(a.commit(addVhost('shared')).ok).toBe(true)
  b.connections = 3
  for (const [one, other] of [nodes, [b, a]] as const) cluster.network.cut(one.id, other.id)
  cluster.until(() => a.service.isLeader && b.service.isLeader, 'both lead')
  return { cluster, nodes }
}

/** Merges the first node's definitions on the second, and returns the kinds of the proposed commands in order. */
function mergedKinds(cluster: TestCluster, [a, b]: Pair): readonly string[] {
  const propose = vi.spyOn(b.service, 'propose')
  const bytes = encodeLostDefinitions(a.service.current)
  mergeLostDefinitions(
    { access: b.service, bytes, timers: cluster.time, log: SILENT_LOG, isOver: () => false },
    () => {},
  )
  cluster.run(1000)
  return propose.mock.calls.flatMap(([{ command }]) => command?.kind ?? [])
}

function vhosts({ service }: TestNode): readonly string[] {
  return Array.from(service.current.vhosts(), ({ name }) => name as string).sort()
}

function isWhole(nodes: readonly TestNode[]): boolean {
  const running = nodes.every(({ service, id }) => service.current.member(id)?.running === true)
  const lineages = new Set(nodes.map(({ service }) => service.status().lineage))
  return running && lineages.size === 1 && nodes.every(({ service }) => service.status().partitioned.length === 0)
}

test('what the losing side has made is made again, and what it has deleted is gone', () => {
  const { cluster, nodes } = parted()
  const [a, b] = nodes
  expect(a.commit(addVhost('on a')).ok).toBe(true)
  expect(a.commit({ kind: 'deleteVhost', name: 'shared' as VhostName }).ok).toBe(true)
  expect(b.commit(addVhost('on b')).ok).toBe(true)
  cluster.network.heal()
  cluster.until(() => isWhole(nodes) && vhosts(a).includes('on a'), 'one cluster again')
  cluster.until(() => vhosts(a).join() === vhosts(b).join(), 'both show the same')
  expect(vhosts(b)).toEqual(['/', 'on a', 'on b'])
})

test('a node that joined the losing side is taken in by the winner', () => {
  const { cluster, nodes } = parted()
  const [a, b] = nodes
  const c = cluster.add('c')
  cluster.network.cut(b.id, 'id-c-4' as NodeId)
  expect(c.join(a)).toMatchObject({ ok: true })
  for (const [one, other] of [
    [b.id, c.id],
    [c.id, b.id],
  ] as const) {
    cluster.network.cut(one, other)
  }
  c.start()
  expect(c.commit(addVhost('by c')).ok).toBe(true)
  cluster.network.heal()
  cluster.until(() => isWhole([a, b, c]) && vhosts(b).includes('by c'), 'all three are one cluster')
  expect(b.service.status().members).toHaveLength(3)
})

test('a cluster that has older members goes on as before', () => {
  const { cluster, nodes } = parted(FEATURE_FLAG_NAMES.filter((name) => name !== 'merged_definitions'))
  const [a, b] = nodes
  expect(a.commit(addVhost('on a')).ok).toBe(true)
  cluster.network.heal()
  cluster.until(() => isWhole(nodes), 'one cluster again')
  expect(vhosts(b)).toEqual(['/', 'shared'])
})

test('what cannot be read is passed over, and what cannot be proposed is for later', () => {
  const cluster = new TestCluster({ handling: { kind: 'autoheal' } })
  const nodes = cluster.running('a', 'b') as Pair
  const [a] = nodes
  expect(a.commit(addVhost('v')).ok).toBe(true)
  const bytes = encodeLostDefinitions(a.service.current)
  const merge = (part: Uint8Array, isOver = false): string | undefined => {
    let result: string | undefined
    const options = { access: a.service, bytes: part, timers: cluster.time, log: SILENT_LOG, isOver: () => isOver }
    mergeLostDefinitions(options, ({ kind }) => {
      result = kind
    })
    cluster.until(() => result !== undefined, 'it is done')
    return result
  }
  expect(merge(bytes)).toBe('merged')
  expect(merge(bytes.subarray(0, bytes.length - 1))).toBe('merged')
  expect(merge(bytes, true)).toBe('unavailable')
  expect(encodeLostDefinitions(cluster.add('blank').service.current)).toHaveLength(0)
})

test('a node that merges after the winning side has forgotten a deletion does not undo it (MERGE-1)', () => {
  const { cluster, nodes } = parted()
  const [a, b] = nodes
  expect(a.commit({ kind: 'setUserTags', name: 'guest', tags: [] }).ok).toBe(true)
  expect(b.commit({ kind: 'deleteUser', name: 'guest' }).ok).toBe(true)
  const bytes = encodeLostDefinitions(a.service.current)
  cluster.network.heal()
  cluster.until(() => isWhole(nodes), 'one cluster again')
  cluster.run(80_000)
  const errors: string[] = []
  const log = { ...SILENT_LOG, error: (text) => errors.push(text) }
  mergeLostDefinitions({ access: a.service, bytes, timers: cluster.time, log, isOver: () => false }, () => undefined)
  cluster.run(1000)
  expect([b.service.current.user('guest'), errors]).toEqual([undefined, [expect.stringContaining('not merged')]])
})

test('a deletion is proposed again if a change on the winning side overtakes it (MERGE-2)', () => {
  const { cluster, nodes } = parted()
  const [a, b] = nodes
  expect(a.commit({ kind: 'deleteUser', name: 'guest' }).ok).toBe(true)
  const bytes = encodeLostDefinitions(a.service.current)
  b.service.propose({ kind: 'setUserTags', name: 'guest', tags: [] }, () => undefined)
  const options = { access: b.service, bytes, timers: cluster.time, log: SILENT_LOG, isOver: () => false }
  mergeLostDefinitions(options, () => undefined)
  cluster.run(1000)
  expect(b.service.current.user('guest')).toBeUndefined()
})

test.each(['Policy', 'OperatorPolicy'])('a merge clears a %s only after it has set the replacement', (kind) => {
  const { cluster, nodes } = parted()
  const [a] = nodes
  const policy = { kind: `set${kind}`, vhost: '/', pattern: '', applyTo: 'queues', definition: '{"max-length":9}' }
  expect(a.commit({ ...policy, name: 'old', priority: 1 }).ok).toBe(true)
  expect(a.commit({ ...policy, name: 'new', priority: 2 }).ok).toBe(true)
  expect(a.commit({ kind: `clear${kind}`, vhost: '/', name: 'old' }).ok).toBe(true)
  const kinds = mergedKinds(cluster, nodes).filter((each) => each.endsWith('Policy'))
  expect(kinds).toEqual([`set${kind}`, `clear${kind}`])
})

test('a merge renames a queue between the same policy changes as the losing side did', () => {
  const { cluster, nodes } = parted()
  const [a] = nodes
  const policy = { kind: 'setPolicy', vhost: '/', applyTo: 'queues', priority: 0, definition: '{"max-length":1}' }
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  a.commit({ kind: 'declareQueue', vhost: '/', name: 'old', ...flags, arguments: [], leader: a.id, mirrors: [] })
  a.commit({ ...policy, name: 'cleared', pattern: '^new$' })
  a.commit({ kind: 'clearPolicy', vhost: '/', name: 'cleared' })
  const { uid } = a.service.current.queue('/', 'old')
  a.commit({ kind: 'changeQueue', uid, name: 'new', arguments: [], forgets: false })
  a.commit({ ...policy, name: 'set', pattern: '^old$' })
  expect(mergedKinds(cluster, nodes)).toEqual(['addVhost', 'clearPolicy', 'changeQueue', 'setPolicy', 'changeQueue'])
})

test('a node continues alone although the changes of clients have reached their limit', () => {
  const cluster = new TestCluster({ settings: { proposalsMax: 4, deadlineMs: 60_000 } })
  const [a, b] = cluster.running('a', 'b') as Pair
  const { lineage } = a.service.status()
  cluster.network.cut(a.id, b.id)
  cluster.network.cut(b.id, a.id)
  const outcomes = ['1', '2', '3', '4'].map((name) => a.propose(addVhost(name)))
  cluster.until(() => outcomes.every((outcome) => outcome() !== undefined), 'all have an outcome')
  expect(a.service.status().lineage).not.toBe(lineage)
  expect(a.failures).toEqual([])
})
