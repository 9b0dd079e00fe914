import { ok } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { CHANGED, FOLLOWER, ScriptedNode, UNAVAILABLE } from '../../test-support/scripted-node.ts'
import { ReplicaRebuilder } from './replica-rebuilder.ts'

const QUEUE = {
  uid: 1,
  vhost: '/',
  name: 'q',
  state: 'running',
  leader: 'a',
  mirrors: ['b', 'c'],
  syncSet: ['b'],
  quorum: [],
  parted: [],
  settings: { type: 'quorum' },
}
const CLASSIC = { ...QUEUE, settings: { type: 'classic' } }
const REBUILD = { afterMs: 0 }

/** The member `c` is down, and `d` has no replica. */
function scanned(queues, settings, ...changes) {
  const metadata = { queues: vi.fn(() => queues), evaluate: () => undefined }
  const node = new ScriptedNode({ members: { c: { running: false }, d: {} }, metadata }, ...changes)
  const { host } = node
  const rebuilder = new ReplicaRebuilder({ ...host, current: host.metadata }, settings, node.log)
  const tick = (ms) => rebuilder.tick(node.after(ms), node.raft.role === 'leader')
  tick(0)
  return { node, tick }
}

test.each([
  ['rebuilding its replica', REBUILD, { kind: 'rebuildReplica', uid: 1, node: 'c' }],
  ['adding replicas', { targetGroupSize: 4 }, { kind: 'growReplicas', uid: 1, size: 4 }],
])('a repair is proposed once, and logged as "%s"', (text, settings, command) => {
  const { node, tick } = scanned([QUEUE], settings)
  tick(1000)
  node.proposals[0].done(CHANGED)

  expect(node.commands).toEqual([command])
  expect(node.log.matching(text)).toMatchObject([{ queue: 'q' }])
})

test.each([
  ['on a follower', QUEUE, REBUILD, FOLLOWER],
  ['for a classic queue', CLASSIC, REBUILD, {}],
  ['if the free node is down', QUEUE, REBUILD, { members: { d: { running: false } } }],
  ['if the free node is draining', QUEUE, REBUILD, { members: { d: { isDraining: true } } }],
  ['if it would have no effect', QUEUE, REBUILD, { metadata: { evaluate: () => ok({ changed: false }) } }],
  ['at the target size', QUEUE, { targetGroupSize: 3 }, {}],
  ['to grow a stream', { ...QUEUE, settings: { type: 'stream' } }, { targetGroupSize: 4 }, {}],
])('no repair is proposed %s', (_, queue, settings, change) => {
  expect(scanned([queue], settings, change).node.commands).toEqual([])
})

test.each([
  ['fails', UNAVAILABLE],
  ['has no effect', ok({ changed: false })],
])('a repair that %s is repeated after a second', (_, outcome) => {
  const { node, tick } = scanned([QUEUE], REBUILD)
  node.proposals.pop().done(outcome)
  tick(999)
  expect(node.commands).toEqual([])

  tick(1)
  expect(node.commands).toHaveLength(1)
  expect(node.log.lines).toEqual([])
})

test.each([
  ['running', 63],
  ['down', 64],
])('a %s queue with an unsynchronised replica leaves capacity for %i repairs', (state, count) => {
  const { node } = scanned([{ ...QUEUE, state, mirrors: ['d'] }, ...Array(70).fill(QUEUE)], REBUILD)

  expect(node.commands).toHaveLength(count)
})

test.each([
  ['nothing has changed since the last scan', REBUILD, 1],
  ['no node has been down for long', { afterMs: 60_000 }, 0],
])('the queues are not scanned while %s', (_, settings, scans) => {
  const { node, tick } = scanned([CLASSIC], settings)
  tick(1000)

  expect(node.metadata.queues).toHaveBeenCalledTimes(scans)
})

test.each([
  ['continues at the next tick', {}, 1],
  ['ends with the leadership', FOLLOWER, 0],
])('a long scan %s', (_, change, count) => {
  const { node, tick } = scanned([...Array(10_000).fill(CLASSIC), QUEUE], REBUILD)
  expect(node.commands).toEqual([])

  node.set(change)
  tick(1000)
  expect(node.commands).toHaveLength(count)
})
