import { ok } from '@warren/kernel'
import { carriedByNode, findBodies } from '@warren/migration'
import type { Json, QueueRecord } from '@warren/model'
import {
  ACTIONS,
  answerPeer,
  defineQueueAction,
  endRetryDelays,
  refusal,
  runAction,
  runOnQueue,
  setClusterName,
  syncMirrors,
} from '@warren/operations'
import { beforeEach, expect, test } from 'vitest'
import { z } from 'zod'
import { declareQueue, foundCluster } from '../test-support/fake-cluster.ts'
import { FakeNode } from '../test-support/fake-node.ts'

const ALL_ACTIONS = [...ACTIONS, carriedByNode, findBodies]
const ORDER = { select: { kind: 'all' }, to: { kind: 'origin' }, isCopy: false, isDryRun: false } as const
const FILTER = { contains: 'x', routingKey: 'k', headers: JSON.parse('{"__proto__":"a","b":""}') }

/** Every kind of query that the released version sends, with its optional fields. */
const RELEASED_QUERIES: readonly { readonly kind: string; readonly [field: string]: Json }[] = [
  ...['node', 'view', 'totals', 'attention', 'damaged', 'forgetLogins'].map((kind) => ({ kind })),
  ...['jobs', 'shovels', 'federationLinks', 'carried'].map((kind) => ({ kind })),
  ...['findings', 'heldByConsumer', 'forgetDamaged', 'endPauses'].map((kind) => ({ kind, uid: 7 })),
  { kind: 'list', what: 'channels', columns: ['pid'], pids: ['<a.1.2.0>'] },
  { kind: 'queueStatistics', uids: [7] },
  { kind: 'queueStatistics', uids: [7], contents: true },
  { kind: 'mirrorSync', uid: 7, action: 'cancel' },
  { kind: 'cookie', step: 'giveUp', sealed: 's' },
  { kind: 'closeConnection', incarnation: 1, serial: 2, reason: 'r' },
  { kind: 'stopJob', id: '1.rabbit@b' },
  { kind: 'restartShovel', vhost: '/', name: 's' },
  { kind: 'restartFederationLink', id: 'l' },
  { kind: 'settleTaken', token: 't', user: 'u', answer: { ack: 'all', requeue: [1], reject: [] } },
  {
    kind: 'messages',
    uid: 7,
    from: 3,
    fromMs: 4,
    isBackwards: true,
    count: 1,
    bytesMax: 9,
    isBase64: false,
    ...FILTER,
  },
  { kind: 'messageBody', uid: 7, index: 1, from: 0, bytesMax: 9 },
  { kind: 'holders', uid: 7, indexes: [1] },
  { kind: 'bodies', uid: 7, samples: [{ atMs: 1, bytes: 2, hash: 3 }], isThorough: false },
  ...[
    { kind: 'indexes', indexes: [1] },
    { kind: 'found', filter: FILTER },
    { kind: 'first', count: 2 },
  ].map((select) => ({ kind: 'move', uid: 7, ...ORDER, select, rate: 0.5, user: 'u', isLimited: true })),
  ...[{ kind: 'queue', name: 'q' }, { kind: 'exchange', name: '', routingKey: 'k' }, { kind: 'nowhere' }].map((to) => ({
    kind: 'move',
    uid: 7,
    ...ORDER,
    to,
    isLimited: false,
  })),
  {
    kind: 'moveRange',
    uid: 7,
    ...ORDER,
    select: { kind: 'first', count: 1, filter: FILTER },
    isLimited: false,
  },
]

let node: FakeNode
let leader: FakeNode
let queue: QueueRecord
let sent: Json[]

beforeEach(() => {
  node = new FakeNode('a')
  leader = new FakeNode('b')
  foundCluster(node)
  declareQueue(node, 'q', { leader: 'b' })
  queue = [...node.running.metadata.queues()][0] as QueueRecord
  sent = []
})

