import type { LogIndex, Position } from '@warren/kernel'
import * as fc from 'fast-check'
import { expect, test } from 'vitest'
import { indexesOf } from '../../test-support/test-queue.ts'
import { MessageFeed } from '../messages/message-feed.ts'
import { MESSAGE_LOGGED, messageMeta } from '../messages/message-meta.ts'
import { MessageTable } from '../messages/message-table.ts'
import { QueueMachine } from '../queue-machine.ts'

const COUNT = 20
const ORDERS = [
  {},
  { priorityMax: 9 },
  { isQuorum: true, hasHighPriorities: true },
  { groupOf: (position: number) => position % 3 },
]
const priorityOf = (position: number): number => (position * 7) % 10

/** A queue with priorities, of which three messages are unacked. A message's position is its index. */
function open() {
  const delivered: number[] = []
  const gone: number[] = []
  const host = {
    deliver: (_: unknown, index: number) => delivered.push(index),
    gone: (run) => gone.push(...indexesOf(run)),
    returned: () => {},
  }
  const machine = new QueueMachine({ host, singleActiveConsumer: false, priorityMax: 2 })
  const publish = (): void => {
    const index: number = machine.nextIndex
    machine.enqueue(index as Position, 10, 0, priorityOf(index), index % 4 === 0 ? 100 : undefined)
  }
  for (let i = 0; i < COUNT; i += 1) publish()
  for (let i = 0; i < 3; i += 1) machine.get(0)
  return { machine, publish, delivered, gone }
}

const STEP = fc.record({
  kind: fc.constantFrom('load', 'publish', 'pull', 'ack', 'requeue', 'lose', 'delay', 'reorder'),
  index: fc.integer({ min: 1, max: COUNT + 3 }),
})

test('a reorder in slices has the result of one in a single step (UNLOADED-1, UNLOADED-2, UNLOADED-3)', async () => {
  const property = fc.property(
    fc.constantFrom(...ORDERS),
    fc.array(STEP, { minLength: 15, maxLength: 40 }),
    (order, steps) => {
      const [sliced, atOnce] = [1, Number.POSITIVE_INFINITY].map((loadedMax) => {
        const { machine, publish, delivered, gone } = open()
        machine.reorder({ singleActiveConsumer: false, ...order }, priorityOf, loadedMax)
        const states = steps.map((step) => {
          const index = step.index as LogIndex
          if (step.kind === 'load') machine.stored.load(2)
          else if (step.kind === 'publish') publish()
          else if (step.kind === 'reorder')
            machine.reorder({ singleActiveConsumer: false, ...ORDERS[index % ORDERS.length] }, priorityOf, loadedMax)
          else if (step.kind === 'pull') machine.pull(index)
          else if (step.kind === 'lose') machine.lose(index)
          else if (step.kind === 'delay') machine.restoreDelay(index, 50, 0)
          else machine.settle(index, step.kind, 0)
          const { firsts, counts } = machine.stored.runs()
          return [machine.readyCount, machine.readyBytes, machine.unackedCount, firsts.join(), counts.join()]
        })

        machine.stored.load()
        for (let index = 1; index <= machine.lastIndex; index += 1) machine.settle(index as LogIndex, 'requeue', 0)
        machine.addConsumer({ sink: { hasCredit: () => true }, noAck: true, exclusive: false, priority: 0 })
        machine.pump(0, 0)
        machine.pump(0, 0)
        while (machine.pump(100, 100));
        return { states, delivered, gone: gone.toSorted() }
      })
      expect(sliced).toEqual(atOnce)
    },
  )
  await fc.assert(property, { numRuns: 100 })
})

test('a reorder reads the priority of no unacked message until it is requeued, and loads only one slice', () => {
  const { machine } = open()
  const [acknowledged, requeued] = [1, 2].map(() => machine.get(0) && machine.gotPosition)
  const read: number[] = []
  const countingPriorityOf = (position: number): number => {
    read.push(position)
    return priorityOf(position)
  }
  machine.reorder({ singleActiveConsumer: false, priorityMax: 9 }, countingPriorityOf, 2)
  machine.reorder({ singleActiveConsumer: false, priorityMax: 5 }, countingPriorityOf, 2)
  expect(read).toHaveLength(4)

  read.length = 0
  machine.settle(acknowledged, 'ack', 0)
  machine.settle(requeued, 'return', 0)
  expect(read).toEqual([requeued])
})

test('an unacked message is requeued with its priority in the new order', () => {
  const machine = new QueueMachine({ host: { returned() {} }, singleActiveConsumer: false })
  for (const position of [3, 1, 4]) machine.enqueue(position as Position, 10, 0)
  for (let i = 0; i < 3; i += 1) machine.get(0)
  machine.reorder({ singleActiveConsumer: false, priorityMax: 9 }, (position) => position)
  for (const index of [1, 2, 3]) machine.settle(index as LogIndex, 'return', 0)
  expect([1, 2, 3].map(() => machine.get(0) && machine.gotPosition)).toEqual([4, 3, 1])
})

test('a purge that is under way at a reorder also drops the unloaded messages', () => {
  const { machine, publish } = open()
  const last = machine.lastIndex
  machine.purge(last, 4)
  machine.reorder({ singleActiveConsumer: false, priorityMax: 9 }, priorityOf, 1)
  publish()
  while (machine.purge(last, 4) === 4);
  expect(machine.readyCount).toBe(1)
})

test('a closed queue gives up its messages of every state, and no retry delay ends afterwards', () => {
  const { machine, publish } = open()
  machine.reorder({ singleActiveConsumer: false }, priorityOf, 2)
  machine.restoreDelay(10 as LogIndex, 50, 0)
  publish()
  const passed: number[] = []
  const feed = machine.takeAll()
  machine.pump(1, 100)
  feed.pass(Number.POSITIVE_INFINITY, ({ indexes }) => passed.push(...indexes))
  expect(passed).toEqual(Array.from({ length: COUNT + 1 }, (_, offset) => offset + 1))
  expect([machine.readyCount, machine.unackedCount, machine.delayed.size]).toEqual([0, 0, 0])
})

test.each([
  ['all logged, they stay unloaded', MESSAGE_LOGGED, { messages: 11, bytes: 107 }, 11],
  ['not all logged, they are loaded', 0, { messages: 10, bytes: 97 }, undefined],
])('statistics count the inherited messages exactly: if those are %s', (_, flagsOfLast, sums, unloaded) => {
  const machine = new QueueMachine({ host: {}, singleActiveConsumer: false })
  const table = new MessageTable()
  for (let index = 1; index <= 10; index += 1)
    table.set(index, index, messageMeta(10, index < 10 ? MESSAGE_LOGGED : flagsOfLast))
  machine.inherit(new MessageFeed(table), 10, ({ indexes, positions, metas }) => {
    for (const [i, index] of indexes.entries()) machine.adopt(index, positions[i], metas[i])
  })
  machine.enqueue(11, 7, MESSAGE_LOGGED)
  machine.enqueue(12, 5, 0)

  expect(machine.stored.inLog()).toEqual(sums)
  expect(machine.stored.first()).toBe(1)
  expect(machine.stored.unloaded?.size).toBe(unloaded)
})
