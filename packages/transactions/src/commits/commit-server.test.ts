import type { QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { CommitNode, partText, refused } from '../../test-support/commit-node.ts'
import { REMEMBERED_TICKS } from './commit-coordinator.ts'
import { ABSENT, type Answer, DELETED, DONE, UNKNOWN, UNSENT } from './commit-protocol.ts'
import { CommitServer, FORGET_DELAY_MS, FORGETS_MAX } from './commit-server.ts'

const TEXT = partText(['m'], { acks: [5] })
const PREPARE = { kind: 'prepare', coordinator: 2, text: TEXT }
const APPLY = { kind: 'apply', coordinator: 2 }
const COMMIT = { kind: 'commit', epoch: 1, isRepeated: false, own: TEXT, others: [] }
const INQUIRY = { kind: 'inquire', id: 'c', attempt: 1 }
const APPLIED = ['ack 5', 'flush', '10 m']

/** This node leads queue 1, which has message 5. Another node leads the coordinator's queue 2. */
function serving() {
  const node = new CommitNode()
  const groups = { reply: undefined, request: (_stream, _request, done) => done(groups.reply) }
  const server = new CommitServer(node.dependencies, groups)
  const [queue, coordinator] = [node.add(1), node.add(2, 'remote')]
  queue.held.add(5)
  const answers: Answer[] = []
  const send = (request: object, uid = 1): void => {
    server.ask(uid as QueueUid, { id: 'c', attempt: 1, ...request } as never, (answer) => answers.push(answer))
    node.run()
  }
  const tick = (count = 1): void => {
    for (let left = count; left > 0; left -= 1) server.tick()
    node.run()
  }
  return { node, server, groups, queue, coordinator, answers, send, tick }
}

function prepared() {
  const served = serving()
  served.send(PREPARE)
  served.queue.stored()
  served.answers.length = 0
  return served
}

test('a request is answered without being sent if its queue is unknown, down or closed', () => {
  const { queue, coordinator, answers, send } = serving()
  coordinator.isDown = true
  queue.isClosed = true
  for (const uid of [1, 2, 51, 50]) send(PREPARE, uid)
  expect(answers).toEqual([UNSENT, UNSENT, UNSENT, DELETED])
})

test.each([
  [{ ok: true, value: {} }, DONE],
  [{ ok: true, value: { isAbsent: true } }, ABSENT],
  [{ ok: true, value: { obstacle: 'reassigned' } }, refused(3, 'reassigned')],
  [{ ok: false, error: { kind: 'notFound' } }, DELETED],
  [{ ok: false, error: { kind: 'timeout' } }, UNKNOWN],
])('a stream coordinates no other part, and its reply %j to a prepare is the answer %j', (reply, answer) => {
  const { node, groups, answers, send } = serving()
  node.add(3, 'stream')
  groups.reply = reply
  for (const request of [{ kind: 'commit', others: [[1, '']] }, PREPARE]) send(request, 3)
  expect(answers).toEqual([UNSENT, answer])
})

test.each([
  ['notFound', DELETED],
  ['unavailable', UNKNOWN],
  [refused(2, 'busy'), refused(2, 'busy')],
] as const)("another node's response %j is the answer %j", (response, answer) => {
  const { coordinator, answers, send } = serving()
  send(INQUIRY, 2)
  expect(coordinator.respond(response)).toEqual(INQUIRY)
  expect(answers).toEqual([answer])
})

test('a stopped server sends nothing, calls no callback, and answers other nodes that their requests had no effect', () => {
  const { server, queue, coordinator, answers, send } = serving()
  send(PREPARE)
  server.stop()
  queue.stored()
  send(INQUIRY, 2)
  const texts: string[] = []
  server.answer(queue.handle, JSON.stringify({ ...INQUIRY, kind: 'abort' }), (text) => texts.push(text))
  expect(answers).toEqual([])
  expect(coordinator.requests).toEqual([])
  expect(texts).toEqual([JSON.stringify(UNSENT)])
  expect(server.size).toBe(1)
})

test("a commit for another epoch of the coordinator's queue does not begin (SERVE-3)", () => {
  const { server, answers, send } = serving()
  send({ ...COMMIT, epoch: 0 })
  expect(answers).toEqual([UNSENT])
  expect(server.size).toBe(0)
})

test.each([
  [false, [refused(1, 'unsafe')]],
  [true, []],
])(
  'a commit that its coordinator refuses is answered at once unless it is repeated: %s (SERVE-2)',
  (isRepeated, early) => {
    const { queue, answers, send } = serving()
    queue.refusal = 'unsafe'
    send({ ...COMMIT, isRepeated })
    expect(answers).toEqual(early)
    queue.stored()
    expect(answers).toEqual([refused(1, 'unsafe')])
  },
)

test.each([
  [PREPARE, DONE],
  [APPLY, ABSENT],
  [{ ...APPLY, coordinator: 51 }, ABSENT],
  [INQUIRY, refused(1, 'unavailable')],
])('%j for an unknown commit is answered with %j only once the queue is safe (SERVE-2, SERVE-4)', (request, answer) => {
  for (const isSafe of [true, false]) {
    const { queue, answers, send } = serving()
    send(request)
    expect(answers).toEqual([])
    queue.stored(isSafe)
    expect(answers).toEqual([isSafe ? answer : UNKNOWN])
  }
})

test("a queue without a part may have aborted it if the coordinator's queue is deleted", () => {
  const { coordinator, answers, send } = serving()
  coordinator.delete()
  send(APPLY)
  expect(answers).toEqual([refused(1, 'unavailable')])
})

test('an inquiry is refused for every attempt but the one that the coordinator has', () => {
  const { queue, answers, send } = serving()
  send({ ...COMMIT, others: [[2, '']], attempt: 2 })
  send({ ...INQUIRY, attempt: 2 })
  send(INQUIRY)
  queue.stored()
  expect(answers).toEqual([UNKNOWN, refused(1, 'unavailable')])
})

test.each([
  [true, DONE],
  [false, UNKNOWN],
])('the release of staged messages is reported when it ends: %s', (isReleased, answer) => {
  const { node, queue, answers, send } = serving()
  send({ kind: 'awaitRelease' })
  queue.releasing.get('c')?.(isReleased)
  node.run()
  expect(answers).toEqual([answer])
})

test('a refused part leaves nothing behind', () => {
  const { server, queue, answers, send } = serving()
  queue.refusal = 'refused'
  send(PREPARE)
  expect(answers).toEqual([refused(1, 'refused')])
  expect(server.size).toBe(0)
  expect(queue.notes.size).toBe(0)
})

test('an applied part is forgotten once it is safe', () => {
  const { node, server, queue, answers, send } = prepared()
  send(APPLY)
  send(APPLY)
  expect(answers).toEqual([])
  expect(queue.effects).toEqual(APPLIED)
  queue.stored()
  expect(answers).toEqual([DONE, DONE])
  expect(server.size).toBe(0)
  expect(queue.notes.size).toBe(0)
  expect(queue.claims).toEqual({})
  expect(node.chargedBytes).toBe(0)
})

test('a part that has begun to be applied ignores an abort, and is applied again without an inquiry', () => {
  const { server, queue, coordinator, answers, send, tick } = prepared()
  send(APPLY)
  queue.stored(false)
  send({ kind: 'abort' })
  expect(answers).toEqual([UNKNOWN, DONE])
  expect(server.size).toBe(1)
  tick(2)
  queue.stored()
  expect(coordinator.requests).toEqual([])
  expect(server.size).toBe(0)
  expect(queue.effects).toEqual(APPLIED)
})

test('only a request for its own attempt ends a part', () => {
  const { server, queue, answers, send } = prepared()
  for (const kind of ['apply', 'abort', 'forget']) send({ ...APPLY, kind, attempt: 2 })
  expect(server.size).toBe(1)
  expect(queue.effects).toEqual([])
  expect(answers).toEqual([DONE, DONE])
  send({ kind: 'abort' })
  expect(server.size).toBe(0)
  expect(queue.notes.size).toBe(0)
  expect(queue.claims).toEqual({})
  expect(queue.effects).toEqual([])
})

test('a later attempt is refused while the earlier part exists, and makes the queue ask about that part', () => {
  const { queue, coordinator, answers, send } = prepared()
  const again = { ...PREPARE, attempt: 2, text: partText(['m']) }
  send(again)
  expect(coordinator.respond(refused(2, 'unavailable'))).toEqual(INQUIRY)
  send(again)
  queue.stored()
  expect(answers).toEqual([refused(1, 'busy'), DONE])
  expect(queue.head()).toEqual({ attempt: 2, coordinator: 2, chunks: 1 })
})

test('a prepared queue asks from the second tick on, one inquiry at a time, until it is refused (SERVE-1)', () => {
  const { server, queue, coordinator, tick } = prepared()
  tick()
  expect(coordinator.requests).toEqual([])
  for (const answer of [UNKNOWN, UNSENT, DELETED, refused(2, 'unavailable')]) {
    tick(answer === UNKNOWN ? 1 : 3)
    expect(server.size).toBe(1)
    expect(coordinator.requests).toEqual([INQUIRY])
    coordinator.respond(answer)
  }
  expect(server.size).toBe(0)
  expect(queue.notes.size).toBe(0)
  expect(queue.claims).toEqual({})
})

test.each([
  [50, 0],
  [1, 1],
])(
  "a part is aborted if the coordinator's queue is deleted, but not if the metadata is behind (index %i)",
  (index, size) => {
    const { node, server, coordinator, tick } = prepared()
    node.appliedIndex = index
    coordinator.delete()
    tick(2)
    expect(server.size).toBe(size)
  },
)

test.each([
  ['is still unknown after a read barrier is aborted', undefined, false, 0],
  ['is unknown without a metadata quorum stays', { text: 'timeout' }, false, 1],
  ['arrives with a read barrier stays', undefined, true, 1],
])("a part whose coordinator's queue %s", (_, error, isDeclared, size) => {
  const { node, server, coordinator, tick } = prepared()
  node.appliedIndex = 1
  coordinator.delete()
  tick(2)
  if (isDeclared) node.add(2, 'remote')
  node.barriers[0](error)
  node.run()
  expect(server.size).toBe(size)
})

test('a late answer about an aborted attempt does not delete the part of the next one', () => {
  const { server, queue, coordinator, send, tick } = prepared()
  tick(2)
  send({ kind: 'abort' })
  send({ ...PREPARE, attempt: 2 })
  coordinator.respond(refused(2, 'unavailable'))
  expect(server.size).toBe(1)
  expect(queue.head()).toEqual({ attempt: 2, coordinator: 2, chunks: 1 })
})

test('the part of a closed queue releases its memory, and its notes stay for the next leader', () => {
  const { node, server, queue, coordinator, tick } = prepared()
  queue.isClosed = true
  tick(2)
  expect(server.size).toBe(0)
  expect(node.chargedBytes).toBe(0)
  expect(queue.notes.size).toBe(2)
  expect(coordinator.requests).toEqual([])
})

test('a queue that opens with a part asks about it at once, and replaces the part of its earlier leader', () => {
  const { node, server, queue, coordinator, send } = prepared()
  const { chargedBytes } = node
  const next = queue.reopen()
  server.opened(next.handle)
  node.run()
  expect(coordinator.requests).toEqual([INQUIRY])
  expect(node.chargedBytes).toEqual(chargedBytes)
  expect(server.size).toBe(1)
  send(APPLY)
  expect(queue.effects).toEqual([])
  expect(next.effects).toEqual(['ack 5', 'flush', '100 m'])
})

test.each([
  [PREPARE, PREPARE],
  [COMMIT, { ...COMMIT, epoch: 2 }],
])('a leader without the notes of its predecessor on this node begins the commit again: %j', (first, second) => {
  const { queue, send } = serving()
  send(first)
  const next = queue.reopen()
  next.notes.clear()
  send({ ...second, attempt: 2 })
  expect(next.head()).toMatchObject({ attempt: 2 })
})

test('the pending parts are those of open queues that a running coordinator has yet to apply', () => {
  const { node, server, send } = prepared()
  node.add(9, 'remote', { state: 'down' })
  const [, , closed, , finished] = [3, 4, 5, 6, 7].map((uid) => node.add(uid))
  const part = { text: partText(['m']), own: partText(['m']) }
  send({ ...COMMIT, ...part }, 3)
  send({ ...PREPARE, ...part, coordinator: 9 }, 4)
  for (const uid of [5, 6]) send({ ...PREPARE, ...part }, uid)
  send({ ...COMMIT, ...part }, 7)
  finished.stored()
  finished.stored()
  closed.isClosed = true
  const pending = server.pendingParts(new Set([1, 3, 4, 5, 7] as QueueUid[]))
  expect(pending.map(({ queue }) => queue.uid)).toEqual([1, 3])
  expect(server.size).toBe(6)
})

test('acknowledgements are answered once they are safe, and leave no note', () => {
  const { server, queue, answers, send } = serving()
  send({ kind: 'acknowledge', indexes: [5] })
  expect(queue.effects).toEqual(['ack 5'])
  expect(answers, 'before the sync').toEqual([])

  queue.stored()
  expect(answers).toEqual([DONE])
  expect(server.size).toBe(0)
  expect(queue.notes.size).toBe(0)
})

test('acknowledgements are refused for a locked message, and for a full disk', () => {
  const { node, queue, answers, send } = prepared()
  send({ kind: 'acknowledge', indexes: [4, 5] })
  node.messageLog.isDiskFull = true
  send({ kind: 'acknowledge', indexes: [4] })
  expect(answers).toEqual([refused(1, 'busy'), refused(1, 'diskFull')])
  expect(queue.effects).toEqual([])
})

test("a part that the client's node has prepared names the coordinator's epoch, also from its next leader (SERVE-5)", () => {
  const { node, server, queue, coordinator, send } = serving()
  send({ ...PREPARE, epoch: 4 })
  server.opened(queue.reopen().handle)
  node.run()
  expect(coordinator.requests).toEqual([{ ...INQUIRY, epoch: 4 }])
})

test('an inquiry for a later epoch of the coordinator is not refused (SERVE-5)', () => {
  const { queue, answers, send } = serving()
  send({ ...INQUIRY, epoch: 2 })
  queue.stored()
  expect(answers).toEqual([UNKNOWN])
})

test('a prepared commit does not begin after an inquiry about it, but its next attempt does (SERVE-5)', () => {
  const { server, queue, answers, send, tick } = serving()
  send({ ...INQUIRY, epoch: 1 })
  queue.stored()
  tick(120)
  send({ ...COMMIT, others: [[2, '']], isPrepared: true })
  expect(answers).toEqual([refused(1, 'unavailable'), UNSENT])
  expect(server.size).toBe(0)

  send({ ...COMMIT, attempt: 2 })
  expect(server.size).toBe(1)
})

test.each([
  [REMEMBERED_TICKS, 0],
  [REMEMBERED_TICKS + 1, 1],
])('%i ticks after a refused inquiry, %i prepared commits begin (SERVE-5)', (ticks, count) => {
  const { server, send, tick } = serving()
  send({ ...INQUIRY, epoch: 1 })

  tick(ticks)
  send({ ...COMMIT, isPrepared: true })

  expect(server.size).toBe(count)
})

test.each([PREPARE, COMMIT])('a $kind that an earlier leadership has lost can be repeated', (request) => {
  const { queue, send } = serving()
  send(request)
  queue.notes.clear()
  const next = queue.reopen()

  send({ ...request, attempt: 2, epoch: next.epoch })

  expect(next.head()).toMatchObject({ attempt: 2 })
})

test('a stream receives the text and the coordinator of its part', () => {
  const { node, groups, send } = serving()
  const requests = []
  node.add(3, 'stream')
  groups.request = (_, request) => requests.push(request)

  send(PREPARE, 3)

  expect(requests).toMatchObject([PREPARE])
})

function forgetting(count: number) {
  const served = serving()
  for (let i = 0; i < count; i += 1)
    served.server.ask(served.coordinator.uid, { kind: 'forget', id: `c${i}`, attempt: 1 }, () => {})
  return served
}

test('the forgets for another node are sent together after a delay, and no other request waits for them', () => {
  const { node, server, coordinator } = forgetting(2)
  server.ask(coordinator.uid, INQUIRY as never, () => {})
  node.time.advance(FORGET_DELAY_MS - 1)
  expect(coordinator.requests.map(({ id }) => id)).toEqual(['c'])
  node.time.advance(1)
  expect(coordinator.requests.map(({ id }) => id)).toEqual(['c', 'c0', 'c1'])
})

test('a full batch of forgets is sent at once, and the next one after its own delay', () => {
  const { node, coordinator } = forgetting(FORGETS_MAX + 1)
  expect(coordinator.requests).toHaveLength(FORGETS_MAX)
  node.time.advance(FORGET_DELAY_MS)
  expect(coordinator.requests).toHaveLength(FORGETS_MAX + 1)
})

test('a stopping node sends its waiting forgets', () => {
  const { server, coordinator } = forgetting(1)
  server.stop()
  expect(coordinator.requests).toMatchObject([{ kind: 'forget', id: 'c0' }])
})
