import { FEATURE_FLAG_NAMES } from '@warren/model'
import { describe, expect, test } from 'vitest'
import {
  decideAbsentVoter,
  decideCandidacy,
  decideDivergedLeader,
  decideDivergence,
  decidingDiscNodes,
  firstCandidacy,
} from './raft-verdicts.ts'

const log = (lastIndex, more = {}) => ({ starts: [{ term: 2 }], commitIndex: lastIndex, lastIndex, ...more })
const peer = (id, peerLog) => ({ id, isReachable: true, log: peerLog })
const absent = (id, peerLog = undefined) => ({ id, isReachable: false, log: peerLog })

/** The evidence of node b, which has committed 10 entries. */
function evidenceOf(more) {
  const own = { lastTerm: 2, lastIndex: 10, commitIndex: 10 }
  const state = { hasLeader: false, isReplaying: false, isWhole: true }
  return { self: 'b', isDisc: true, own, voters: ['a', 'b', 'c'], peers: [], ...state, ...more }
}

test.each([
  ['three disc nodes', 3, 'disc', false, FEATURE_FLAG_NAMES],
  ['two disc nodes and a ram node', 0, 'ram', false, FEATURE_FLAG_NAMES],
  ['a standby member', 0, 'disc', true, FEATURE_FLAG_NAMES],
  ['a cluster that does not compare logs', 0, 'disc', false, []],
])('for %s, %i logs decide', (_title, count, role, isStandby, featureFlags) => {
  const members = () => [{ role: 'disc' }, { role: 'disc' }, { role }]
  expect(decidingDiscNodes({ featureFlags: new Set(featureFlags), members }, isStandby)).toHaveLength(count)
})

describe('the candidacy of a starting node', () => {
  test('is withheld at first only in a cluster of three or more', () => {
    expect(firstCandidacy(1)).toBe('asVoter')
    expect(firstCandidacy(2)).toBe('never')
  })

  test.each([
    ['the logs are equal', 'asVoter', { peers: [peer('a', log(10)), peer('c', log(10))] }],
    ['a peer has committed more (MAJORITY-1)', 'never', { peers: [peer('a', log(11))] }],
    ['a peer has more entries that are not committed', 'asVoter', { peers: [peer('a', log(11, { commitIndex: 10 }))] }],
    ['that peer is unreachable', 'asVoter', { peers: [absent('a', log(11))] }],
    ['a peer has sent no log', 'asVoter', { voters: ['a'], peers: [peer('a', undefined)] }],
    ['the sole voter lacks committed entries (MAJORITY-2)', 'always', { voters: ['a'], peers: [peer('a', log(9))] }],
    ['the sole voter has them', 'asVoter', { voters: ['a'], peers: [peer('a', log(10))] }],
    ['only a learner lacks them', 'asVoter', { voters: ['c'], peers: [peer('a', log(9))] }],
    ['one of two voters lacks them', 'asVoter', { voters: ['a', 'c'], peers: [peer('a', log(9))] }],
    ['this node is a ram node', 'asVoter', { isDisc: false, voters: ['a'], peers: [peer('a', log(9))] }],
  ])('if %s is %s', (_title, candidacy, more) => {
    expect(decideCandidacy(evidenceOf(more), 'never', false)).toBe(candidacy)
  })

  test.each([
    ['a sole voter awaits heartbeats', 'never', { voters: ['b'] }, 'never', true],
    ['a sole voter replays its log', 'never', { voters: ['b'], isReplaying: true }, 'never', false],
    ['a sole voter has dialled its peers', 'asVoter', { voters: ['b'] }, 'never', false],
    ['a sole voter has already decided', 'asVoter', { voters: ['b'] }, 'asVoter', true],
    ['one of two voters awaits heartbeats', 'asVoter', { voters: ['b', 'c'] }, 'never', true],
    ['a learner awaits heartbeats', 'asVoter', { voters: ['c'] }, 'never', true],
  ])('while %s is %s', (_title, candidacy, more, current, awaitsHeartbeats) => {
    expect(decideCandidacy(evidenceOf(more), current, awaitsHeartbeats)).toBe(candidacy)
  })
})

