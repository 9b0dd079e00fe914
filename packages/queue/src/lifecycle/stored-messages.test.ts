import type { LogIndex, Position } from '@warren/kernel'
import { expect, test } from 'vitest'
import type { ConsumerRequest, CreditSource } from '../consumers/consumer-groups.ts'
import { messageMeta } from '../messages/message-meta.ts'
import type { QueueHost } from '../queue-host.ts'
import { QueueMachine } from '../queue-machine.ts'

const HOST: QueueHost<ConsumerRequest<CreditSource>> = { deliver() {}, gone() {}, returned() {} }

/** With messages 1 to `count`, of which some were handed out and some came back. */
function machineWith(count: number, priorityMax?: number): QueueMachine<ConsumerRequest<CreditSource>> {
  const machine = new QueueMachine({ host: HOST, singleActiveConsumer: false, priorityMax })
  for (let index = 1; index <= count; index += 1) machine.enqueue(index as Position, 1, 0, index % 3)
  for (let taken = 0; taken < count / 4; taken += 1) {
    machine.get(0)
    if (taken % 3 === 0) machine.settle(machine.gotIndex, 'ack', 0)
    if (taken % 3 === 1) machine.settle(machine.gotIndex, 'requeue', 0)
  }
  return machine
}

test.each([undefined, 2])(
  'a look from anywhere, up or down, finds what a walk finds (priorities up to %s)',
  (priorityMax) => {
    const { stored } = machineWith(20_000, priorityMax)
    const all: number[] = []
    stored.forEachMessage((index) => all.push(index))
    for (const from of [0, 1, 5, 4095, 4096, 4097, 9_000, 19_999, 20_000, 30_000, Number.POSITIVE_INFINITY]) {
      for (const max of [1, 10, 500]) {
        expect(stored.near(from, false, max)).toEqual(all.filter((index) => index >= from).slice(0, max))
        const below = all.filter((index) => index <= from)
        expect(stored.near(from, true, max)).toEqual(below.reverse().slice(0, max))
      }
    }
  },
)

test('a look tells where a message is, and changes nothing', () => {
  const machine = machineWith(0)
  machine.enqueue(10 as Position, 1, 0)
  machine.enqueue(11 as Position, 1, 0)
  machine.get(0)
  const peek = (index: number) => machine.stored.peek(index as LogIndex)
  expect(peek(1)).toEqual({
    state: 'unacked',
    position: 10,
    isRedelivered: false,
    deadlineMs: Number.POSITIVE_INFINITY,
    delayedUntilMs: Number.POSITIVE_INFINITY,
  })
  expect(peek(2)).toMatchObject({ state: 'ready', position: 11, isRedelivered: false })
  expect(peek(3)).toBeUndefined()
  machine.settle(1 as LogIndex, 'requeue', 0)
  expect(peek(1)).toMatchObject({ state: 'ready', isRedelivered: true })
  expect([machine.readyCount, messageMeta(1, 0)]).toEqual([2, 8])
})
