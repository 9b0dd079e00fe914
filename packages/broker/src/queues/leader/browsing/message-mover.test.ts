import { describe, expect, test } from 'vitest'
import { ledQueue } from '../../../../test-support/led-queue.ts'
import { A } from '../../../../test-support/queue-fakes.ts'
import { COPY_STEP_BYTES } from '../../../publishing/body-copy.ts'

const TARGET = { exchange: '', routingKey: 'target', extraKeys: [], headers: [] }

async function open(table = {}) {
  const led = await ledQueue()
  const { cluster, queue } = led
  const outcomes = []
  return {
    ...led,
    outcomes,
    target: cluster.handle(A, await cluster.declare('target', A, { arguments: table })),
    move(request = {}) {
      const done = (outcome) => outcomes.push(outcome)
      queue.handle.mover.move({ index: queue.lastIndex, isCopy: false, targetOf: () => TARGET, done, ...request })
    },
  }
}

test.each([
  ['a move', 'moved', {}, '', 'm'],
  ['a copy', 'moved', { isCopy: true }, 'm', 'm'],
  ['a move to nowhere', 'moved', { targetOf: () => 'nowhere' }, '', ''],
  ['a move without a target', 'skipped', { targetOf: () => undefined }, 'm', ''],
  ['an unroutable move', 'refused', { targetOf: () => ({ ...TARGET, routingKey: 'none' }) }, 'm*', ''],
  ['a move of an unknown index', 'absent', { index: 1, targetOf: () => expect.unreachable() }, 'm', ''],
])('%s ends as %s', async (_, outcome, request, inSource, inTarget) => {
  const { cluster, queue, target, publish, move, outcomes } = await open()
  await publish('m')

  move(request)
  await cluster.quiet()

  expect(outcomes).toEqual([outcome])
  expect(queue.isAtRest, 'nothing is left in transit or unwritten').toBe(true)
  expect(await cluster.texts(queue, 1)).toEqual([inSource])
  expect(await cluster.texts(target, 1)).toEqual([inTarget])
})

test('a message that a full target refuses goes to a consumer of its source', async () => {
  const { cluster, publish, move, outcomes, subscribe } = await open({
    'x-max-length': 0,
    'x-overflow': 'reject-publish',
  })
  await publish('m')

  move()
  const sink = subscribe(1)
  await cluster.quiet()

  expect(outcomes).toEqual(['refused'])
  expect(sink.seen).toEqual(['m*'])
})

test.each([
  [false, 'absent'],
  [true, 'moved'],
])('an unacknowledged message stays with its consumer (copy: %s)', async (isCopy, outcome) => {
  const { cluster, queue, publish, move, outcomes } = await open()
  await publish('m')
  await cluster.take(queue)

  move({ isCopy })
  await cluster.quiet()

  expect(outcomes).toEqual([outcome])
  expect(queue.numbers().messagesUnacknowledged).toBe(1)
})

test('a message of an unsafe commit is not moved', async () => {
  const { queue, publish, move, outcomes } = await open()
  await publish('m')
  queue.handle.commits.conceal([queue.lastIndex])

  move()

  expect(outcomes).toEqual(['absent'])
})

test('a moved message expires at its original time', async () => {
  const { cluster, queue, target, move, pass } = await open()
  cluster.publish(A, [queue], 'm', { properties: { expiration: '100' } })
  await pass(60)

  move()
  await pass(39)
  expect(target.readyCount).toBe(1)

  await pass(1)
  expect(target.readyCount).toBe(0)
})

describe('a large message', () => {
  const LARGE_BYTES = COPY_STEP_BYTES + 1

  async function openLarge() {
    const opened = await open()
    opened.cluster.publish(A, [opened.queue], 'large', { bytes: LARGE_BYTES, persistent: false })
    return { ...opened, account: opened.node.directory.account.ofVhost('/') }
  }

  test('waits for memory for its copy, and later moves wait behind it', async () => {
    const { cluster, account, move, publish, outcomes, target } = await openLarge()
    const lease = account.lease('copies')
    account.node.setLimit('copies', 1_000)
    lease.resizeAdmitted(1_000_000)
    move()
    await publish('small')
    move()
    expect(target.readyCount).toBe(0)

    lease.release()
    await cluster.quiet()
    expect(outcomes).toEqual(['moved', 'moved'])
    expect(target.numbers().messageBytesReady).toBe(LARGE_BYTES + 32)
    expect(account.bytesOf('copies')).toBe(0)
  })

  test('frees its incomplete copy when the moves are abandoned', async () => {
    const { cluster, account, move, queue, outcomes } = await openLarge()
    move()
    expect(account.bytesOf('copies')).toBeGreaterThan(0)

    queue.handle.abandonMoves()
    await cluster.quiet()
    expect(account.bytesOf('copies')).toBe(0)
    expect(outcomes).toEqual([])
  })
})
