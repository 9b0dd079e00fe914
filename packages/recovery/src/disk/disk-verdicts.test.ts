import { FEATURE_FLAG_NAMES } from '@warren/model'
import { describe, expect, test } from 'vitest'
import { decideIncarnation } from './incarnation-verdict.ts'
import { decideLogLoss, reportsLogLoss } from './loss-verdict.ts'
import { canCheckMarkers, decideMarkers, needsMarkers } from './marker-verdict.ts'
import { decideQueueLog } from './queue-log-verdict.ts'

const SHARED = { durable: true, epoch: 3, leader: 'a', mirrors: ['b'], syncSet: ['a', 'b'], quorum: [], parted: [] }
const ALONE = { ...SHARED, mirrors: [], syncSet: ['a'] }
const OF_OTHERS = { ...SHARED, leader: 'b', mirrors: ['c'], syncSet: ['b', 'c'] }

const RUNNING = { role: 'disc', running: true, incarnation: 4, featureFlags: FEATURE_FLAG_NAMES }
const DOWN = { ...RUNNING, running: false }

function metadataOf({ queues = [], streams = [], members = [RUNNING], standbys = [], ...more } = {}) {
  const { featureFlags = FEATURE_FLAG_NAMES, outOfSyncCount = 0, storedIndex = 0 } = more
  return {
    featureFlags: new Set(featureFlags),
    outOfSyncCount,
    member: () => members[0],
    members: () => members,
    standbyMembers: () => standbys,
    allMembers: () => [...members, ...standbys],
    queues: () => queues,
    queuesNotAlone: () => queues,
    queueByUid: () => queues[0],
    streams: () => streams,
    markedIndexOf: () => storedIndex,
  }
}

describe('the metadata has incarnation 4', () => {
  const decide = (firstUnannounced, incarnation, facts = {}) =>
    decideIncarnation({ metadata: metadataOf(facts), self: { id: 'a', incarnation }, firstUnannounced })

  test('RESTORED-1: a directory that has not announced it is older, and skips all incarnations that it may have had', () => {
    expect(decide(5, 5)).toEqual({ kind: 'continue' })
    expect(decide(4, 4)).toEqual({ kind: 'restart', incarnation: 1004 })
    expect(decide(2, 2), 'an older copy').toEqual({ kind: 'restart', incarnation: 1004 })
    expect(decide(2, 9), 'after interrupted starts').toEqual({ kind: 'restart', incarnation: 1009 })
    expect(decide(1, 1, { members: [] }), 'a new member').toEqual({ kind: 'continue' })
  })
})

describe('RESORT-9', () => {
  const holes = (isStored) => ({ kind: 'assumeHoles', isStored })
  const report = (lacksFiles) => ({ kind: 'reportLoss', lacksFiles })
  const older = [{ kind: 'unverifyStreams', as: 'lost' }, report(false)]

  test.each([
    ['files', 'a shared queue', { queues: [SHARED] }, [holes(true), report(true)]],
    ['files', 'no other copy', { queues: [ALONE], streams: [ALONE] }, [holes(false)]],
    ['files', 'only queues of other nodes', { queues: [OF_OTHERS] }, [holes(false)]],
    ['entries', 'a shared queue', { queues: [SHARED] }, [holes(true), report(false)]],
    ['entries', 'no other copy', { queues: [ALONE] }, [holes(false)]],
    ['end', 'a shared queue', { queues: [SHARED] }, older],
    ['end', 'a stream', { streams: [ALONE] }, older],
    ['end', 'no other copy, and no stream', { queues: [ALONE], streams: [OF_OTHERS] }, []],
  ])('the loss of %s on a node with %s', (loss, _title, facts, actions) => {
    expect(decideLogLoss(metadataOf(facts), 'a', loss)).toEqual(actions)
  })

  test('a node looks for losses only if it has peers', () => {
    expect(reportsLogLoss(metadataOf())).toBe(false)
    expect(reportsLogLoss(metadataOf({ standbys: [{}] }))).toBe(true)
  })
})

describe('markers', () => {
  const BOTH = ['reportLoss', 'unverifyStreams']

  test.each([
    ['the recovered log reaches the stored index', [], 10, 10, 5],
    ['the recovered log ends earlier', BOTH, 11, 10, 5],
    ['the log has grown in a start that was interrupted', BOTH, 19, 20, 5],
    ['that start was announced', ['unverifyStreams'], 20, 20, 4],
    ['the disk was restored after that start', BOTH, 21, 20, 4],
  ])('MARKER-1, MARKER-2: if %s, the actions are %j', (_title, kinds, storedIndex, lastIndex, incarnation) => {
    const evidence = { self: 'a', lastIndex, firstStart: { index: 10, incarnation } }
    const actions = decideMarkers({ ...evidence, metadata: metadataOf({ storedIndex }) })
    expect(actions.map(({ kind }) => kind)).toEqual(kinds)
  })

  test.each([
    ['one of three disc nodes', true, {}],
    ['one of two nodes', false, { contactCount: 1 }],
    ['a node without a Raft log', false, { lastIndex: 0 }],
    ['a node that has left a lineage', false, { isRejoining: true }],
  ])('%s checks them: %s', (_title, expected, more) => {
    expect(canCheckMarkers({ contactCount: 2, lastIndex: 1, isRejoining: false, ...more })).toBe(expected)
  })

  test.each([
    ['is healthy', false, { members: [RUNNING, RUNNING, RUNNING] }],
    ['lacks one of three disc nodes', true, { members: [RUNNING, RUNNING, DOWN] }],
    ['has a replica out of sync', true, { members: [RUNNING, RUNNING, RUNNING], outOfSyncCount: 1 }],
    ['lacks two of three disc nodes', false, { members: [RUNNING, DOWN, DOWN] }],
    ['lacks a ram node', false, { members: [RUNNING, RUNNING, RUNNING, { ...DOWN, role: 'ram' }] }],
    ['has two disc nodes', false, { members: [RUNNING, RUNNING], outOfSyncCount: 1 }],
  ])('MAJORITY-4: a cluster that %s needs them: %s', (_title, expected, facts) => {
    expect(needsMarkers(metadataOf(facts))).toBe(expected)
  })
})

const OLDER_VERSION = { members: [{ featureFlags: [] }] }

test.each([
  ['an ordinary restart', undefined, {}],
  ['a run of an older version', 3, OLDER_VERSION],
  ['a run of an older version, without other copies', undefined, { ...OLDER_VERSION, queues: [ALONE] }],
  ['a lost history that had the same epoch', 3, { isOfOtherRun: true }],
  ['a lost history that had a later epoch, without other copies', 5, { lastEpoch: 5, queues: [ALONE] }],
  ['a lost history, if the queue is deleted', undefined, { isOfOtherRun: true, queues: [] }],
  ['a loss of files', 0, { hasHoles: true }],
  ['a loss of files, without other copies', undefined, { hasHoles: true, queues: [ALONE] }],
])('POSITION-6: after %s, the note `partial` has the epoch %s', (_title, lostEpoch, facts) => {
  const { isOfOtherRun = false, hasHoles = false, lastEpoch = 3 } = facts
  const evidence = { metadata: metadataOf({ queues: [SHARED], ...facts }), self: 'a', isOfOtherRun, hasHoles }
  const verdict = lostEpoch === undefined ? { kind: 'keep' } : { kind: 'partial', lostEpoch }
  expect(decideQueueLog(evidence, 7, lastEpoch)).toEqual(verdict)
})
