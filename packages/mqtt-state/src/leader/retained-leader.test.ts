import { NodeMemory } from '@warren/resources'
import { describe, expect, test, vi } from 'vitest'
import { fakeRetainedQueue, retainedMessage } from '../../test-support/fake-retained-queue.ts'
import { RetainedLeader } from './retained-leader.ts'

const uid = 1
const TOPIC_BYTES = 1_280
const LONG = 'x'.repeat(265)
const LARGE = 'x'.repeat(2 * 1024 ** 2)

/** The node asks itself. Only the first of its two vhosts has retained messages. */
function open() {
  const fake = fakeRetainedQueue()
  const state = { isLeader: true, barrierError: undefined, onRequest: () => {} }
  const handlers = new Map()
  const metadata = {
    current: {
      vhosts: () => [{ name: '/' }, { name: 'empty' }],
      queue: (vhost) => (vhost === '/' ? { uid } : undefined),
      queueByUid: () => ({ state: 'running', leader: 'a' }),
    },
    barrier: (done) => done(state.barrierError),
    handle: (name, handler) => handlers.set(name, handler),
    request: (node, name, payload, done) => {
      state.onRequest()
      handlers.get(name)(node, payload, (response) => fake.time.soon(() => done(response)))
    },
  }
  const memory = new NodeMemory(fake.time)
  const account = memory.open()
  const localQueue = () => (state.isLeader ? fake.queue : undefined)
  const directory = Object.assign(fake.directory, { account, localQueue, replicaSize: () => 7 })
  const log = { warn: vi.fn() }
  const leader = new RetainedLeader({ metadata, timers: fake.time, clock: fake.time, log }, directory)
  function answerOf(ask) {
    let answer = 'waiting'
    ask((given) => (answer = given))
    fake.settle()
    return answer
  }
  function tick(ms = 0) {
    fake.time.advance(ms)
    leader.tick()
    fake.settle()
  }
  const match = (range?) => answerOf((done) => leader.match.askLeader({ uid, filter: '#', range }, done))
  const manage = (more?) => answerOf((done) => leader.manage.askLeader({ uid, limit: 100, ...more }, done))
  const fetch = (...indexes) =>
    answerOf((done) => leader.fetch(uid, indexes, (all) => done(all?.map((message) => message?.content))))
  return { ...fake, state, memory, handlers, log, leader, answerOf, tick, match, manage, fetch }
}

test.each([
  ['does not lead the queue', ({ state }) => (state.isLeader = false)],
  ['fails its read barrier', ({ state }) => (state.barrierError = { kind: 'unavailable' })],
  ['has messages that are not safe', ({ directory }) => (directory.isSafe = false)],
])('a node that %s answers no lookup', (_, change) => {
  const opened = open()
  opened.add('a')
  change(opened)
  expect([opened.match(), opened.manage()]).toEqual([undefined, undefined])
})

test('matches come in pages of 4,096, which end where the queue ended at the first question', () => {
  const { add, match } = open()
  for (let i = 0; i < 4_097; i += 1) add(`${i}`)
  const { indexes, rest } = match()
  add('later')
  expect([indexes.length, rest, match(rest)]).toEqual([4_096, { after: 4_096, upTo: 4_097 }, { indexes: [4_097] }])
})

test('other work runs after each lookup that has taken a whole slice', () => {
  const { add, leader, time, queue, tick } = open()
  add('a')
  tick()
  const { holds } = queue
  queue.holds = (index) => {
    time.skip(1.25) // Each lookup asks twice.
    return holds(index)
  }
  for (let i = 0; i < 5; i += 1) leader.match.askLeader({ uid, filter: '#' }, () => {})
  const turns = []
  for (let startMs = time.nowMs(); time.step(); startMs = time.nowMs()) turns.push(time.nowMs() - startMs)
  expect(turns.filter((ms) => ms > 0)).toEqual([2.5, 2.5, 2.5, 2.5, 2.5])
})

