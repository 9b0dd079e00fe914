import { contentBodyOffset, contentHeaderOffset } from '@warren/codec'
import { describe, expect, test } from 'vitest'
import { openScripted, STREAM } from '../../test-support/scripted-node.ts'
import { contentOf } from '../../test-support/scripted-queue.ts'
import { effectivePrefetch } from './consumer.ts'

test.each([
  [false, 0, 0, 0],
  [false, 3, 0, 3],
  [false, 0, 5, 5],
  [false, 3, 5, 3],
  [false, 7, 5, 5],
  [true, 3, 0, 0],
  [true, 3, 5, 5],
])('noAck %s with a prefetch of %i and a global one of %i is limited to %i', (noAck, prefetch, global, limit) => {
  expect(effectivePrefetch({ noAck, prefetch }, global)).toBe(limit)
})

test('the queue receives the prefetch limit when it accepts the consumer, and whenever the global limit changes', () => {
  const { queue, channel, consume } = openScripted()
  channel.setPrefetch(5, false)
  consume()
  expect(queue.windows.get('t')).toBe(5)
  channel.setPrefetch(2, true)
  expect(queue.windows.get('t')).toBe(2)
})

test.each([
  [{}, false, false],
  [{ deliverWithFront() {} }, false, true],
  [{ deliverWithFront() {} }, true, false],
])('a content comes in two parts only if the protocol takes that and the firehose is off', (sink, isOn, accepts) => {
  const { node, queue, consume } = openScripted()
  consume('q', {}, sink)
  node.context.firehose.isOn = isOn
  expect(queue.sink().acceptsFront).toBe(accepts)
})

test('deliveries and gets are traced while the firehose is on', () => {
  const { node, queue, channel, consume, done } = openScripted()
  consume()
  node.events.length = 0
  const whole = contentOf({ routingKey: 'stored' })
  const replaced = contentOf({ routingKey: 'replaced' })
  const front = replaced.subarray(0, contentBodyOffset(replaced, contentHeaderOffset(replaced, 0)))
  for (const isOn of [false, true]) {
    node.context.firehose.isOn = isOn
    queue.deliver(1, { routingKey: 'stored' })
    for (const more of [{}, { front }]) {
      queue.hold(2, { routingKey: 'stored' })
      Object.assign(queue.value, more)
      channel.get('q', true, done)
      node.run()
    }
  }
  expect(node.events).toEqual([whole, whole, replaced].map((content) => ({ queue: 'q', redelivered: false, content })))
})

test('a consumer is woken only after it was refused a delivery', () => {
  const { node, queue, client, channel, consume } = openScripted()
  consume()
  channel.outputDrained()
  expect(node.take()).toEqual([])
  client.output.hasCapacity = () => false
  expect(queue.hasCredit()).toBe(false)
  channel.outputDrained()
  channel.outputDrained()
  expect(node.take()).toEqual(['q: wake t'])
})

describe('link credit', () => {
  test('each delivery uses one credit, whatever the prefetch limit', () => {
    const { node, queue, channel, consume } = openScripted()
    channel.setPrefetch(1, false)
    consume('q', { usesCredit: true })
    channel.setCredit('t', 2)
    for (let index = 1; index < 5 && queue.hasCredit(); index += 1) queue.deliver(index)
    expect(node.take()).toEqual(['q: credit t 2', 'delivered 1', 'delivered 2'])
  })

  test.each([false, true])("a stream's entries use credit and are counted (noAck: %s)", (noAck) => {
    const { node, queue, channel, consume } = openScripted(STREAM)
    const deliverEntry = (tag, redelivered, _source, _start, _end, offset) =>
      node.effects.push([tag, redelivered, offset])
    consume('q', { usesCredit: true, noAck }, { deliverEntry })
    channel.setCredit('t', 5)
    for (const offset of [7, 8, 9])
      queue.subscriptions.get('t').entrySink.deliverEntry(offset, offset === 7, { offset })
    expect(node.take()).toEqual(['q: credit t 5', [1, true, 7], [2, false, 8], [3, false, 9]])
    expect(queue.sink().availableCredit()).toBe(2)
    expect(channel.facts()).toMatchObject({ delivered: 3, redelivered: 1, messagesUnacknowledged: noAck ? 0 : 3 })
    expect(channel.consumerFacts()).toMatchObject([{ delivered: 3 }])
  })

  test.each(['is cancelled', 'loses its leader'])('a drain does not end at a queue after the consumer %s', (end) => {
    const { node, queue, channel, consume, done } = openScripted()
    consume('q', { usesCredit: true })
    channel.setCredit('t', 5, done)
    if (end === 'is cancelled') channel.cancel('t', () => {})
    else queue.sink().cancelled('deleted')
    expect(node.run()).not.toContain('done')
  })
})

