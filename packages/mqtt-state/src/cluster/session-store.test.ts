import { expect, test, vi } from 'vitest'
import { FakeNode } from '../../test-support/fake-node.ts'
import { SessionStore } from './session-store.ts'

const WRITTEN = { kind: 'written', missing: [] }
const completed = (packetId: number) => ({ kind: 'completed', packetId })

function open() {
  const node = new FakeNode()
  const { uid } = node.declare('session')
  const [questions, callbacks, input] = [[], [], { holds: 0 }]
  function askLeader(question, done) {
    questions.push(question)
    callbacks.push(done)
  }
  function holdInput(start) {
    input.holds += 1
    start(() => (input.holds -= 1))
  }
  const owner = { ownerId: 'me', session: { holdInput }, isOpen: true, end: vi.fn() }
  const store = new SessionStore(node.broker, { askLeader }, uid, owner)
  function write(packetId: number, done?) {
    store.write([completed(packetId)], done)
    node.settle()
  }
  function answer(given) {
    callbacks.shift()(given)
    node.pass(1_000)
  }
  return { node, uid, store, owner, questions, input, write, answer }
}

test('the changes that arrive during a write form the next one, which has the next number (SESSION-2)', () => {
  const { uid, questions, write, answer } = open()

  for (const packetId of [1, 2, 3]) write(packetId)
  answer(WRITTEN)

  expect(questions).toMatchObject([
    { uid, sequence: 1, changes: [completed(1)] },
    { uid, sequence: 2, changes: [completed(2), completed(3)] },
  ])
})

test('the connection is not read while many callers wait for the next write', () => {
  const { input, write, answer } = open()
  write(1)
  write(2)
  expect(input.holds).toBe(0)

  for (let packetId = 3; packetId < 1_000; packetId += 1) write(packetId)
  expect(input.holds).toBe(1)

  answer(WRITTEN)
  write(1)
  answer(WRITTEN)
  expect(input.holds).toBe(0)
})

test.each([
  ['succeeds', WRITTEN],
  ['fails', undefined],
])('a closed connection makes one attempt, and gets no callback if that %s', (_, outcome) => {
  const { owner, questions, write, answer } = open()
  const done = vi.fn()
  owner.isOpen = false

  write(1, done)
  answer(outcome)

  expect(questions).toHaveLength(1)
  expect(done).not.toHaveBeenCalled()
})

test('a write to a deleted session ends the connection', () => {
  const { node, uid, owner, write, answer } = open()
  write(1)

  node.commit({ kind: 'deleteQueue', vhost: '/', name: 'session', uid, force: true })
  answer(undefined)

  expect(owner.end).toHaveBeenCalledWith({ kind: 'sessionDeleted' })
})

test('the writes of one turn, and a later one, never overlap', () => {
  const { store, questions, write } = open()

  store.write([completed(1)])
  write(2)
  write(3)

  expect(questions).toMatchObject([{ changes: [completed(1), completed(2)] }])
})