describe('a fetch', () => {
  test('has no content for a message that is gone', () => {
    const { add, fetch } = open()
    const { source } = add('a')
    expect([fetch(), fetch(9, 1, 9)]).toEqual([[], [undefined, source, undefined]])
  })

  test('takes the expiry from a stored message that has no TTL header', () => {
    const { add, leader, time, answerOf } = open()
    add('a', 'x', time.wallMs() + 500)
    const expiresAtMs = time.nowMs() + 500
    expect(answerOf((done) => leader.fetch(uid, [1], done))).toMatchObject([{ expiresAtMs }])
  })

  test('ends with the message that reaches 128 KiB in base64', () => {
    const { add, fetch } = open()
    add('a', 'x'.repeat(98_304 - retainedMessage('a').contentEnd + 1))
    add('b')
    expect(fetch(1, 2).map(({ length }) => length)).toEqual([98_304])
  })

  test.each([
    ['does not lead the queue', ({ state }) => (state.isLeader = false)],
    ['has closed the queue', ({ queue }) => (queue.isClosed = true)],
  ])('fails if the node %s', (_, change) => {
    const opened = open()
    change(opened)
    expect(opened.fetch(1)).toBeUndefined()
  })

  test.each([
    ['is joined from its parts', () => {}, [true]],
    ['is gone if it is removed between its parts', ({ messages }) => messages.clear(), [undefined]],
    ['fails if the leader changes between its parts', ({ state }) => (state.isLeader = false), undefined],
  ])('of a large message %s', (_, change, expected) => {
    const opened = open()
    const { source } = opened.add('a', LARGE)
    opened.state.onRequest = vi.fn(() => change(opened)).mockImplementationOnce(() => {})
    expect(opened.fetch(1)?.map((content) => content?.equals(source))).toEqual(expected)
    expect(opened.state.onRequest).toHaveBeenCalledTimes(2)
  })
})

test('a list has at most 2,560,000 characters of topics, in their order', () => {
  const { add, manage } = open()
  for (let i = 50; i >= 10; i -= 1) add(`${i}`.padEnd(64_000, 'x'))
  const { total, messages } = manage()
  expect([total, messages.length, messages[0].topic.slice(0, 2)]).toEqual([41, 40, '10'])
})

test.each([
  [true, { total: 1, messages: [] }],
  [false, undefined],
])('a deletion is answered only if it is safe (%s)', (isSafe, answer) => {
  const { add, tick, manage, directory } = open()
  add('a')
  tick()
  directory.isSafe = isSafe
  expect(manage({ deletes: true })).toEqual(answer)
})

test('a leader is charged for its index, and a replica for its number of messages', () => {
  const { add, tick, leader, state, memory } = open()
  for (const topic of ['a', LONG]) add(topic)
  for (let i = 0; i < 3; i += 1) tick()
  expect([leader.count, memory.totalBytes]).toEqual([2, 2 * TOPIC_BYTES + 30])
  state.isLeader = false
  tick()
  expect([leader.count, memory.totalBytes]).toEqual([0, 7 * TOPIC_BYTES])
})

test('expired messages are removed once a minute, while the index is current', () => {
  const { add, tick, messages, time, directory } = open()
  tick(60_000)
  add('a', 'x', time.wallMs())
  const sizes = [59_999, 1].map((ms) => tick(ms) ?? messages.size)
  add('b', 'x', time.wallMs())
  tick()
  add('c')
  directory.isSafe = false
  tick(60_000)
  expect([...sizes, messages.size]).toEqual([1, 0, 2])
})

test('while the memory is used up, topics can only be replaced or cleared, and that is logged once a minute', () => {
  const { add, tick, queue, memory, log, time } = open()
  const admits = (...message) => queue.admission.guard(retainedMessage(...message))
  add('known')
  tick()
  expect([admits(LONG), memory.totalBytes]).toEqual([true, 2 * TOPIC_BYTES + 30])
  memory.setLimit('retained', 0)
  expect([admits('known'), admits('new', ''), admits('new')]).toEqual([true, true, false])
  const logged = [59_999, 1].map((ms) => {
    time.advance(ms)
    return [admits('new'), log.warn.mock.calls.length]
  })
  tick()
  expect([...logged, memory.totalBytes]).toEqual([[false, 1], [false, 2], TOPIC_BYTES])
})

test('a continued lookup returns exactly the matches within its range', () => {
  const { add, match } = open()
  for (const topic of ['a', 'b', 'c', 'd', 'e']) add(topic)

  expect(match({ after: 2, upTo: 4 })).toEqual({ indexes: [3, 4] })
})

test('a fetch of large messages returns only the first ones', () => {
  const { add, fetch } = open()
  for (const topic of ['a', 'b', 'c']) add(topic, 'x'.repeat(70_000))

  expect(fetch(1, 2, 3)).toHaveLength(2)
})

test("an operator's deletion is recorded (RETAINED-5)", () => {
  const { add, manage, queue, time } = open()
  add('a')
  time.advance(10)
  const deletedMs = String(time.wallMs())

  manage({ deletes: true })

  expect(queue.notes.get('cleared a')).toBe(deletedMs)
})
