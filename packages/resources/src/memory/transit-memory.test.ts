import { expect, test } from 'vitest'
import { FlowGate } from '../flow-gate.ts'
import { NodeMemory } from './node-memory.ts'
import { isTransitFull, TransitMemory } from './transit-memory.ts'

function open() {
  const memory = new NodeMemory({ soon: () => {} })
  const [first, second] = [new FlowGate(), new FlowGate()]
  first.shut()
  second.shut()
  return { memory, share: memory.shares.transit, transit: new TransitMemory(memory.open()), first, second }
}

test('messages are charged to their vhosts until their gate opens (TRANSIT-1)', () => {
  const { memory, share, transit, first, second } = open()
  transit.charge(first, 'x', 1)
  transit.charge(first, 'y', 2)
  transit.charge(second, 'x', 4)
  expect(memory.bytesOfVhost('x')).toBe(5)

  first.open()
  expect(share.bytes).toBe(4)

  transit.charge(first, 'x', 8)
  expect(share.bytes, 'an open gate charges nothing').toBe(4)
})

test.each([
  ['first', 'second'],
  ['second', 'first'],
])('a message that has met two gates counts once, until the %s and the %s have opened (TRANSIT-1)', (early, late) => {
  const opened = open()
  opened.transit.chargeForAll([opened.first, opened.second], 'x', 10)

  opened[early].open()
  expect(opened.share.bytes).toBe(10)

  opened[late].open()
  expect(opened.share.bytes).toBe(0)
})

test('a gate that opens before its backlog has drained keeps the charge (TRANSIT-1)', () => {
  const { share, transit, first, second } = open()
  first.backlogGate = second
  transit.charge(first, 'x', 10)

  first.open()
  expect(share.bytes).toBe(10)

  second.open()
  expect(share.bytes).toBe(0)
})

test('a vhost that holds nothing does not wait, even for a share of nothing (TRANSIT-2)', () => {
  const { memory, transit, first } = open()
  memory.setLimit('transit', 0)
  transit.charge(first, 'x', 1)

  expect(isTransitFull(memory.open('x'))).toBe(true)
  expect(isTransitFull(memory.open('y'))).toBe(false)
})
