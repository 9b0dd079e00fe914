/** What a `RemoteQueue` sends to its leader's node, and how `RemoteQueues` follows the metadata. */

import { type LogIndex, present, type Result } from '@warren/kernel'
import { NodeMemory } from '@warren/resources'
import { describe, expect, test } from 'vitest'
import { B, C, type RecordChanges, recordWith } from '../../../test-support/queue-fakes.ts'
import type { ConsumeOptions, QueueError, QueueOperations } from '../../queue-operations.ts'
import { RoleTable } from '../directory/roles/role-table.ts'
import * as wire from '../records/wire/peer-codec.ts'
import type { PeerConnections } from './peers/peer-connections.ts'
import { type RemoteQueue, RemoteQueues } from './remote-queue.ts'
import type { ResendBuffers } from './resend/resend-buffers.ts'

type Done = (result: Result<unknown, QueueError>) => void

const INDEX = 5 as LogIndex
const MIRRORED = { mirrors: [C], settings: { mirroring: { mode: 'all' } } } as unknown as RecordChanges

/** A handle of a queue that `B` leads. `calls` has the calls of the client, and the errors that `done` receives. */
function open(changes: RecordChanges = {}) {
  const calls: string[] = []
  const record = recordWith({ leader: B, ...changes })
  const recorder = (name: string) => () => calls.push(name)
  const client = {
    isOpen: true,
    sessionCount: 1,
    settlesOf() {},
    settle: (_settles: unknown, index: number, outcome: string) => calls.push(`${outcome} ${index}`),
    ask: (kind: number, _uid: number, _request: unknown, _timeoutMs: number, flags = 0) =>
      calls.push(`ask ${kind} ${flags}`),
    setPaused: (_uid: number, isPaused: boolean) => calls.push(`paused ${isPaused}`),
    consume: recorder('consume'),
    browse: recorder('browse'),
    commit: recorder('commit'),
    annotate: recorder('annotate'),
    writeSettles: recorder('write settlements'),
    abandonQueue: recorder('abandon'),
    forgetQueue: recorder('forget'),
  }
  const waiting: (() => void)[] = []
  const buffer = { leader: B, takesPublishes: true, afterPublishes: (action: () => void) => waiting.push(action) }
  const table = new RoleTable()
  const queues = new RemoteQueues(
    { get: () => ({ client }) } as unknown as PeerConnections,
    { of: () => buffer, find: () => undefined } as unknown as ResendBuffers,
    new NodeMemory({ soon() {} }).open(),
    table,
  )
  const done: Done = (result) => calls.push(result.ok ? 'ok' : result.error.kind)
  return { calls, record, client, buffer, waiting, table, queues, done, handle: queues.open(record) }
}

const deleting = (ifUnused: boolean, ifEmpty: boolean) => (queue: RemoteQueue, done: Done) =>
  queue.delete({ ifUnused, ifEmpty }, done)

/** Each request, the call that it makes, and whether an outdated handle refuses it. */
const REQUESTS: [string, (queue: RemoteQueue, done: Done) => void, string, boolean][] = [
  ['consume', (queue, done) => queue.consume({} as ConsumeOptions, done), 'consume', true],
  ['get', (queue, done) => queue.get(false, done), `ask ${wire.KIND_GET} 0`, true],
  ['browse', (queue, done) => queue.browse(0, 1, done), 'browse', false],
  ['commit', (queue, done) => queue.commit('', done), 'commit', false],
  ['purge', (queue, done) => queue.purge(done), `ask ${wire.KIND_PURGE} 0`, false],
  ['statistics', (queue, done) => queue.statistics(done), `ask ${wire.KIND_STATISTICS} 0`, false],
  ['declare', (queue, done) => queue.declared(done), `ask ${wire.KIND_DECLARED} 0`, false],
  ['consumers', (queue, done) => queue.consumers(done), `ask ${wire.KIND_CONSUMERS} 0`, false],
  ['delete if unused', deleting(true, false), `ask ${wire.KIND_DELETE} ${wire.DELETE_IF_UNUSED}`, false],
  ['delete if empty', deleting(false, true), `ask ${wire.KIND_DELETE} ${wire.DELETE_IF_EMPTY}`, false],
]

