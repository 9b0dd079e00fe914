import { expect, test } from 'vitest'
import { CommitNode, partText, refused } from '../../test-support/commit-node.ts'
import { ABSENT, type Answer, DELETED, DONE, INCOMPLETE, UNKNOWN, UNSENT } from './commit-protocol.ts'
import { CommitServer } from './commit-server.ts'

const ATTEMPT = { id: 'c', attempt: 1 }
const APPLY = { kind: 'apply', ...ATTEMPT, coordinator: 1 }
const HEAD = { attempt: 1, coordinator: 1, splits: '0 ' }
const ABORT = { kind: 'abort', ...ATTEMPT }

/** Queue 1 coordinates a commit that acknowledges its message 5. Other nodes lead queues 2 and 3. */
function begun(fields = {}, node = new CommitNode()) {
  const server = new CommitServer(node.dependencies)
  const [own, two, three] = [node.add(1), node.add(2, 'remote'), node.add(3, 'remote')]
  own.held.add(5)
  const answers: Answer[] = []
  const others = [2, 3].map((uid) => [uid, `part ${uid}`])
  const commit = { kind: 'commit', epoch: 1, isRepeated: false, own: partText(['m'], { acks: [5] }), others, ...fields }
  const send = (request: object = commit): void => {
    server.ask(own.uid, { ...ATTEMPT, ...request } as never, (answer) => answers.push(answer))
    node.run()
  }
  const tick = (count = 1): void => {
    for (let left = count; left > 0; left -= 1) server.tick()
    node.run()
  }
  const respond = (first: Answer, second: Answer) => [two.respond(first), three.respond(second)]
  send()
  return { node, server, own, two, three, answers, send, tick, respond }
}

function written() {
  const commit = begun()
  commit.respond(DONE, DONE)
  return commit
}

function decided() {
  const commit = written()
  commit.own.stored()
  return commit
}

function applied() {
  const commit = decided()
  commit.respond(DONE, DONE)
  commit.own.stored()
  return commit
}

test('the decision follows all prepares, and no queue applies its part before it is safe (DECIDE-1, DECIDE-2)', () => {
  const { own, two, three, answers, tick, respond } = begun()
  expect(two.respond(DONE)).toEqual({ kind: 'prepare', ...ATTEMPT, coordinator: 1, text: 'part 2' })
  tick(200)
  expect(own.notes.size).toBe(0)
  expect(own.storing.length).toBe(0)
  three.respond(DONE)
  tick()
  expect(own.head()).toEqual({ ...HEAD, others: [2, 3], chunks: 1 })
  expect(own.effects).toEqual([])
  expect(two.requests).toEqual([])
  expect(own.storing.length).toBe(1)
  own.stored()
  tick()
  expect(own.effects).toEqual(['ack 5', 'flush', '10 m'])
  expect(two.requests).toEqual([APPLY])
  expect(three.requests).toEqual([APPLY])
  respond(DONE, DONE)
  expect(answers).toEqual([])
  own.stored()
  expect(answers).toEqual([DONE])
  expect(own.claims).toEqual({})
  expect(own.head()).toEqual({ ...HEAD, others: [], chunks: 0 })
})

test('a decision that is not safe is stored again at the next tick, once at a time (DECIDE-2)', () => {
  const { own, two, tick } = written()
  own.stored(false)
  expect(own.storing.length).toBe(0)
  expect(two.requests).toEqual([])
  tick(2)
  expect(own.storing.length).toBe(1)
  expect(two.requests).toEqual([])
  own.stored()
  expect(two.requests).toEqual([APPLY])
})

test.each([
  ['another queue', UNKNOWN, true],
  ['another queue whose request was not sent', UNSENT, true],
  ['its own queue', DONE, false],
])('the coordinator applies again at the next tick if %s has not applied its part', (_, answer, isSafe) => {
  const { own, two, answers, tick, respond } = decided()
  respond(DONE, answer)
  own.stored(isSafe)
  expect(answers).toEqual([])
  expect(two.requests).toEqual([])
  tick()
  expect(respond(DONE, DONE)).toEqual([undefined, isSafe ? APPLY : undefined])
  own.stored()
  expect(answers).toEqual([DONE])
  expect(own.effects.filter((effect) => effect.endsWith(' m'))).toEqual(['10 m'])
})

test.each([
  [DONE, refused(3, 'refused'), refused(3, 'refused'), [[ABORT], []]],
  [UNKNOWN, DONE, refused(2, 'unavailable'), [[], [ABORT]]],
  [UNSENT, refused(3, 'busy'), refused(3, 'busy'), [[], []]],
  [DELETED, UNSENT, refused(3, 'unavailable'), [[], []]],
])('after the answers %j and %j the commit is refused with %j', (first, second, refusal, aborts) => {
  const { node, server, own, two, three, answers, respond } = begun()
  respond(first, second)
  expect([two.requests, three.requests]).toEqual(aborts)
  expect(own.claims).toEqual({})
  expect(answers.length).toEqual(aborts.flat().length > 0 ? 0 : 1)
  respond(DONE, DONE)
  expect(answers).toEqual([refusal])
  expect(own.effects).toEqual([])
  expect(own.notes.size).toBe(0)
  expect(server.size).toBe(0)
  expect(node.chargedBytes).toBe(0)
})

