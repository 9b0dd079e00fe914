import { expect, test } from 'vitest'
import {
  type ClusterFacts,
  type ClusterMember,
  clusterSummary,
  separations,
  unsafeToStopReason,
} from './cluster-text.ts'

const VIEW = { leader: null, reachable_nodes: ['a', 'b', 'c'], partition: null, advice: null }
const member = (name: string, changes: Partial<ClusterMember> = {}): ClusterMember => ({
  name,
  type: 'disc',
  running: true,
  maintenance: false,
  queues_led: 0,
  mirrors: 0,
  mirrors_in_sync: 0,
  queues_stopping: 0,
  may_be_stopped: true,
  view: VIEW,
  state: null,
  ...changes,
})
const cluster = (running: number, members: readonly ClusterMember[]): ClusterFacts => ({
  name: 'c',
  metadata_leader: null,
  warnings: [],
  disc_nodes: { total: 3, running, majority: 2 },
  members,
})

test('the summary names the nodes that are safe to stop', () => {
  const held = { may_be_stopped: false, queues_stopping: 4 }
  expect(clusterSummary(cluster(3, [member('a', held), member('b'), member('c', held)]))).toEqual({
    tone: 'good',
    text: '3 of 3 disc nodes running, quorum available; b can be stopped safely.',
  })
  expect(clusterSummary(cluster(3, [member('a'), member('b'), member('c')])).text).toContain('one of a, b and c can')
  expect(unsafeToStopReason(member('a', held))).toBe('4 queues would be unavailable')
  expect(unsafeToStopReason(member('a', { ...held, sessions_to_move: 4 }))).toBe(
    'drain it first, to move 4 MQTT sessions',
  )
})

test('a lost or endangered quorum is reported first', () => {
  const down = { running: false, may_be_stopped: false }
  const last = member('a', { may_be_stopped: false })
  expect(clusterSummary(cluster(1, [last, member('b', down), member('c', down)])).tone).toBe('bad')
  expect(clusterSummary(cluster(2, [last, last, member('c', down)])).text).toContain('quorum will be lost')
  expect(unsafeToStopReason(last)).toBe('required for quorum')
})

test('a partitioned node reports no quorum, and since when the others are unreachable', () => {
  const view = { ...VIEW, reachable_nodes: ['a'], unreachable_since: { b: 7_000, c: 5_000 } }
  const facts = cluster(3, [member('a', { view }), member('b', { view: null }), member('c', { view: null })])
  expect(clusterSummary(facts)).toMatchObject({
    tone: 'bad',
    text: expect.stringContaining('1 of 3 disc nodes reachable'),
  })
  expect(separations(facts)).toEqual([{ text: 'a cannot reach b, c', sinceMs: 5_000 }])
})

test('no time is shown if the node does not report one', () => {
  const facts = cluster(3, [member('a', { view: { ...VIEW, reachable_nodes: ['a', 'c'] } }), member('b'), member('c')])
  expect(separations(facts)).toEqual([{ text: 'a cannot reach b', sinceMs: undefined }])
})