describe('ending', () => {
  test.each([
    [false, ['q: return 1']],
    [true, []],
  ])('after a cancel, a delivery in transit is returned to the queue unless noAck (%s)', (noAck, effects) => {
    const { node, queue, channel, consume, done } = openScripted()
    consume('q', { noAck })
    channel.cancel('t', done)
    expect(node.run()).toEqual(['q: cancel t', 'q: hand over t', 'done'])
    queue.deliver(1)
    expect([node.run(), queue.hasCredit()]).toEqual([effects, false])
  })

  test('a consumer that the client is cancelling is not cancelled by the broker as well', () => {
    const { node, queue, channel, consume, done } = openScripted()
    consume()
    channel.cancel('t', done)
    queue.sink().cancelled('deleted')
    expect(node.run()).toEqual(['q: cancel t', 'q: hand over t', 'done'])
  })

  test('a consumer that its queue has dropped takes nothing more, and is not woken', () => {
    const { node, queue, channel, consume } = openScripted()
    channel.setPrefetch(1, false)
    consume()
    queue.deliver(1)
    queue.hasCredit()
    queue.sink().cancelled('deleted')
    channel.settle(1, false, 'ack')
    expect([node.run(), queue.hasCredit()]).toEqual([['delivered 1', 'cancelled t', 'q: ack 1'], false])
  })
})

describe('a new leader', () => {
  function start() {
    const opened = openScripted()
    opened.consume()
    for (const index of [1, 2, 3]) opened.queue.deliver(index)
    opened.node.take()
    return opened
  }

  test('of the earlier deliveries, it receives acknowledgements and rejections but no requeues', () => {
    const { node, queue, channel } = start()
    const next = node.replace(queue, 'next')
    queue.sink().cancelled('leaderDown')
    expect(node.run()).toEqual(['next: consume t'])
    next.deliver(3)
    for (const [at, outcome] of ['ack', 'discard', 'requeue', 'requeue'].entries())
      channel.settle(at + 1, false, outcome)
    expect(node.run()).toEqual(['delivered 4', 'next: ack 1', 'next: discard 2', 'next: requeue 3'])
  })

  test('a leader that was only unreachable still receives the requeues', () => {
    const { node, queue, channel } = start()
    queue.sink().cancelled('leaderDown')
    node.run()
    channel.settle(1, false, 'requeue')
    expect(node.run()).toEqual(['q: requeue 1'])
  })

  test('the consumer subscribes once, although the loss is reported again while it moves', () => {
    const { node, queue } = start()
    const next = node.replace(queue, 'next')
    queue.sink().cancelled('leaderDown')
    node.time.step()
    next.sink().cancelled('leaderDown')
    expect(node.run()).toEqual(['next: consume t', 'next: cancel t', 'next: consume t', 'next: hand over t'])
  })

  test('a cancel while the consumer moves ends at once, and withdraws the new subscription', () => {
    const { node, queue, channel, done } = start()
    node.replace(queue, 'next')
    queue.sink().cancelled('leaderDown')
    node.time.step()
    channel.cancel('t', done)
    expect(node.run()).toEqual(['next: consume t', 'done', 'next: cancel t', 'next: hand over t'])
  })

  test('a consumer does not move while its cancel waits for the former leader', () => {
    const { node, queue, channel, done } = start()
    node.replace(queue, 'next')
    queue.sink().cancelled('leaderDown')
    channel.cancel('t', done)
    expect(node.run()).toEqual(['q: cancel t', 'q: hand over t', 'done'])
  })

  test('a refusal at the former leader does not delay a drain at the new one', () => {
    const { node, queue, client, channel, consume, done } = openScripted()
    consume('q', { usesCredit: true })
    channel.setCredit('t', 5)
    client.output.hasCapacity = () => false
    queue.hasCredit()
    node.replace(queue, 'next')
    queue.sink().cancelled('leaderDown')
    node.run()
    channel.setCredit('t', 5, done)
    expect(node.run()).toEqual(['next: credit t 5', 'next: credit t 0', 'done'])
  })
})