function respondWith(respond: (query: Json) => Promise<Json>): { node: FakeNode; app: FakeNode['running'] } {
  node.running.peer = (query) => {
    sent.push(JSON.parse(JSON.stringify(query)))
    return respond(query)
  }
  return { node, app: node.running }
}

test('no two actions have the same name', () => {
  const names = ALL_ACTIONS.map(({ name }) => name)
  expect(names.filter((name, index) => names.indexOf(name) !== index)).toEqual([])
})

test.each(RELEASED_QUERIES)('the released query $kind is accepted, and loses no field', (query) => {
  const action = ALL_ACTIONS.find(({ name }) => name === query.kind)
  expect(action?.runsOn).toMatch(/^(queueLeader|namedNode|allNodes)$/)
  const target = action?.runsOn === 'queueLeader' ? { uid: query['uid'] } : {}
  expect({ kind: query.kind, ...target, ...action?.input.parse(query) }).toEqual(query)
})

test('an action for the leader travels as its name, the uid and its input, and the answer is the bare result', async () => {
  leader.running.laggingMirrors = 2
  const place = respondWith((query) => answerPeer(leader, query))
  expect(await runOnQueue(place, syncMirrors, queue, { action: 'sync' })).toEqual(ok(2))
  expect(sent).toEqual([{ kind: 'mirrorSync', uid: queue.uid, action: 'sync' }])
  expect(await answerPeer(leader, { kind: 'mirrorSync', uid: 1, action: 'sync' })).toBe(2)
  expect(await answerPeer(leader, { kind: 'forgetLogins' })).toBeNull()
  expect(node.running.mirrorSyncs).toEqual([])
})

test('a leader that does not respond is named in the error', async () => {
  const place = respondWith(() => Promise.reject(new Error('timeout')))
  expect(await runOnQueue(place, endRetryDelays, queue, {})).toEqual({
    ok: false,
    error: { kind: 'unavailable', text: 'node rabbit@b did not answer: timeout' },
  })
})

test('an action of another package is forwarded, and its refusal keeps its kind', async () => {
  const action = defineQueueAction({
    name: 'halve',
    summary: 'Halve a number',
    input: z.object({ number: z.int() }),
    permission: { tag: 'administrator' },
    runsOn: 'queueLeader',
    run: ({ node: { name } }, { number }) =>
      number % 2 === 0 ? ok(number / 2) : refusal('rejected', `odd on ${name}`),
  })
  const place = respondWith((query) => answerPeer(leader, query, [action]))
  expect(await runOnQueue(place, action, queue, { number: 4 })).toEqual(ok(2))
  expect(await runOnQueue(place, action, queue, { number: 3 })).toEqual(refusal('rejected', 'odd on rabbit@b'))
  expect(await runOnQueue(place, action, queue, { number: 0.5 })).toMatchObject({ error: { kind: 'invalid' } })
  expect(sent).toHaveLength(2)
})

test.each<[Json, string]>([
  [{ kind: 'ofNewerVersion' }, "unknown query 'ofNewerVersion'"],
  [{ kind: 'setClusterName', name: 'x' }, "unknown query 'setClusterName'"],
  [{ kind: 'mirrorSync', uid: 1, action: 'stop' }, 'invalid field "action"'],
  [{ kind: 'mirrorSync', action: 'sync' }, 'invalid field "uid"'],
  [null, 'expected object'],
])('the query %j is refused without running anything', async (query, text) => {
  await expect(answerPeer(leader, query)).rejects.toThrow(text)
  expect(leader.running.mirrorSyncs).toEqual([])
})

test('invalid input does not reach an action on this node', async () => {
  const outcome = await runAction({ node, app: node.running }, setClusterName, { name: 1 as unknown as string })
  expect(outcome).toMatchObject({ error: { kind: 'invalid', text: expect.stringContaining('"name"') } })
  expect(node.running.metadata.clusterName).toBe('c1')
})