test.each([
  [true, refused(2, 'refused')],
  [false, UNKNOWN],
])('a repeated commit is refused only if the absence of a decision is safe: %s (SERVE-2)', (isSafe, answer) => {
  const { own, answers, respond } = begun({ isRepeated: true })
  respond(refused(2, 'refused'), DELETED)
  expect(answers).toEqual([])
  own.stored(isSafe)
  expect(answers).toEqual([answer])
})

test('a deleted queue does not prevent a commit', () => {
  const { own, answers, respond } = begun()
  for (let phase = 0; phase < 2; phase += 1) {
    respond(DELETED, DONE)
    own.stored()
  }
  expect(answers).toEqual([DONE])
})

test('a coordinator whose queue closes before the decision aborts the prepared parts', () => {
  const { own, answers, tick, respond } = begun()
  own.isClosed = true
  tick()
  respond(DONE, DONE)
  expect(respond(DONE, DONE)).toEqual([ABORT, ABORT])
  expect(answers).toEqual([refused(1, 'unavailable')])
})

test.each([false, true])(
  'the outcome is unknown if the queue closes before the decision is safe (deleted: %s)',
  (isDeleted) => {
    const { node, server, own, two, answers } = written()
    Object.assign(own, { isClosed: true, isDeleted })
    own.stored(false)
    expect(answers).toEqual([UNKNOWN])
    expect(two.requests).toEqual([])
    expect(server.size).toBe(0)
    expect(node.chargedBytes).toBe(0)
  },
)

test('a decided commit is left to the next leader, before or while it is applied', () => {
  for (const { server, own, two, answers, respond } of [written(), decided()]) {
    own.isClosed = true
    respond(DONE, DONE)
    own.stored(own.effects.length === 0)
    expect(answers).toEqual([UNKNOWN])
    expect(two.requests).toEqual([])
    expect(server.size).toBe(0)
  }
})

test("a decided commit reaches the other queues although the coordinator's queue is deleted", () => {
  const { own, answers, tick, respond } = written()
  own.delete()
  own.stored()
  respond(DONE, UNKNOWN)
  expect(answers).toEqual([])
  tick()
  expect(respond(DONE, DONE)).toEqual([undefined, APPLY])
  expect(answers).toEqual([DONE])
})

test('the outcome is unknown, also for a repeated request, if a queue may have aborted its part', () => {
  const { own, answers, send, respond } = decided()
  respond(DONE, refused(3, 'unavailable'))
  own.stored()
  send()
  expect(answers).toEqual([INCOMPLETE, INCOMPLETE])
})

test.each([
  ['may have reached it', UNKNOWN, {}, DONE],
  ['was not sent', UNSENT, {}, INCOMPLETE],
  ['may have reached it, but this side has continued alone', UNKNOWN, { lineage: 7 }, INCOMPLETE],
  ['may have reached it, but another side may be serving', UNKNOWN, { apart: ['b'] }, INCOMPLETE],
])('a queue has no part, and the earlier request %s (DECIDE-4)', (_, earlier, metadata, outcome) => {
  const { node, own, answers, tick, respond } = decided()
  respond(DONE, earlier)
  own.stored()
  Object.assign(node.metadata, metadata)
  tick()
  respond(DONE, ABSENT)
  own.stored()
  expect(answers).toEqual([outcome])
})

test('the next leader does not report an incomplete commit as successful (DECIDE-4)', () => {
  const { server, own, answers, send, tick, respond } = decided()
  respond(DONE, ABSENT)
  own.stored()

  const next = own.reopen()
  server.opened(next.handle)
  send({ kind: 'commit', epoch: next.epoch })
  for (let step = 0; step < 2; step += 1) next.stored()
  tick()
  expect(answers).toEqual([INCOMPLETE, INCOMPLETE])
})

test('a repeated request gets the outcome of the first, and is not applied again (DECIDE-3)', () => {
  const { own, answers, send, respond } = decided()
  send()
  respond(DONE, DONE)
  own.stored()
  send()
  expect(answers).toEqual([DONE, DONE, DONE])
  expect(own.effects).toEqual(['ack 5', 'flush', '10 m'])
})

test("the decision is deleted when the client's node has the outcome", () => {
  const { server, own, send } = applied()
  send({ kind: 'forget' })
  expect(own.notes.size).toBe(0)
  expect(server.size).toBe(0)
})

test('otherwise the decision is kept for two minutes after it was applied everywhere (DECIDE-3)', () => {
  const { server, own, two, tick, respond } = decided()
  tick(50)
  respond(DONE, DONE)
  own.stored()
  tick(120)
  expect(own.notes.size).toBe(1)
  expect(server.size).toBe(1)
  expect(two.requests).toEqual([])
  expect(own.storing).toEqual([])
  tick()
  expect(own.notes.size).toBe(0)
  expect(server.size).toBe(0)
})

