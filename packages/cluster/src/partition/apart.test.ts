import { FEATURE_FLAG_NAMES, possibleSplits } from '@warren/model'
import { expect, test } from 'vitest'
import { TestCluster, type TestNode } from '../../test-support/test-cluster.ts'

/** Two disc nodes, as by default: each goes on by itself when it cannot hear the other. */
function twoNodes(): { readonly cluster: TestCluster; readonly a: TestNode; readonly b: TestNode } {
  const cluster = new TestCluster({ handling: { kind: 'autoheal' } })
  cluster.restarts = true
  const [a, b] = cluster.running('a', 'b') as readonly [TestNode, TestNode]
  return { cluster, a, b }
}

/** Undefined: it can say that something is not there. */
function doubt(cluster: TestCluster, node: TestNode): string | undefined {
  const answers: (string | undefined)[] = []
  node.service.confirmAbsence((error) => answers.push(error?.text))
  cluster.until(() => answers.length > 0, 'an answer')
  return answers[0]
}

function isAlone(node: TestNode): boolean {
  return node.service.status().voters.length === 1 && node.service.isLeader
}

test('while the link is cut neither side can say what does not exist, before and after it goes on alone', () => {
  const { cluster, a, b } = twoNodes()
  expect([doubt(cluster, a), doubt(cluster, b)]).toEqual([undefined, undefined])
  cluster.network.isolate(a.id)
  cluster.until(() => isAlone(a) && isAlone(b), 'both go on')
  expect([doubt(cluster, a), doubt(cluster, b)].every((text) => text?.includes('the other side'))).toBe(true)
  cluster.network.heal()
  cluster.until(() => a.service.status().lineage === b.service.status().lineage, 'one of them yields')
  const isOver = (): boolean => a.service.current.apart.length === 0 && b.service.current.apart.length === 0
  cluster.until(() => isOver() && [a, b].every(({ service }) => service.status().leader !== undefined), 'both are back')
  expect([doubt(cluster, a), doubt(cluster, b)]).toEqual([undefined, undefined])
})

test('the survivor of a crash knows: whose process has ended decides nothing', () => {
  const { cluster, a, b } = twoNodes()
  b.crash()
  cluster.until(() => isAlone(a), 'the survivor goes on')
  expect(doubt(cluster, a)).toBeUndefined()
})

test('a side that is started again still cannot know', () => {
  const { cluster, a, b } = twoNodes()
  cluster.network.isolate(b.id)
  cluster.until(() => isAlone(a), 'it goes on')
  cluster.run(100) // Its disk has that.
  a.crash()
  a.start()
  expect(doubt(cluster, a)).toContain('the other side')
})

test('both sides record a possible split, which changes its version and ends with the merge (SPLIT-1)', () => {
  const { cluster, a, b } = twoNodes()
  const splits = () => [a, b].map(({ service }) => possibleSplits(service.current))
  cluster.network.isolate(a.id)
  cluster.until(() => splits().every(({ isOngoing }) => isOngoing), 'both sides have recorded it')
  const during = splits().map(({ version }) => version)
  cluster.network.heal()
  cluster.until(() => splits().every(({ isOngoing, version }) => !isOngoing && version !== ''), 'the merge has ended')
  expect(during).not.toContain(splits()[0].version)
})

test.each([
  ['autoheal', 'is cut off', true],
  ['autoheal', 'crashes', false],
  ['auto', 'is cut off', false],
])(
  'with %s, the majority suspects a split at once, and then records it, if a member %s: %s (SPLIT-1)',
  (kind, fault, isRecorded) => {
    const cluster = new TestCluster({ handling: { kind } })
    const [a, , c] = cluster.running('a', 'b', 'c')
    const suspicions = []
    a.service.onReachable(() => suspicions.push(a.service.suspectsSplit))
    if (fault === 'crashes') c.crash()
    else cluster.network.isolate(c.id)
    cluster.until(() => a.service.current.member(c.id).running === false, 'the member is down')
    expect(suspicions).toEqual([isRecorded])
    expect(possibleSplits(a.service.current).isOngoing).toBe(isRecorded)
  },
)

test('a leader that cannot record a possible split logs a warning (SPLIT-1)', () => {
  const featureFlags = FEATURE_FLAG_NAMES.filter((name) => name !== 'parameters')
  const cluster = new TestCluster({ handling: { kind: 'autoheal' }, featureFlags })
  const [a, , c] = cluster.running('a', 'b', 'c')
  cluster.network.isolate(c.id)
  cluster.until(() => a.service.current.member(c.id).running === false, 'the member is down')
  expect(a.loggedWarnings).toContainEqual(expect.stringContaining('cannot record a possible partition'))
})

