import { ManualTime } from '@warren/fakes'
import { NodeMemory } from '@warren/resources'
import { describe, expect, test, vi } from 'vitest'
import { VHOST } from '../../../../test-support/queue-cluster.ts'
import { B, messageOf, recordWith, withId } from '../../../../test-support/queue-fakes.ts'
import { sleepingQueue } from '../../../../test-support/sleeping-queue.ts'
import { publishUnitsOf } from '../local-handle.ts'
import { AdmittedTargets } from '../local-publisher.ts'
import { OPEN_QUEUE_BYTES } from '../local-queues.ts'
import { OpenQueueMemory } from './open-queue-memory.ts'

const DEDUPLICATING = { 'x-message-deduplication': true }

function fill(nodeAccount, use, leftBytes = 0) {
  const account = nodeAccount.ofVhost(VHOST)
  account.node.setLimit(use, 100 * OPEN_QUEUE_BYTES)
  account.lease(use).resizeAdmitted(account.freeBytes(use) - leftBytes)
}

test.each([
  ['publish', [], 'queue', OPEN_QUEUE_BYTES, undefined],
  ['consume', [], 'queue', OPEN_QUEUE_BYTES, 'queue'],
  ['publish', [B], 'replica', 0, undefined],
  ['consume', [], 'replica', 0, undefined],
  ['consume', [B], 'replica', 0, 'replica'],
])(
  'OPENING-2, OPENING-6: only consumers leave a reserve (%s, mirrors %j, %s share with %i free bytes)',
  (purpose, mirrors, use, leftBytes, refusedUse) => {
    const account = new NodeMemory(new ManualTime()).open()
    const log = { add: vi.fn() }
    fill(account, use, leftBytes)

    const refusal = new OpenQueueMemory(account, log).refusal(recordWith({ mirrors }), purpose)

    expect(refusal?.use).toBe(refusedUse)
    expect(log.add.mock.lastCall?.[0].use).toBe(refusedUse)
  },
)

test.each([true, false])(
  'OPENING-1: a wake makes recently used queues sleep early only under memory pressure (%s)',
  async (isPressed) => {
    const { cluster, handle, directory, publish, isDormant } = await sleepingQueue({}, { dormantAfterMs: 60_000 })
    const other = cluster.handle('a', await cluster.declare('other', 'a'))
    handle.awake()
    await publish('m')
    if (isPressed) fill(directory.account, 'queue')

    other.awake()
    await cluster.pass(5)
    await cluster.pass(5)

    expect(isDormant()).toBe(isPressed)
  },
)

describe('without memory for an open queue', () => {
  test('a get and a commit are refused until the queue is open (OPENING-2)', async () => {
    const { cluster, handle, directory } = await sleepingQueue()
    fill(directory.account, 'queue')

    expect(await cluster.texts(handle, 1)).toEqual(['error unavailable'])
    expect(handle.commits.admitAll({ count: 1, bodyBytes: 1 })).toBe('refused')

    handle.awake()
    expect(await cluster.texts(handle, 1)).toEqual([''])
  })

  test('a confirmed publish is refused and counted, which does not affect the next one', async () => {
    const { handle, directory, observe } = await sleepingQueue(DEDUPLICATING)
    const targets = new AdmittedTargets()
    fill(directory.account, 'queue')

    handle.admitTo(targets, withId('one'), true)
    expect(targets.failure?.cause).toBe('memoryLimit')
    expect(observe().numbers().refused).toBe(1)

    handle.admitTo(targets.emptied(), messageOf(), true)
    expect(targets).toMatchObject({ failure: undefined })
    expect(targets.dormant.length).toBe(1)
    expect(targets.emptied().dormant.length).toBe(0)
  })

  test.each([true, false])(
    'an unconfirmed publish is admitted, and blocks a publisher that can wait (%s)',
    async (canBlock) => {
      const { handle, directory } = await sleepingQueue(DEDUPLICATING)
      const targets = new AdmittedTargets({ canBlock })
      fill(directory.account, 'queue')

      handle.admitTo(targets, withId('one'), false)

      expect(targets.admittedCount).toBe(1)
      expect(targets.memoryGate?.isShut === true).toBe(canBlock)
      expect(targets.emptied().memoryGate).toBeUndefined()
    },
  )
})

test('a publish that wakes a queue counts as more work than one that does not', async () => {
  const { handle } = await sleepingQueue(DEDUPLICATING)

  expect(publishUnitsOf(withId('one'))(handle)).toBeGreaterThan(publishUnitsOf(messageOf())(handle))
})

test('a queue that wakes between admission and write gets the message as an open queue', async () => {
  const { handle } = await sleepingQueue()
  const targets = new AdmittedTargets()
  handle.admitTo(targets, messageOf(), true)

  handle.awake()

  expect(targets.takeDormant()).toEqual([])
  expect(targets.admittedCount).toBe(1)
})

test('OPENING-1: open replicas add to the pressure on the open queues', () => {
  const account = new NodeMemory(new ManualTime()).open()
  const memory = new OpenQueueMemory(account, {})
  account.node.setLimit('queue', 1_000)
  account.lease('queue').resizeAdmitted(300)
  expect(memory.isPressed).toBe(false)

  account.lease('replica').resizeAdmitted(300)
  expect(memory.isPressed).toBe(true)
})

test('OPENING-3: a committed message wakes its target beyond the share', async () => {
  const { handle, directory } = await sleepingQueue()
  const targets = new AdmittedTargets()
  const message = messageOf()
  message.markAsCommitted()
  fill(directory.account, 'queue')

  handle.admitTo(targets, message, true)

  expect(targets.admittedCount).toBe(1)
})