test('the next leader makes a decision safe again before it applies the commit (DECIDE-2)', () => {
  const { node, server, own, two, answers, respond } = written()
  own.storing[0]?.(false)
  const next = own.reopen()
  node.run()
  server.opened(next.handle)
  node.run()
  expect(next.effects).toEqual([])
  expect(two.requests).toEqual([])
  expect(next.claims.locked).toEqual([5])
  next.stored()
  expect(respond(DONE, DONE)).toEqual([APPLY, APPLY])
  next.stored()
  expect(answers).toEqual([UNKNOWN])
  expect(next.effects).toEqual(['ack 5', 'flush', '100 m'])
  expect(server.size).toBe(1)
})

test('the next leader finishes a partly applied part at once, and then asks the other queues again', () => {
  const { node, server, own, two, answers, respond } = decided()
  respond(DONE, DONE)
  own.stored(false)
  const next = own.reopen()
  next.held.delete(10)
  server.opened(next.handle)
  node.run()
  expect(answers).toEqual([UNKNOWN])
  expect(next.effects).toEqual(['flush', '100 m'])
  next.stored()
  expect(next.claims).toEqual({})
  expect(two.requests).toEqual([APPLY])
})

test('the end of a replaced coordinator does not remove its successor', () => {
  const { server, own, respond } = decided()
  server.opened(own.reopen().handle)
  respond(DONE, DONE)
  own.stored(false)
  expect(server.size).toBe(1)
})

/** The coordinator's part has only a message. */
function writtenWithMessage() {
  const commit = begun({ own: partText(['m']) })
  commit.respond(DONE, DONE)
  return commit
}

test('the own messages share the sync of the decision (DECIDE-2)', () => {
  const { own, two, answers } = writtenWithMessage()
  expect(own.effects).toContain('10 m')
  expect(own.claims, 'before the sync').toEqual({ withheld: [10] })
  expect([two.requests, answers], 'before the sync').toEqual([[], []])

  own.stored()
  expect(own.claims).toEqual({})
  expect(two.requests).toEqual([APPLY])
})

test('the answer waits for parts that only acknowledge (DECIDE-5)', () => {
  const { own, answers, respond } = writtenWithMessage()
  own.stored()
  expect(answers).toEqual([])
  expect(respond(DONE, DONE)).toEqual([APPLY, APPLY])
  expect(answers).toEqual([DONE])
})

test('a forgotten decision is kept until every queue has applied its part (DECIDE-3)', () => {
  const { server, own, send, tick, respond } = writtenWithMessage()
  own.stored()
  send({ kind: 'forget' })
  respond(DONE, UNKNOWN)
  expect(own.head()).toMatchObject({ others: [2, 3] })

  tick()
  respond(DONE, DONE)
  expect(own.notes.size).toBe(0)
  expect(server.size).toBe(0)
})

test("the answer waits for the coordinator's own acknowledgements (DECIDE-5)", () => {
  const { own, answers, respond } = begun({ own: partText([], { acks: [5] }) })
  respond(DONE, DONE)
  own.stored()
  respond(DONE, DONE)
  expect(own.effects).toContain('ack 5')
  expect(answers).toEqual([])

  own.stored()
  expect(answers).toEqual([DONE])
})

test('a repeated commit of a single queue is not answered before its decision is safe (DECIDE-2)', () => {
  const { answers, send } = begun({ others: [] })

  send()

  expect(answers).toEqual([])
})

test('a part that is absent after an unanswered apply counts as applied (DECIDE-4)', () => {
  const { own, two, answers, respond, tick } = decided()
  own.stored()
  respond(UNKNOWN, DONE)

  tick()
  two.respond(ABSENT)

  expect(answers).toEqual([DONE])
})

test('a part that the promotion of a standby site has restored is aborted once its commit is applied (SERVE-6)', () => {
  const { node, server, own, answers, send } = applied()
  const promoted = own.reopen()
  server.opened(promoted.handle)
  node.run()
  promoted.stored()
  answers.length = 0

  send({ kind: 'inquire' })
  expect(answers).toEqual([])

  promoted.stored()
  expect(answers).toEqual([refused(1, 'unavailable')])
})

test('an applied commit is still reported as successful after a late inquiry (SERVE-6)', () => {
  const { own, answers, send } = applied()

  send({ kind: 'inquire', epoch: 1 })
  own.stored()
  send({ kind: 'commit', epoch: 1, isPrepared: true })

  expect(answers).toEqual([DONE, refused(1, 'unavailable'), DONE])
})

test('an inquiry is not refused while a queue has yet to apply its part (SERVE-6)', () => {
  const { own, answers, send, respond } = decided()
  respond(DONE, UNKNOWN)
  own.stored()

  send({ kind: 'inquire' })

  expect(answers).toEqual([UNKNOWN])
})
