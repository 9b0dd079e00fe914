import type { JoinError, Joined, PeerAddress } from '@warren/cluster'
import { fail, type Lineage, type Log, type LogFields, type NodeName, ok, type Result } from '@warren/kernel'
import { NODE_CLOCK, NODE_TIMERS } from '@warren/platform'
import { beforeEach, expect, test, vi } from 'vitest'
import { type FormationHost, formCluster } from './form-cluster.ts'
import type { PeerState } from './formation-rules.ts'

const A = 'rabbit@a' as NodeName
const B = 'rabbit@b:25673' as NodeName
const MEMBER: PeerState = { kind: 'member', address: { host: 'b', clusterPort: 25673 }, isRunning: true }
let probes: PeerState[]
let joins: Result<Joined, JoinError>[]
let list: Result<readonly NodeName[], string>
let asked: PeerAddress[]
let logged: string[]
let stop: AbortController
let waits: string[]

beforeEach(() => {
  probes = []
  joins = []
  list = ok([A, B])
  asked = []
  logged = []
  waits = []
  stop = new AbortController()
})

function form(self = A, nodeType: 'disc' | 'ram' = 'disc', more = {}, overrides = {}) {
  const line = (text: string, fields?: LogFields) => void logged.push(`${text} ${JSON.stringify(fields ?? {})}`)
  const log: Log = { debug: line, info: line, warn: line, error: line, scope: () => log }
  const config = { backend: 'classic_config', nodes: [], hostname: '', nodeType, retryLimit: 3 } as const
  const host: FormationHost = {
    self,
    log,
    clock: NODE_CLOCK,
    timers: NODE_TIMERS,
    config: { ...config, retryIntervalMs: 1, ...more },
    onWait: (waitsFor) => waits.push(waitsFor),
    takeCallers: () => [],
    discover: async () => (list.ok ? ok({ nodes: list.value }) : list),
    probe: async () => probes.shift() ?? { kind: 'silent', reason: 'refused', responds: false },
    join: async (address) => {
      asked.push(address)
      return joins.shift() ?? fail({ kind: 'unavailable', text: 'no leader' })
    },
  }
  return formCluster({ ...host, ...overrides }, stop.signal)
}

test('a blank list of two is founded by its first', async () => {
  probes = [{ kind: 'blank' }]
  expect(await form()).toEqual(ok({ kind: 'founder' }))
  expect(logged).toEqual(['forming a new cluster {"node":"rabbit@a","peers":["rabbit@b blank"]}'])
})

test('a founder without word of the others says so, and that it is no ram node', async () => {
  expect(await form(A, 'ram')).toEqual(ok({ kind: 'founder', awaitsPeer: true }))
  expect(logged).toEqual([
    'cluster formation is waiting {"waitsFor":"unreachable peers, which may already have a cluster: rabbit@b","peers":["rabbit@b refused"]}',
    'forming a new cluster {"node":"rabbit@a","peers":["rabbit@b refused"]}',
    'formed a new cluster: some configured peers did not respond {"nodes":["rabbit@b"]}',
    'node type ram ignored: the node that forms a cluster is a disc node {"node":"rabbit@a"}',
  ])
})

test('the founder joins the cluster of a node beyond its list, and does not wait for such nodes (FORMATION-2)', async () => {
  const possibleNodes = ['rabbit@c', 'rabbit@d']
  probes = [{ kind: 'blank' }, { kind: 'silent', reason: 'unknownHost', responds: false }, MEMBER]
  joins = [ok({ kind: 'joined', members: [], lineage: 7 as Lineage })]
  expect(await form(A, 'disc', { possibleNodes })).toEqual(ok({ kind: 'joined', members: [], lineage: 7 }))

  probes = [{ kind: 'blank' }]
  expect(await form(A, 'disc', { possibleNodes })).toEqual(ok({ kind: 'founder' }))
  expect(waits).toEqual([])
})

test('a join that does not work at once is asked for again', async () => {
  probes = [MEMBER, MEMBER]
  joins = [fail({ kind: 'timeout' }), ok({ kind: 'alreadyMember', members: [], lineage: 7 as Lineage })]
  expect(await form()).toEqual(ok({ kind: 'joined', members: [], lineage: 7 }))
  expect(asked).toEqual([
    { host: 'b', clusterPort: 25673 },
    { host: 'b', clusterPort: 25673 },
  ])
})

test('a cluster that has a member of our name ends the start', async () => {
  probes = [MEMBER]
  const names = { thinks: 'rabbit@b' as NodeName, clusteredWith: A }
  joins = [fail({ kind: 'joinRefused', refusal: { kind: 'inconsistentCluster', ...names } })]
  expect(await form()).toEqual(fail({ kind: 'nameTaken', ...names }))
})

