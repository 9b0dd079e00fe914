import { describe, expect, test } from 'vitest'
import { ledQueue } from '../../../../test-support/led-queue.ts'
import { A, messageOf, withId } from '../../../../test-support/queue-fakes.ts'
import { RestoreSink, SnapshotSource } from './backup-views.ts'

const RETRYING = { 'x-delayed-retry-type': 'all', 'x-delayed-retry-min': 100, 'x-delayed-retry-max': 100 }
const DEAD_LETTERING = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }

async function open(table = {}) {
  const led = await ledQueue({ arguments: table })
  const sink = new RestoreSink(led.queue, led.cluster.time)
  return {
    ...led,
    sink,
    source: new SnapshotSource(led.queue),
    restore(history, isRedelivered = false) {
      led.node.directory.enqueueRestored(sink.admit(0, isRedelivered), messageOf(), 0)
      sink.restoreHistory(led.queue.lastIndex, history)
      return led.queue.lastIndex
    },
  }
}

function peek(queue, index) {
  return new Promise((resolve) => queue.peek().read(index, resolve))
}

function deadLettersOf(source) {
  const endings = new Map()
  source.forEachDeadLetter((index, ending) => endings.set(index, ending))
  return [...endings.values()]
}

describe('a restored message', () => {
  test.each([
    [40, 40],
    [500, 100],
  ])('with a retry delay of %i ms waits for %i ms, also after a restart', async (ms, waitMs) => {
    const { restore, queue, cluster, restart } = await open(RETRYING)
    const expected = { returns: 2, dueMs: cluster.time.wallMs() + waitMs }

    const index = restore({ returns: 2, delay: { ms, group: 0 } })

    expect(await peek(queue, index)).toMatchObject(expected)
    expect(await peek(await restart(), index)).toMatchObject(expected)
  })

  test.each([true, false])('has the redelivered flag %s after a restart', async (isRedelivered) => {
    const { restore, restart } = await open(DEAD_LETTERING)

    const index = restore({}, isRedelivered)

    expect(await peek(await restart(), index)).toMatchObject({ state: 'ready', isRedelivered, returns: undefined })
  })

  test.each([
    ['overflow', { ending: 'overflow' }, {}],
    ['deliveryLimit', { ending: 'unknown', returns: 3 }, { deliveryLimit: 2 }],
    ['rejected', { ending: 'unknown', returns: 2 }, { deliveryLimit: 2 }],
    ['expired', { ending: 'unknown' }, { messageTtlMs: 0 }],
  ])('is dead-lettered as %s after %j', async (reason, history, settings) => {
    const { restore, change, source, sink, cluster } = await open(DEAD_LETTERING)
    const dead = cluster.handle(A, await cluster.declare('dead', A))
    change({ settings })

    restore(history)
    expect(deadLettersOf(source)).toEqual([reason])
    expect(sink.messageCount).toBe(1)

    await cluster.quiet()
    expect(dead.readyCount).toBe(1)
  })

  test('stays ready if the queue no longer has a dead-letter target', async () => {
    const { restore, queue } = await open()

    restore({ ending: 'rejected' })

    expect(queue.readyCount).toBe(1)
  })
})

test('a restored id makes a later publish a duplicate', async () => {
  const original = await open({ 'x-message-deduplication': true })
  const { sink, restore, queue } = await open({ 'x-message-deduplication': true })
  original.queue.handle.commits.write(withId('one'), false)

  for (const id of original.source.standingIds()) sink.restoreId(id.exchange, { ...id, index: queue.nextIndex })
  restore({})

  expect(queue.admit(withId('one'), true)).toBe('duplicate')
})

test('a restore keeps its queue from expiring', async () => {
  const { sink, pass, queue } = await open({ 'x-expires': 100 })
  await pass(90)

  sink.renewLease()
  await pass(90)

  expect(queue.isClosed).toBe(false)
})

describe('a backup', () => {
  test('counts delayed, unacknowledged and ready messages, and knows which were not delivered', async () => {
    const { source, publish, cluster, queue } = await open(RETRYING)
    await publish('delayed', 'unacknowledged', 'ready')
    const { index } = await cluster.take(queue)
    queue.settle(index, 'requeue')
    await cluster.take(queue)

    expect(source.liveCount).toBe(3)
    expect(source.isUndelivered(index), 'delayed').toBe(false)
    expect(source.isUndelivered(queue.lastIndex), 'ready').toBe(true)
    expect(source.isUndelivered(queue.nextIndex), 'absent').toBe(false)
  })

  test('finds the reason of a dead-lettered message whose target is full', async () => {
    const { source, publish, cluster, queue } = await open({
      ...DEAD_LETTERING,
      'x-queue-type': 'quorum',
      'x-dead-letter-strategy': 'at-least-once',
      'x-overflow': 'reject-publish',
      'x-message-ttl': 0,
    })
    const dead = await cluster.declare('dead', A, { arguments: { 'x-max-length': 1, 'x-overflow': 'reject-publish' } })
    cluster.publish(A, [cluster.handle(A, dead)], 'filler')

    await publish('m')

    expect(deadLettersOf(source)).toEqual(['expired'])
    expect(queue.numbers().messagesDeadLettered).toBe(1)
  })
})
