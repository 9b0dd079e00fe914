import { expect, test, vi } from 'vitest'
import { FakeNode, SPACE } from '../../test-support/fake-node.ts'
import { WillCopies } from './will-copies.ts'

const WILL = { space: SPACE, content: '', delayMs: 0, connectedMs: 7 }
const runOf = (id: string) => ({ id, incarnation: 1, returns: 0 })

function open(node = new FakeNode(['a', 'b'])) {
  const wills = new Map()
  const own = { keys: () => wills.keys(), permittedCopy: (key) => wills.get(key), leaseFor: node.account.lease }
  const copies = new WillCopies(node.broker, own)
  function add(key = 'device') {
    wills.set(key, WILL)
    copies.copyLater(key)
  }
  function tick() {
    copies.copyChanged()
    node.settle()
  }
  function orphans() {
    const keys = []
    copies.takeOrphans((key) => keys.push(key))
    return keys
  }
  const receive = () =>
    node.receive('mqtt.will', { from: runOf('b'), to: runOf('a'), version: 1, key: 'remote', will: WILL })
  return { node, copies, add, tick, orphans, receive }
}

test('a change waits for the answer to the previous one, and has a higher version', () => {
  const { node, add } = open()
  const request = vi.spyOn(node.broker.metadata, 'request').mockImplementation(() => {})
  add()
  node.settle()
  add()
  node.settle()
  expect(request).toHaveBeenCalledTimes(1)

  const [delayed] = request.mock.calls
  request.mockRestore()
  node.broker.metadata.request(...delayed)
  node.settle()

  const [first, second] = node.asked.map(([, , { version }]) => version)
  expect(second).toBeGreaterThan(first)
})

test('a node that was declared down sends no change to its backup (WILL-5)', () => {
  const { node, add, tick } = open()
  node.member('a').running = false

  add()
  tick()

  expect(node.asked).toEqual([])
})

test.each([
  [0, ['remote']],
  [1, []],
])('a backup that has returned %i times since a copy was sent holds %j (WILL-7)', (returns, keys) => {
  const { node, receive, orphans } = open()
  node.member('a').returns = returns

  expect(receive()).toEqual([true])
  node.member('b').running = false

  expect(orphans()).toEqual(keys)
})

test('a will moves from the log to a node that joins, and back when that leaves (WILL-3)', () => {
  const { node, add, tick } = open(new FakeNode())
  add()
  tick()

  node.members.push({ ...runOf('b'), running: true })
  tick()
  expect(node.notes.size).toBe(0)
  expect(node.asked).toMatchObject([['b', 'mqtt.will', { will: WILL }]])

  node.members.pop()
  tick()
  node.member('a').incarnation = 2
  expect(open(node).orphans(), 'after a restart').toEqual(['device'])
})