test('a cluster with feature flags that we do not know ends the start', async () => {
  probes = [MEMBER]
  joins = [fail({ kind: 'joinRefused', refusal: { kind: 'featureFlagsMissing', missing: ['newer'] } })]
  const text = '{incompatible_feature_flags,"this version does not know: newer"}'
  expect(await form()).toEqual(fail({ kind: 'bootFailed', text }))
})

test('it waits while the list cannot be had or the first is away, and stops when told', async () => {
  list = fail('no name server')
  const waiting = form('rabbit@c' as NodeName)
  await vi.waitUntil(() => logged.length === 1, 10_000)
  list = ok([A, 'rabbit@c' as NodeName])
  // The timeout is shorter than `WAITING_LOG_MS`, after which the warning is logged again.
  await vi.waitUntil(() => logged.length === 2, 10_000)
  stop.abort()
  expect(await waiting).toEqual(fail({ kind: 'bootFailed', text: 'the start was stopped' }))
  expect(logged).toEqual([
    'cluster formation is waiting {"waitsFor":"no name server","peers":[]}',
    'cluster formation is waiting {"waitsFor":"rabbit@a, the first configured peer, to form the cluster","peers":["rabbit@a refused"]}',
  ])
  expect(waits).toContain('no name server')
  expect(waits.at(-1)).toBe('rabbit@a, the first configured peer, to form the cluster (rabbit@a refused)')
})

test.each([
  ['each other', { a: 'b', b: 'a' }, 'a'],
  ['the next node of a ring', { a: 'b', b: 'c', c: 'a' }, 'a'],
  ['a seed that sorts last', { a: 'c', b: 'c', c: 'cb' }, 'b'],
  ['the nodes that were added before them', { a: 'abc', b: 'bc', c: 'bc' }, 'b'],
])('nodes that list %s form one cluster (FORMATION-6)', async (_, lists, founder) => {
  const listOf = (name) => [...lists[name.at(-1)]].map((host) => `rabbit@${host}`)
  const founders = []
  for (const host of Object.keys(lists)) {
    stop = new AbortController()
    list = ok(listOf(host))
    const probe = async (name) => ({ kind: 'blank', listed: listOf(name) })
    const formed = await form(`rabbit@${host}`, 'disc', {}, { probe, onWait: () => stop.abort() })
    if (formed.ok) founders.push(host)
  }
  expect(founders).toEqual([founder])
})

test('a node that lists only itself asks the cluster of a member that probes it (SEPARATE-3)', async () => {
  list = ok([A])
  probes = [MEMBER]
  joins = [ok({ kind: 'joined', members: [], lineage: 7 })]
  const callers = [[], [B]]
  expect(await form(A, 'disc', {}, { takeCallers: () => callers.shift() })).toMatchObject(ok({ kind: 'joined' }))
})

test.each([
  ['a target size of 1', { targetSize: 1 }, undefined],
  ['a StatefulSet of unknown size', { founder: A }, undefined],
  ['a StatefulSet whose third pod exists', { founder: A, possibleNodes: ['rabbit@c'] }, true],
  ['a StatefulSet of three', { founder: A, targetSize: 3 }, true],
])('FORMATION-7: no peer responds, with %s', async (_, config, expected) => {
  probes = Array(3).fill({ kind: 'silent', reason: 'unknownHost', responds: false })
  expect((await form(A, 'disc', config)).value.awaitsPeer).toBe(expected)
})

test('FORMATION-2: a node that has found a cluster forms no other while that is unreachable', async () => {
  probes = [MEMBER, ...Array(5).fill(undefined), MEMBER]
  joins = [fail({ kind: 'timeout' }), ok({ kind: 'joined', members: [], lineage: 7 })]
  expect(await form()).toMatchObject(ok({ kind: 'joined' }))
})

test('a node that has given way waits until the member of its name is forgotten (SEPARATE-4)', async () => {
  probes = [MEMBER, MEMBER]
  const joined = ok({ kind: 'joined', members: [], lineage: 7 })
  joins = [fail({ kind: 'joinRefused', refusal: { kind: 'inconsistentCluster' } }), joined]
  expect(await form(A, 'disc', {}, { hasGivenWay: true })).toEqual(joined)
  expect(waits).toEqual([expect.stringContaining('forget_cluster_node rabbit@a')])
})

test('FORMATION-7: a single pod serves although wildcard DNS resolves the names of all other pods', async () => {
  expect((await form(A, 'disc', { founder: A, possibleNodes: ['rabbit@c'] })).value.awaitsPeer).toBeUndefined()
})

test('a node that finds only itself and an address without a name awaits a peer (FORMATION-8)', async () => {
  const discover = async () => ok({ nodes: [A], unnamed: ['10.0.0.9'] })
  let nowMs = 0
  const clock = { nowMs: () => (nowMs += 1000) }
  expect(await form(A, 'disc', { backend: 'dns' }, { discover, clock })).toEqual(
    ok({ kind: 'founder', awaitsPeer: true }),
  )
  expect(waits[0]).toBe('host names for these addresses: 10.0.0.9 (10.0.0.9 reverse lookup failed)')
})
