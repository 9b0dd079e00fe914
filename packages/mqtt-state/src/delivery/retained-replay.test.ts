import { expect, test, vi } from 'vitest'
import { subscription } from '../../test-support/fake-connection.ts'
import { FakeNode } from '../../test-support/fake-node.ts'
import { RetainedReplay } from './retained-replay.ts'

const GONE = 99

/** The position of a message is its index. Lookups wait in `lookups` until the test answers them. */
function open() {
  const node = new FakeNode()
  const { uid } = node.declare('retained')
  const [lookups, sent] = [[], []]
  const outbound = {
    holdsBacklog: false,
    sendRetained(messages, done) {
      outbound.holdsBacklog = true
      sent.push(...messages)
      done()
    },
    endRetained: () => (outbound.holdsBacklog = false),
  }
  const client = { broker: node.broker, outbound, isOpen: true, end: vi.fn() }
  const retained = { match: { askLeader: (question, done) => lookups.push({ ...question, done }) } }
  const bodyOf = (position) =>
    position === GONE ? undefined : { position, qos: 2, expiresAtMs: node.time.nowMs() + 500 }
  const bodies = { read: (_uid, indexes, done) => done(indexes.map(bodyOf)) }
  const replay = new RetainedReplay(client, { retained, bodies }, uid, () => true)
  const add = (...filters: string[]) =>
    replay.add(
      filters.map((filter) => subscription(filter)),
      () => {},
    )
  function answer(matches) {
    lookups.shift().done(matches)
    node.settle()
  }
  const setAlone = (servesAlone: boolean) => Object.assign(node.broker.metadata, { servesAlone })
  const positions = () => sent.map(({ position }) => position)
  return { node, uid, client, outbound, replay, lookups, sent, add, answer, setAlone, positions }
}

test.each([
  [0, []],
  [7, [7]],
])(
  'a retained message keeps its expiry, and has the QoS and the identifier (%i) of the subscription',
  (id, subscriptionIds) => {
    const { node, replay, sent, answer } = open()

    replay.add([subscription('t', { id })], () => {})
    answer({ indexes: [1] })

    expect(sent).toMatchObject([{ qos: 1, retain: true, subscriptionIds, expiresAtMs: node.time.nowMs() + 500 }])
  },
)

test('all pages of matches are sent before the backlog, without the messages that are gone', () => {
  const { outbound, lookups, add, answer, positions } = open()
  const rest = { after: GONE, upTo: 200 }
  add('#')

  answer({ indexes: [1, GONE], rest })
  expect(lookups).toMatchObject([{ range: rest }])
  expect(outbound.holdsBacklog).toBe(true)

  answer({ indexes: [200] })
  expect(positions()).toEqual([1, 200])
  expect(outbound.holdsBacklog).toBe(false)
})

test('a failed lookup is repeated after a pause', () => {
  const { node, lookups, add, answer } = open()
  add('t')

  answer(undefined)
  expect(lookups).toEqual([])

  node.pass(1_000)
  expect(lookups).toMatchObject([{ filter: 't' }])
})

test('the replay ends if the retained queue is deleted', () => {
  const { node, uid, outbound, add, answer } = open()
  add('t')

  node.commit({ kind: 'deleteQueue', vhost: '/', name: 'retained', uid, force: true })
  answer(undefined)

  expect(outbound.holdsBacklog).toBe(false)
})

test('without a quorum the backlog flows, and each filter is looked up once when the quorum returns', () => {
  const { node, outbound, lookups, add, setAlone } = open()
  setAlone(true)

  add('a', 'b')
  node.pass(3_000)
  expect(outbound.holdsBacklog).toBe(false)
  expect(lookups).toEqual([])

  setAlone(false)
  node.pass(1_000)
  expect(lookups).toMatchObject([{ filter: 'a' }, { filter: 'b' }])
})

test('matches from before the loss of the quorum are not sent, because newer messages may have been delivered', () => {
  const { node, add, answer, setAlone, positions } = open()
  add('t')
  setAlone(true)
  answer({ indexes: [1] })

  setAlone(false)
  node.pass(1_000)
  answer({ indexes: [2] })

  expect(positions()).toEqual([2])
})

test('lookups that fail together at the loss of the quorum are each resumed once', () => {
  const { node, lookups, add, answer, setAlone } = open()
  add('first', 'a', 'b')
  answer({ indexes: [] })
  setAlone(true)
  answer(undefined)
  answer(undefined)
  node.pass(500)

  setAlone(false)
  node.pass(2_000)

  expect(lookups).toHaveLength(2)
})

test('a closed connection does not repeat a failed lookup', () => {
  const { node, client, add, answer } = open()
  add('t')

  client.isOpen = false
  answer(undefined)

  expect(node.time.pendingTimers).toBe(0)
})

test('a closed connection stops waiting for the quorum', () => {
  const { node, client, add, setAlone } = open()
  setAlone(true)
  add('t')

  client.isOpen = false
  node.pass(2_000)

  expect(node.time.pendingTimers).toBe(0)
})

test('a client is disconnected above 20,000 waiting filters, and a long filter counts several times', () => {
  const { client, add, answer } = open()

  add(...Array(200).fill('x'.repeat(99 * 256))) // Each counts once, and once more for every 256 characters.
  answer({ indexes: [], rest: { after: 1, upTo: 2 } })
  expect(client.end).not.toHaveBeenCalled()

  add('t')
  expect(client.end).toHaveBeenCalledWith({ kind: 'retainedBacklogLimit', max: 20_000 })
})
