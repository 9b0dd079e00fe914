import { NOTES, Turn } from '@warren/broker'
import { COMMIT_QUEUE } from '@warren/model'
import { expect, test } from 'vitest'
import { PublishingNode } from '../../../broker/test-support/fake-nodes/publishing-node.ts'
import { messageOf } from '../../../broker/test-support/fake-nodes/test-message.ts'
import { TRANSACTIONAL_COST, TransactionMessages } from './transaction-messages.ts'

const { source } = messageOf('m', { routingKey: 'q', headers: { CC: ['cc'] } })
const MESSAGE = { index: 1, source, contentStart: 0 }

function open({ settings = {}, name = 'amq.transactions.x', read = (_, take) => take(MESSAGE) } = {}) {
  const node = new PublishingNode()
  for (const [at, target] of ['q', 'cc', 'dead'].entries()) node.declare(target, at + 2)
  const notes = new Map()
  const queue = {
    record: node.declare(name, 1),
    isClosed: false,
    notes,
    note: (key, text) => (text === '' ? notes.delete(key) : notes.set(key, text)),
    remove() {},
    peek: () => ({ read }),
    positionOf: () => 100,
  }
  const repairs = []
  const turn = new Turn(node.time)
  const messageLog = { damage: { await: (_, done) => repairs.push(done) } }
  const stored = new TransactionMessages(queue, undefined, 'x', settings, {
    ...node.dependencies,
    messageLog,
    directory: { turn },
  })
  const events = []
  const take = (index, message) => {
    events.push(message === undefined ? 'gone' : index)
    return true
  }
  const readAll = (...indexes) =>
    stored.readEach(
      indexes,
      (index) => index,
      take,
      () => events.push('done'),
    )
  return { node, queue, turn, stored, repairs, events, readAll }
}

test.each([
  ['commit', { deadLetterExchange: 'd', deadLetterRoutingKey: 'dead' }, ['q', 'cc']],
  ['dead-letter', { deadLetterExchange: 'd', deadLetterRoutingKey: 'dead' }, ['dead']],
  ['dead-letter', { deadLetterExchange: 'd' }, ['q', 'cc']],
  ['dead-letter', {}, []],
])('the outcome %s with %j routes to %j', (outcome, settings, names) => {
  expect(
    open({ settings })
      .stored.route(MESSAGE, outcome)
      .map(({ name }) => name),
  ).toEqual(names)
})

test('a restored message goes only to its noted targets, and the note is removed with it', () => {
  const { stored, queue } = open()
  queue.note(NOTES.restoredTargets + 1, '["cc","deleted"]')
  expect(stored.route(MESSAGE, 'commit')).toMatchObject([{ name: 'cc' }])

  stored.remove(1)

  expect(stored.hasRestoredTargets(1)).toBe(false)
})

test.each([
  [false, [1, 2, 'done']],
  [true, [1]],
])('paged-out messages are read in order (closed meanwhile: %s)', (isClosed, expected) => {
  const reads = []
  const { queue, readAll, events } = open({ read: (_, take) => reads.push(take) })
  readAll(1, 2)
  expect(reads).toHaveLength(1)

  reads[0](MESSAGE)
  queue.isClosed = isClosed
  reads[1](MESSAGE)

  expect(events).toEqual(expected)
})

test('reading continues in a later turn when the slice is used up', () => {
  const { node, turn, readAll, events } = open()
  turn.sliceMessages = 2 * TRANSACTIONAL_COST

  readAll(1, 2, 3)
  expect(events).toEqual([1, 2])

  node.run()
  expect(events).toEqual([1, 2, 3, 'done'])
})

test('a damaged message of the commit queue is awaited until it has been dropped', () => {
  const { node, queue, repairs, readAll, events } = open({ name: COMMIT_QUEUE, read: (_, take) => take(undefined) })
  readAll(1)
  expect(events).toEqual([])

  queue.positionOf = () => undefined
  repairs[0]()
  node.run()

  expect(events).toEqual(['gone', 'done'])
})

test('a deferred action does not run after a stop', () => {
  const { node, stored, events } = open()
  stored.later(() => events.push('ran'))

  stored.stop()
  node.run()

  expect(events).toEqual([])
})
