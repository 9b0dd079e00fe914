import { expect, test, vi } from 'vitest'
import { connect } from '../../test-support/fake-connection.ts'
import { mqttContent } from '../../test-support/fake-node.ts'
import { QueueSource } from './queue-source.ts'

const TERMS = { qos: 1, retainAsPublished: false, subscriptionIds: [] }

/** The source has asked to consume. Each request waits in `requests` until the test answers it. */
function open({ isOwn = true } = {}) {
  const { node, client, session, sink, take } = connect({ receiveMaximum: 5 })
  const record = node.declare('q')
  const [requests, deliveries] = [[], []]
  const queue = { ...node.broker.directory.get(record), consume: (options, done) => requests.push({ options, done }) }
  node.broker.directory.get = () => queue
  sink.deliver = (delivery) => deliveries.push({ ...delivery }) > 0
  const confirmOwner = vi.fn()
  const source = new QueueSource(client, record.uid, { termsFor: () => TERMS, ...(isOwn && { confirmOwner }) })
  const handle = { creditAvailable: vi.fn(), cancel: vi.fn(), handOver: () => {} }
  source.start(() => {})
  function answer(ok = true) {
    requests.shift().done({ ok, value: handle })
    node.pass(1_000)
  }
  function deliver(index: number, isRedelivered = false) {
    const content = mqttContent('t', { qos: 2 })
    source.deliver(index, isRedelivered, content, 0, content.length)
  }
  return { node, client, session, record, source, handle, requests, deliveries, confirmOwner, answer, deliver, take }
}

test("the consumer of a session is exclusive, with the client's Receive Maximum as its prefetch", () => {
  expect(open().requests).toMatchObject([{ options: { exclusive: true, prefetch: 5 } }])
})

test('a refused consumer tries again only after confirming that it still owns the session', () => {
  const { requests, confirmOwner, answer } = open()

  answer(false)
  expect(requests).toEqual([])

  confirmOwner.mock.lastCall[0]()
  expect(requests).toHaveLength(1)
})

test('a queue that was refused credit before the consumer was ready is notified afterwards', () => {
  const { source, handle, answer } = open()
  expect(source.hasCredit()).toBe(false)

  answer()

  expect(handle.creditAvailable).toHaveBeenCalled()
  expect(source.hasCredit()).toBe(true)
})

test('a source that stops during its request cancels the consumer that it then gets', () => {
  const { source, handle, answer } = open()
  const done = vi.fn()

  source.stop(done)
  answer()

  expect(done).toHaveBeenCalled()
  expect(handle.cancel).toHaveBeenCalled()
})

test('a connection that closes during the request cancels the consumer that it then gets', () => {
  const { client, handle, answer } = open()

  client.close(false)
  answer()

  expect(handle.cancel).toHaveBeenCalled()
})

test('a closed connection has no credit', () => {
  const { client, source, answer } = open()
  answer()

  client.close(false)

  expect(source.hasCredit()).toBe(false)
})

test.each([
  ['stops', (source) => source.stop(() => {})],
  ['loses its leader', (source) => source.cancelled('leaderChanged')],
])('a source that %s returns only its own waiting messages, and takes no more', (_, end) => {
  const { node, client, session, source, answer, deliver } = open()
  answer()
  session.output.hasCapacity = () => false
  deliver(1)
  const other = mqttContent('other')
  for (const origin of [undefined, { queue: {}, index: 2 }])
    client.outbound.offer(client.offered.take(other, 0, other.length), TERMS, origin, false)

  end(source)
  node.settle()
  session.output.hasCapacity = () => true

  expect(node.settled).toEqual(['return 1'])
  expect(client.outbound.peek(0).count).toBe(2)
  expect(source.hasCredit()).toBe(false)
})

test.each([
  [true, true, true],
  [true, false, false],
  [false, true, false],
])(
  "only a redelivery from the session's queue has DUP (own queue: %s, redelivered: %s)",
  (isOwn, isRedelivered, isDuplicate) => {
    const { deliveries, answer, deliver } = open({ isOwn })
    answer()

    deliver(1, isRedelivered)

    expect(deliveries).toMatchObject([{ isDuplicate }])
  },
)

test.each([
  [true, 2],
  [false, 1],
])("only the session's queue resumes an open QoS 2 exchange (own queue: %s)", (isOwn, qos) => {
  const { client, deliveries, answer, deliver } = open({ isOwn })
  vi.spyOn(client.outbound.flights, 'isExpected').mockReturnValue(true)
  answer()

  deliver(1)

  expect(deliveries).toMatchObject([{ qos }])
})

test.each([
  [false, ['ended sessionDeleted']],
  [true, []],
])('the deletion of the queue ends the connection unless the source has stopped (%s)', (isStopped, events) => {
  const { source, answer, take } = open()
  answer()
  if (isStopped) source.stop(() => {})

  source.cancelled('queueDeleted')

  expect(take()).toEqual(events)
})

test('a queue that is deleted between two attempts ends the connection', () => {
  const { node, record, answer, take } = open({ isOwn: false })

  node.commit({ kind: 'deleteQueue', vhost: '/', name: 'q', uid: record.uid, force: true })
  answer(false)

  expect(take()).toEqual(['ended sessionDeleted'])
})
