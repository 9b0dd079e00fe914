import { tableToPlain } from '@warren/codec'
import { expect, test } from 'vitest'
import { attempt, connect, PERSISTENT, SESSION } from '../test-support/fake-connection.ts'
import { FakeNode, UNAVAILABLE } from '../test-support/fake-node.ts'
import { expirySecondsOf } from './cluster/durable-queues.ts'

const COMMON = { 'x-message-deduplication': true, 'x-cache-size': 10_000, 'x-expires': 60_000 }
const EXCLUSIVE = { exclusive: true, durable: false, connection: 'other' }
const kindsOf = (node: FakeNode) => node.proposals.splice(0).map(({ kind }) => kind)

test.each([
  ['classic', { 'x-queue-type': 'classic' }],
  ['quorum', { 'x-queue-type': 'quorum', 'x-quorum-target-group-size': 3 }],
])('a new session declares a %s queue, and is not present', (sessionQueueType, table) => {
  const { node, greeting } = connect({ ...PERSISTENT, sessionQueueType })
  expect([greeting, tableToPlain(node.proposals[0].arguments)]).toEqual([['opened'], { ...table, ...COMMON }])
})

test.each([
  [{ expirySeconds: 60 }, 'resumed', [], 60],
  [{ expirySeconds: 90 }, 'resumed', ['changeQueue'], 90],
  [{ expirySeconds: 0 }, 'resumed', [], 60],
  [{ defersQueue: true }, 'resumed', [], 60],
  [{ cleanStart: true }, 'opened', ['deleteQueue', 'declareQueue'], 60],
])('a CONNECT with %j finds its earlier session %s', (options, event, commands, seconds) => {
  const { node } = connect(PERSISTENT)
  kindsOf(node)
  const { greeting, client } = connect({ node, ...PERSISTENT, ...options })
  const expiry = expirySecondsOf(node.metadata.queue('/', SESSION))
  expect([greeting, client.isPersistent, kindsOf(node), expiry]).toEqual([[event], true, commands, seconds])
})

test('a session that another connection declares during the read barrier is present', () => {
  const node = Object.assign(new FakeNode(), { isStalled: true })
  const { take } = connect({ node, ...PERSISTENT, defersQueue: true })
  node.declare(SESSION)
  node.resume()
  expect(take()).toEqual(['resumed'])
})

test('a clean start discards a queue that another connection has declared first', () => {
  const node = Object.assign(new FakeNode(), { isStalled: true })
  const { take } = connect({ node, ...PERSISTENT, cleanStart: true })
  node.commit(node.proposals[0])
  node.resume()
  node.pass(100)
  expect([take(), kindsOf(node)]).toEqual([['opened'], ['declareQueue', 'deleteQueue', 'declareQueue']])
})

test.each(['before', 'during'])(
  'an exclusive queue with the name of the session, declared %s the CONNECT, refuses it',
  (when) => {
    const node = Object.assign(new FakeNode(), { refusal: UNAVAILABLE })
    const { take } = attempt({ node, ...PERSISTENT })
    if (when === 'during') node.settle()
    node.declare(SESSION, EXCLUSIVE)
    node.pass(100)
    expect(take()).toEqual(['ended resourceLocked'])
  },
)

test('a claim without an answer is repeated after a delay', () => {
  const { node, services, take } = attempt(PERSISTENT)
  services.notes.askLeader.mockImplementationOnce((_question, done) => done(undefined))
  expect(take()).toEqual([])
  node.pass(100)
  expect(take()).toEqual(['opened'])
})

test.each([
  ['declaration', 0],
  ['claim', 1],
])('a connection that closes during the %s makes no further claim', (stage, claims) => {
  const { node, client, services } = attempt(PERSISTENT)
  const { askLeader } = services.notes
  askLeader.mockImplementationOnce((_, done) => node.stalled.push(() => done({ kind: 'otherOwner', generation: 1 })))
  node.isStalled = stage === 'declaration'
  node.settle()
  client.close(false)
  node.resume()
  expect(askLeader).toHaveBeenCalledTimes(claims)
})