test.each([
  ['autoheal', 'responds', [], true],
  ['autoheal', 'crashes', [], true],
  ['autoheal', 'is cut off', [], false],
  ['autoheal', 'is cut off', ['c'], true],
  ['autoheal', 'has started a lineage', [], false],
  ['auto', 'is cut off', [], true],
])(
  'with %s, if a member %s and the known members are %j, the lineage is confirmed: %s',
  (kind, fault, known, expected) => {
    const cluster = new TestCluster({ handling: { kind } })
    const [a, , c] = cluster.running('a', 'b', 'c')
    if (fault === 'crashes') c.crash()
    else if (fault === 'is cut off') cluster.network.isolate(c.id)
    else if (fault !== 'responds') {
      cluster.network.loses = (_from, to, { kind }) => to === c.id && kind !== 'request'
      cluster.until(() => isAlone(c), 'the member continues alone')
    }
    const answers = []
    const ids = known.map(() => c.id)
    for (let i = 0; i < 3; i += 1) a.service.confirmLineage(ids, (isConfirmed) => answers.push(isConfirmed))
    cluster.until(() => answers.length === 3, 'all answers')
    expect(answers).toEqual([expected, expected, expected])
  },
)

function confirmLineage(cluster: TestCluster, node: TestNode): () => boolean {
  const answers: boolean[] = []
  node.service.confirmLineage([], (isConfirmed) => answers.push(isConfirmed))
  return () => {
    cluster.until(() => answers.length > 0, 'an answer')
    return answers[0]
  }
}

test('a lineage is confirmed although one request times out, as it does when the asking node stalls', () => {
  const { cluster, a } = twoNodes()
  let requests = 0
  cluster.network.loses = (_from, _to, { name }) => name === 'cluster.position' && ++requests === 1
  expect([confirmLineage(cluster, a)(), requests]).toEqual([true, 2])
})

test('a lineage is confirmed if the member stops its application meanwhile, and its port stays open', () => {
  const { cluster, a, b } = twoNodes()
  cluster.network.loses = (_from, _to, { name }) => name === 'cluster.position'
  const answer = confirmLineage(cluster, a)
  b.service.stop(() => {})
  expect([answer(), a.service.current.member(b.id).running]).toEqual([true, false])
})

test('a lineage is not confirmed if the member is declared down meanwhile, because it is unreachable', () => {
  const cluster = new TestCluster({ handling: { kind: 'autoheal' } })
  const [a, , c] = cluster.running('a', 'b', 'c')
  cluster.network.isolate(c.id)
  cluster.until(() => a.service.suspectsSplit, 'the member is suspected')
  expect([confirmLineage(cluster, a)(), a.service.current.member(c.id).running]).toEqual([false, false])
})

test('all callers share the failure of a member that does not respond, which is logged once', () => {
  const { cluster, a } = twoNodes()
  cluster.network.loses = (_from, _to, { name }) => name === 'cluster.position'
  const answers = []
  for (let i = 0; i < 3; i += 1) a.service.confirmLineage([], (isConfirmed) => answers.push(isConfirmed))
  cluster.until(() => answers.length > 0, 'an answer')
  expect(answers).toEqual([false, false, false])
  expect(a.loggedWarnings.filter((text) => text.includes('node did not respond'))).toHaveLength(1)
})

function merge(cluster: TestCluster, nodes: readonly TestNode[]): void {
  cluster.until(() => nodes.every(isAlone), 'both sides serve')
  cluster.network.heal()
  const isWhole = ({ service }: TestNode) => nodes.every(({ id }) => service.current.member(id)?.running === true)
  cluster.until(() => nodes.every(isWhole), 'the merge has ended')
}

test('a split by a firewall that refuses connections is recorded when the losing side rejoins (SPLIT-2)', () => {
  const { cluster, a, b } = twoNodes()
  cluster.network.refuse(a.id, b.id)
  cluster.network.refuse(b.id, a.id)
  merge(cluster, [a, b])
  expect(possibleSplits(a.service.current).version).not.toBe('')
})

test('sides that cannot store parameters merge without that record (SPLIT-2)', () => {
  const cluster = new TestCluster({
    handling: { kind: 'autoheal' },
    featureFlags: FEATURE_FLAG_NAMES.filter((name) => name !== 'parameters'),
  })
  const nodes = cluster.running('a', 'b')
  cluster.network.isolate(nodes[0].id)
  merge(cluster, nodes)
  expect(possibleSplits(nodes[0].service.current).version).toBe('')
})

test.each([
  [0, 'stop'],
  [1, 'stop'],
  [0, 'crash'],
  [1, 'crash'],
])('after a merge, a restart of node %i by a %s is no possible split (SPLIT-2)', (number, end) => {
  const { cluster, a, b } = twoNodes()
  cluster.network.isolate(a.id)
  merge(cluster, [a, b])
  cluster.run(2000)
  const [node, other] = number === 0 ? [a, b] : [b, a]
  const before = possibleSplits(other.service.current)
  node[end]()
  cluster.until(() => other.service.current.member(node.id).running === false, 'the member is down')
  const during = possibleSplits(other.service.current)
  node.startOver()
  cluster.until(() => other.service.current.member(node.id).running, 'the member has returned')
  expect([during, possibleSplits(other.service.current)]).toEqual([before, before])
})
