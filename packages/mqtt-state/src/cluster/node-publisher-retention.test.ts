import { InternalPublisher } from '@warren/broker'
import { readContentProperties, readRetainedStamp, withoutRetainedStamp } from '@warren/codec'
import { SeededRandom } from '@warren/kernel'
import { MQTT_RETAINED_QUEUE } from '@warren/model'
import { expect, onTestFinished, test, vi } from 'vitest'
import { FakeNode, mqttContent, SPACE } from '../../test-support/fake-node.ts'
import { expiryOf } from '../leader/retained-index.ts'
import { NodePublisher } from './node-publisher.ts'

/** `stored` has the contents that were sent to the retained queue, and `routed` all others. */
function open({ isConfirmed = true } = {}) {
  const node = new FakeNode()
  node.broker.random = new SeededRandom(1)
  node.broker.directory.publishing = { ...node.broker, scheduler: node.broker.turn.scheduler, isStopped: () => false }
  const [stored, routed] = [[], []]
  const spy = vi.spyOn(InternalPublisher.prototype, 'publishTo').mockImplementation(([queue], { ended }, content) => {
    const list = queue?.name === MQTT_RETAINED_QUEUE ? stored : routed
    list.push(content)
    ended(isConfirmed)
  })
  onTestFinished(() => spy.mockRestore())
  return { node, publisher: new NodePublisher(node.broker, () => true), stored, routed, done: vi.fn() }
}

test('concurrent publishers wait for one declaration of the retained queue', () => {
  const { node, publisher, done } = open()

  publisher.prepareRetained('/', done)
  publisher.prepareRetained('/', done)
  node.settle()

  expect(node.proposals).toHaveLength(1)
  expect(done).toHaveBeenCalledTimes(2)
})

test.each([
  ['at the size limit is confirmed', MQTT_RETAINED_QUEUE, 'xx', true],
  ['above the size limit is rejected', MQTT_RETAINED_QUEUE, 'xxx', false],
  ['without a retained queue is rejected', 'other', 'x', false],
])('a retained message %s', (_, queue, body, isSafe) => {
  const { node, publisher, done } = open()
  node.broker.config.messageBytesMax = 2
  node.declare(queue)

  publisher.retain('/', mqttContent('t', { body }), done)

  expect(done.mock.calls.map(([outcome]) => outcome)).toEqual([isSafe])
})

test('a refused retained message is reported with the limit that its queue names', () => {
  const node = new FakeNode()
  node.broker.random = new SeededRandom(1)
  const refuse = (_message, tracker, seqNo) =>
    tracker.partFailed(seqNo, { cause: 'storageLimit', limit: 'vhost is full' })
  node.broker.directory.publishing = {
    ...node.broker,
    scheduler: node.broker.turn.scheduler,
    publisherTo: () => refuse,
  }
  node.declare(MQTT_RETAINED_QUEUE)
  const done = vi.fn()

  new NodePublisher(node.broker, () => true).retain('/', mqttContent('t', { body: 'x' }), done)

  expect(done.mock.calls).toEqual([[false, { cause: 'storageLimit', limit: 'vhost is full' }, undefined]])
})

test('a retained message is stored with its time of expiry in place of its TTL (RETAINED-1)', () => {
  const { node, publisher, stored, done } = open()
  node.declare(MQTT_RETAINED_QUEUE)

  publisher.retain('/', mqttContent('t', { properties: { expiration: '5000' } }), done)

  expect(expiryOf(stored[0], 0)).toBe(node.time.wallMs() + 5_000)
  expect(readContentProperties(stored[0], 0).value.expiration).toBeUndefined()
})

test.each([
  ['is stored and routed once its fence allows it', false, ['unknown'], 1, 1],
  ['is neither stored nor routed if it is obsolete', false, ['obsolete'], 0, 0],
  ['is only routed in a vhost that discards retained messages', true, [], 0, 1],
])('a retained will %s', (_, discardsRetained, firstVerdicts, storedCount, routedCount) => {
  const { node, publisher, stored, routed, done } = open()
  const verdicts = [...firstVerdicts]
  const fence = (decided) => decided(verdicts.shift() ?? 'current')

  publisher.publish({ ...SPACE, discardsRetained }, mqttContent('t', { retain: true }), done, { fence })
  node.pass(1_000)

  expect(stored).toHaveLength(storedCount)
  expect(routed).toHaveLength(routedCount)
  expect(done).toHaveBeenCalledTimes(1)
})

test.each([
  [0, false],
  [1, true],
])('a retained will of QoS %i that the store rejects is still routed (repeated: %s)', (qos, isRepeated) => {
  const { node, publisher, stored, routed, done } = open({ isConfirmed: false })

  publisher.publish(SPACE, mqttContent('t', { qos, retain: true }), done, {})
  node.pass(45_000)

  expect(stored.length > 1).toBe(isRepeated)
  expect(routed.length).toBeGreaterThan(0)
  expect(done).toHaveBeenCalledTimes(1)
})

test('a retained message gets the next stamp, and is otherwise unchanged', () => {
  const { node, publisher, stored, done } = open()
  const content = mqttContent('t', { retain: true })
  node.declare(MQTT_RETAINED_QUEUE)

  publisher.retain('/', content, done)
  publisher.retain('/', content, done)

  expect(stored.map((each) => readRetainedStamp(each, each.length)?.serial)).toEqual([1, 2])
  expect(withoutRetainedStamp(stored[0], 0, stored[0].length)).toEqual(content)
})
