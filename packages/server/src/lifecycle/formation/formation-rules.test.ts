import type { NodeName } from '@warren/kernel'
import { expect, test } from 'vitest'
import { type FormationFacts, nextStep, type PeerState } from './formation-rules.ts'

const A = 'rabbit@a' as NodeName
const B = 'rabbit@b' as NodeName
const C = 'rabbit@c' as NodeName
const BLANK: PeerState = { kind: 'blank' }
const GONE: PeerState = { kind: 'silent', reason: 'refused', responds: false }
const STRANGE: PeerState = { kind: 'silent', reason: 'cookie mismatch', responds: true }
const member = (host: string, isRunning = true): PeerState => {
  return { kind: 'member', address: { host, clusterPort: 25672 }, isRunning }
}

function step(self: NodeName, peers: Record<string, PeerState>, more: Partial<FormationFacts> = {}) {
  const known = new Map(Object.entries(peers).map(([name, peer]) => [name as NodeName, peer]))
  return nextStep({ self, peers: known, isListed: true, mayGrow: false, attempt: 1, retryLimit: 10, ...more })
}

test('the first of the sorted list founds the cluster once all others say that they have none', () => {
  expect(step(A, { [C]: BLANK, [B]: BLANK })).toEqual({ kind: 'found', without: [] })
  expect(step(A, {})).toEqual({ kind: 'found', without: [] })
})

test('nobody else founds one, however long it takes (FORMATION-1)', () => {
  const facts = { attempt: 1_000_000 }
  expect(step(B, { [A]: GONE, [C]: BLANK }, facts)).toEqual({
    kind: 'wait',
    text: 'rabbit@a, the first configured peer, to form the cluster',
  })
  expect(step(C, { [A]: BLANK, [B]: BLANK }, facts)).toMatchObject({ kind: 'wait' })
  expect(step(A, { [B]: BLANK }, { ...facts, isListed: false })).toMatchObject({ kind: 'wait' })
  expect(step(A, {}, { ...facts, isListed: false })).toEqual({
    kind: 'wait',
    text: 'peer discovery to return a node',
  })
})

test('the first pod of a StatefulSet forms the cluster, although another name sorts first (FORMATION-1)', () => {
  const [nine, ten] = ['rabbit@mq-9', 'rabbit@mq-10'] as NodeName[]
  expect(step(nine, { [ten]: BLANK }, { founder: nine })).toEqual({ kind: 'found', without: [] })
  expect(step(ten, { [nine]: BLANK }, { founder: nine })).toMatchObject({ kind: 'wait' })
})

test('the first waits for word of those that do not answer, so many attempts or for ever (FORMATION-3)', () => {
  const peers = { [B]: GONE, [C]: BLANK }
  expect(step(A, peers, { attempt: 9 })).toEqual({
    kind: 'wait',
    text: 'unreachable peers, which may already have a cluster: rabbit@b',
  })
  expect(step(A, peers, { attempt: 10 })).toEqual({ kind: 'found', without: [B] })
  expect(step(A, peers, { attempt: 1_000_000, retryLimit: Number.POSITIVE_INFINITY })).toMatchObject({ kind: 'wait' })
})

test('a node that answers and cannot be understood holds the first up for ever (FORMATION-2)', () => {
  expect(step(A, { [B]: STRANGE, [C]: GONE }, { attempt: 99 })).toEqual({
    kind: 'wait',
    text: 'peers with an incompatible cookie or protocol: rabbit@b',
  })
})

test('whoever hears of a cluster joins it, the first too, through a member that runs (FORMATION-4)', () => {
  const address = { host: 'c', clusterPort: 25672 }
  for (const self of [A, B]) {
    const other = self === A ? B : A
    expect(step(self, { [other]: BLANK, [C]: member('c') })).toEqual({ kind: 'join', through: [address] })
  }
  expect(step(A, { [B]: member('b', false), [C]: member('c') })).toEqual({ kind: 'join', through: [address] })
  expect(step(A, { [B]: member('b', false), [C]: BLANK }, { attempt: 99 })).toEqual({
    kind: 'wait',
    text: 'a cluster member to start: rabbit@b',
  })
})