describe.each(REQUESTS)('%s', (_name, request, call, needsSession) => {
  test('is sent after the buffered publishes', () => {
    const { calls, waiting, handle, done } = open(MIRRORED)
    request(handle, done)
    expect(calls).toEqual([])
    for (const action of waiting) action()
    expect(calls).toEqual([call])
  })

  test('fails while the queue is down or its lane is closed', () => {
    const [down, closed] = [open({ state: 'down' }), open()]
    closed.client.isOpen = false
    for (const { handle, done } of [down, closed]) request(handle, done)
    expect([down.calls, closed.calls]).toEqual([['leaderDown'], ['leaderDown']])
  })

  test(`${needsSession ? 'fails' : 'is sent'} through the handle of an ended session`, () => {
    const { calls, client, handle, done } = open()
    client.sessionCount += 1
    request(handle, done)
    expect(calls).toEqual([needsSession ? 'leaderDown' : call])
  })
})

test.each([
  [{}, ['annotate', 'ack 5', 'requeue 6', 'requeue 7', 'write settlements']],
  [{ isOpen: false }, ['ack 5', 'requeue 6', 'requeue 7', 'write settlements']],
  [{ sessionCount: 2 }, ['write settlements']],
])(
  'settlements belong to their session, and annotations also need an open lane: %j (PEERCLIENT-3)',
  (state, expected) => {
    const { calls, client, handle } = open()
    Object.assign(client, state)
    handle.annotate(INDEX, Buffer.alloc(0))
    handle.settle(INDEX, 'ack')
    handle.takeBack(Float64Array.of(6, 7))
    handle.deliverNow()
    expect(calls).toEqual(expected)
  },
)

test('a consumer of a paused queue is paused on this node too', () => {
  const { calls, handle, done } = open({ pausedAtMs: 1 })
  handle.consume({} as ConsumeOptions, done)
  expect(calls).toEqual(['consume', 'paused true'])
})

test('a queue that is down takes publishes only if its buffer does', () => {
  const [plain, mirrored] = [open({ state: 'down' }), open({ ...MIRRORED, state: 'down' })]
  expect([open(), plain, mirrored].map(({ handle }) => handle.takesPublishes)).toEqual([true, false, true])
  mirrored.buffer.takesPublishes = false
  expect(mirrored.handle.takesPublishes).toBe(false)
})

test('each session has one handle, which is the same as no other', () => {
  const { client, queues, handle } = open()
  expect(queues.find(handle.uid)).toBe(handle)
  client.sessionCount += 1
  const others = [handle, present(queues.find(handle.uid)), open().handle, {} as QueueOperations]
  expect(others.map((other) => handle.isSameAs(other))).toEqual([true, false, false, false])
})

describe('a changed record', () => {
  test.each([
    [{}, { autoDelete: true }, [], true],
    [{}, { pausedAtMs: 1 }, ['paused true'], true],
    [{ pausedAtMs: 1 }, { pausedAtMs: undefined }, ['paused false'], true],
    [{}, { state: 'down' }, ['abandon'], true],
    [{}, { epoch: 9 }, ['abandon'], true],
    [{ state: 'down' }, { state: 'running', epoch: 9 }, [], true],
    [{ state: 'down' }, { leader: C }, ['abandon'], false],
  ])('from %j to %j makes the calls %j', (before, changes, expected, keepsHandle) => {
    const { table, calls, record, queues, handle } = open(before)
    const changed = recordWith(changes, record)
    queues.update(changed)
    expect([calls, table.get(record.uid) !== undefined, handle.record]).toEqual([expected, keepsHandle, changed])
  })

  test('with mirrors gives the queue a buffer, which it keeps when they are gone (RESEND-4)', () => {
    const { record, buffer, queues, handle } = open()
    expect(handle.resendBuffer).toBeUndefined()
    queues.update(recordWith(MIRRORED, record))
    queues.update(record)
    expect(handle.resendBuffer).toBe(buffer)
  })
})

test.each([
  ['promoted', 'abandon'],
  ['forget', 'forget'],
] as const)('`%s` ends the use of a queue', (method, call) => {
  const { table, calls, record, queues } = open()
  queues[method](record.uid)
  queues.update(record)
  expect([calls, [...table.remotes.keys()]]).toEqual([[call], []])
})