describe('MAJORITY-5: the sole voter z is absent', () => {
  const BLANK = { kind: 'blank' }
  const beside = (other) => ({ peers: [absent('z'), other] })
  const waiting = (more = {}) => evidenceOf({ voters: ['z'], ...beside(peer('a', log(9))), ...more })

  test.each([
    ['this log is the longest', 'continueAlone', {}],
    ['z is one of two voters', 'continueAlone', { voters: ['b', 'z'] }],
    ['the other log is longer', 'wait', beside(peer('c', log(11)))],
    ['the other log is longer, but of an earlier term', 'continueAlone', beside(peer('a', log(11, { starts: [] })))],
    ['the other log is shorter, but of a later term', 'wait', beside(peer('c', log(9, { starts: [{ term: 3 }] })))],
    ['an equal log has a lower id', 'wait', beside(peer('a', log(10)))],
    ['an equal log has a higher id', 'continueAlone', beside(peer('c', log(10)))],
    ['the other node leads', 'wait', beside(peer('a', log(9, { isLeader: true })))],
    ['the other node has not sent the end of its log', 'wait', beside({ ...peer('c', log(9)), log: undefined })],
    ['the other node is absent too', 'wait', beside(absent('a', log(9)))],
    ['z is reachable again', 'wait', { peers: [peer('z', log(9)), peer('a', log(9))] }],
    ['two of three voters are present', 'wait', { voters: ['a', 'b', 'z'] }],
    ['z is no voter after all', 'wait', { voters: ['a'] }],
    ['this node has a leader', 'wait', { hasLeader: true }],
    ['this node is a ram node', 'wait', { isDisc: false }],
    ['this node replays its log', 'wait', { isReplaying: true }],
    ['this log does not reach its lineage', 'wait', { isWhole: false }],
  ])('if its disk is empty and %s, the verdict is %s', (_title, kind, more) => {
    expect(decideAbsentVoter(waiting(more), { voter: 'z', answer: BLANK })).toEqual({ kind })
  })

  test.each([
    [{ kind: 'member', membership: { contacts: [] } }, 'continueAlone'],
    [{ kind: 'member', membership: { contacts: ['a', 'b'] } }, 'wait'],
    [{ kind: 'member' }, 'wait'],
    [{ kind: 'unreachable' }, 'wait'],
    [{ kind: 'unreachable', membership: { contacts: [] } }, 'wait'],
  ])('the answer %j leads to the verdict %s', (answer, kind) => {
    expect(decideAbsentVoter(waiting(), { voter: 'z', answer })).toEqual({ kind })
  })

  test('only a probe of that voter counts', () => {
    expect(decideAbsentVoter(waiting())).toEqual({ kind: 'probe', voter: 'z' })
    expect(decideAbsentVoter(waiting(), { voter: 'a', answer: BLANK })).toEqual({ kind: 'probe', voter: 'z' })
  })
})

describe('MAJORITY-3', () => {
  const FIRST = { term: 2, index: 3, id: 1 }
  const history = (id, commitIndex = 20) => ({ starts: [FIRST, { term: 3, index: 10, id }], commitIndex, term: 3 })

  test.each([
    ['two of three agree', 'rejoin', [2, 2], 3],
    ['all three differ', 'keep', [2, 3], 3],
    ['one of three differs', 'keep', [2], 3],
    ['two of four agree', 'keep', [2, 2], 4],
  ])('if %s, the verdict is %s', (_title, kind, ids, discNodeCount) => {
    const diverged = ids.map((id) => history(id))
    expect(decideDivergence(history(1), diverged, discNodeCount).kind).toBe(kind)
  })

  test('a node gives up its entries from the first that differs or is not committed', () => {
    expect(decideDivergence(history(1), [history(2), history(2)], 3).divergedAt).toBe(10)
    expect(decideDivergence(history(1, 7), [history(2), history(2)], 3).divergedAt).toBe(8)
  })
})

test('DIVERGENCE-4: a diverged leader stops a node only if nothing else resolves the divergence', () => {
  expect(decideDivergedLeader({})).toBe('stop')
  for (const fact of ['isReplaying', 'isStandby', 'isServing', 'isInOtherCluster', 'canMajorityDecide', 'isOutranked'])
    expect(decideDivergedLeader({ [fact]: true }), fact).toBe('continue')
})