test('names that come into DNS one by one: the first gives them time', () => {
  expect(step(A, {}, { mayGrow: true })).toEqual({ kind: 'wait', text: 'peer discovery to return more nodes' })
  expect(step(A, {}, { mayGrow: true, attempt: 10 })).toEqual({ kind: 'found', without: [] })
})

const SILENT = { kind: 'silent', reason: 'noAnswer', responds: false }

test.each([
  ['two named sites', { site: 'west' }, { kind: 'blank', site: 'east' }, 'wait'],
  ['a peer without a site', { site: 'west' }, { kind: 'blank' }, 'wait'],
  ['an unreachable peer', { site: 'west' }, SILENT, 'wait'],
  ['another primary site', { site: 'west', primarySite: 'east' }, { kind: 'blank', site: 'west' }, 'wait'],
  ['one named site', { site: 'west' }, { kind: 'blank', site: 'west' }, 'found'],
  ['its own site as the primary one', { site: 'east', primarySite: 'east' }, SILENT, 'found'],
])('FORMATION-5: the first name, with %s, after all attempts', (_, own, peer, expected) => {
  const facts = { self: 'r@a', isListed: true, mayGrow: false, attempt: 10, retryLimit: 10 }
  expect(nextStep({ ...facts, ...own, peers: new Map([['r@b', peer]]) }).kind).toBe(expected)
})

test.each([{}, { site: 'east', primarySite: 'east' }])(
  'FORMATION-5: a standby name that sorts first is skipped (%j)',
  (own) => {
    const peers = new Map([['r@a', { kind: 'blank', site: 'west' }]])
    const facts = { self: 'r@b', isListed: true, mayGrow: false, attempt: 1, retryLimit: 10 }
    expect(nextStep({ ...facts, ...own, peers }).kind).toBe('found')
  },
)

test('an address without a name delays the first node like an unreachable peer (FORMATION-8)', () => {
  const dns = { mayGrow: true, unnamed: ['10.0.0.9'] }
  expect(step(A, { [B]: BLANK }, { ...dns, attempt: 9 })).toMatchObject({ kind: 'wait' })
  expect(step(A, { [B]: BLANK }, { ...dns, attempt: 10 })).toEqual({ kind: 'found', without: [] })
})

test('a stale record that sorts first gives way to the first node that reaches another (FORMATION-8)', () => {
  const late = { mayGrow: true, attempt: 10 }
  expect(step(B, { [A]: GONE, [C]: BLANK }, late)).toEqual({ kind: 'found', without: [A] })
  expect(step(B, { [A]: GONE, [C]: BLANK }, { ...late, attempt: 9 }), 'too early').toMatchObject({ kind: 'wait' })
  expect(step(C, { [A]: GONE, [B]: BLANK }, late), 'not the first').toMatchObject({ kind: 'wait' })
  expect(step(B, { [A]: GONE, [C]: GONE }, late), 'isolated').toMatchObject({ kind: 'wait' })
  expect(step(B, { [A]: STRANGE, [C]: BLANK }, late), 'incompatible').toMatchObject({ kind: 'wait' })
})

test('blank nodes without a majority of the records form no second cluster (FORMATION-8)', () => {
  const late = { mayGrow: true, attempt: 10 }
  const [D, E] = ['rabbit@d', 'rabbit@e'] as NodeName[]
  expect(step(D, { [A]: GONE, [B]: GONE, [C]: GONE, [E]: BLANK }, late).kind, 'added during an outage').toBe('wait')
  expect(step(C, { [A]: GONE, [B]: GONE, [D]: BLANK }, late).kind, 'half of a partition').toBe('wait')
  expect(step(B, { [A]: GONE, [C]: BLANK }, { ...late, unnamed: ['10.0.0.9'] }).kind, 'without a name').toBe('wait')
  expect(step(C, { [A]: GONE, [B]: GONE, [D]: BLANK, [E]: BLANK }, late).kind, 'a majority').toBe('found')
})
