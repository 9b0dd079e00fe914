import type { QueueUid } from '@warren/kernel'
import { expect, test } from 'vitest'
import { messageOf } from '../../../broker/test-support/fake-nodes/test-message.ts'
import { CommitNode, type FakeQueue, partText } from '../../test-support/commit-node.ts'
import { PreparedPart } from './prepared-part.ts'

const HEAD = { attempt: 1, coordinator: 2 as QueueUid }

/** The queue has the messages 5 to 8, of which 8 is being dead-lettered. */
function queueWithMessages(fields = {}) {
  const node = new CommitNode()
  const queue = node.add(1, 'local', fields)
  const { directory } = node.dependencies
  for (const index of [5, 6, 7, 8]) queue.held.add(index)
  queue.leaving.add(8)
  const admit = (text: string, head = {}) =>
    PreparedPart.admit(directory, queue.handle, 'c', { ...HEAD, ...head }, text)
  const store = (text: string, head = {}): PreparedPart => {
    const part = admit(text, head) as PreparedPart
    part.store(text, () => {})
    queue.stored()
    return part
  }
  const recall = (next: FakeQueue) => PreparedPart.recall(directory, next.handle)
  return { node, queue, admit, store, recall }
}

function apply(part: PreparedPart): boolean[] {
  const results: boolean[] = []
  part.apply((isApplied) => results.push(isApplied))
  return results
}

test('a part is refused for a full disk, a full queue, a locked message, and a missing message (COMMIT-4)', () => {
  const { node, queue, admit } = queueWithMessages()
  queue.lock(7)
  const obstacles = [admit(partText([], { discards: [[7, '']] })), admit(partText(['m'], { acks: [5, 8] }))]
  queue.refusal = 'refused'
  obstacles.push(admit(partText(['m'])), admit(partText([], { staged: { count: 1, bodyBytes: 3 } })))
  node.messageLog.isDiskFull = true
  obstacles.push(admit(partText([])))
  expect(obstacles).toEqual(['busy', 'removed', 'refused', 'refused', 'diskFull'])
  expect(queue.claims).toEqual({ locked: [7] })
  expect(node.chargedBytes).toBe(0)
})

test('a full queue accepts a part that only removes messages, and skips those that are gone', () => {
  const { queue, store } = queueWithMessages()
  queue.refusal = 'refused'
  apply(store(partText([], { acks: [5, 8, 9], discards: [[4, 'eA==']], isStrict: false })))
  expect(queue.effects).toEqual(['ack 5', 'flush'])
  expect(queue.claims).toEqual({})
})

test('a decision for a transactional exchange is admitted, although it takes no space', () => {
  const { queue, admit } = queueWithMessages({ name: 'amq.transactions.x' })
  const headers = { 'x-transaction-id': 't' }
  const decision = messageOf('', { headers: { ...headers, 'x-transaction-outcome': 'commit' } })
  admit(partText([decision]))
  admit(partText([messageOf('abc', { headers }), messageOf('no id')]))
  expect(queue.asked).toMatchObject([
    { count: 0, bodyBytes: 0, entries: [{ id: 't', outcome: 'commit' }] },
    { count: 2, bodyBytes: 8, entries: [{ id: 't', outcome: undefined }] },
  ])
})

test('a part holds memory, space and locks until it is released, and its notes until it is deleted (PART-1)', () => {
  const { node, queue, store } = queueWithMessages()
  const text = partText(['abc'], { acks: [5, 5], discards: [[6, '']], staged: { count: 2, bodyBytes: 10 } })
  const part = store(text)
  expect(queue.claims).toEqual({
    locked: [5, 6],
    reserved: [{ count: 3, bodyBytes: 13, recordBytes: expect.any(Number), isStaged: true }],
  })
  expect(node.chargedBytes).toEqual(2 * text.length)
  expect(part.isPending).toBe(true)
  expect(part.isApplying).toBe(false)
  part.release()
  expect(queue.claims).toEqual({})
  expect(node.chargedBytes).toBe(0)
  expect(part.isPending).toBe(false)
  expect(queue.notes.size).toBe(2)
  part.delete()
  expect(node.chargedBytes).toBe(0)
  expect(queue.notes.size).toBe(0)
  expect(queue.effects).toEqual([])
})

test('an applied part settles each message once, and withholds its own messages until they are safe (PART-3)', () => {
  const { node, queue, store } = queueWithMessages()
  const discards = [6, 7, 7].map((index) => [index, index === 6 ? btoa('note') : ''])
  const part = store(partText(['a', messageOf('b', { deliveryMode: 1 })], { acks: [5, 5, 6], discards }))
  const results = apply(part)
  expect(queue.effects).toEqual(['annotate 6 note', 'discard 6', 'discard 7', 'ack 5', 'flush', '10 a', '11 b'])
  expect(results).toEqual([])
  expect(queue.claims).toEqual({ withheld: [10] })
  expect(queue.head()).toEqual({ ...HEAD, chunks: 1, indexes: [10, 11] })
  queue.stored()
  expect(results).toEqual([true])
  expect(queue.claims).toEqual({})
  expect(queue.notes.size).toBe(0)
  expect(node.chargedBytes).toBe(0)
})

test("the coordinator's part keeps only its head once it is safe, and is not applied again", () => {
  const { node, queue, store } = queueWithMessages()
  const part = store(partText(['a']), { others: [3] })
  apply(part)
  queue.stored(false)
  expect(queue.notes.size).toBe(2)
  expect(part.isPending).toBe(true)
  apply(part)
  queue.stored()
  expect(queue.notes.size).toBe(1)
  expect(queue.head()).toEqual({ ...HEAD, others: [3], chunks: 0 })
  expect(queue.claims).toEqual({})
  const results = apply(part)
  queue.stored()
  expect(results).toEqual([true])
  expect(queue.effects).toEqual(['flush', '10 a'])
  expect(node.chargedBytes).toBe(0)
})

test.each([{ isClosed: true }, { isReady: false }])('a part is not applied to a queue with %j', (state) => {
  const { queue, store } = queueWithMessages()
  const part = store(partText(['a']))
  Object.assign(queue, state)
  expect(apply(part)).toEqual([false])
  expect(queue.effects).toEqual([])
})

test('a later leader writes only the missing messages, and marks the transient ones as redelivered (PART-2)', () => {
  const { queue, store, recall } = queueWithMessages()
  apply(store(partText(['a', 'b', messageOf('c', { deliveryMode: 1 })])))
  const next = queue.reopen()
  for (const index of [10, 12]) next.held.delete(index)
  const [part] = recall(next)
  expect(part.isApplying).toBe(true)
  expect(next.claims.withheld).toEqual([10])
  apply(part)
  expect(next.effects).toEqual(['flush', '100 a', '102 c*'])
  expect(next.head()).toEqual({ ...HEAD, chunks: 1, indexes: [100, 11, 102] })
})

test('a large part is stored in chunks, and recovered whole', () => {
  const { queue, store, recall } = queueWithMessages()
  const body = 'abcdefg'.repeat(120_000)
  const text = partText([body])
  store(text)
  const lengths = queue.notes.startingWith('transaction chunk').map(([, chunk]) => chunk.length)
  expect(lengths).toEqual([2 ** 19, 2 ** 19, text.length - 2 ** 20])
  const next = queue.reopen()
  const [part] = recall(next)
  expect(next.notes.size).toBe(4)
  apply(part)
  expect(next.effects[1] === `100 ${body}`).toBe(true)
})

test('a promoted standby replica that has had the messages of a part only removes the consumed ones (DEFER-5)', () => {
  const { queue, store, recall } = queueWithMessages()
  store(partText(['a'], { acks: [5] }), { isWritten: true })
  const next = queue.reopen()
  next.held.add(5)
  apply(recall(next)[0])
  expect(next.effects).toEqual(['ack 5', 'flush'])
})

test('a head without all its chunks has ended, and chunks without a head are deleted', () => {
  const { node, queue, recall } = queueWithMessages()
  queue.note('transaction commit partial', JSON.stringify({ ...HEAD, chunks: 2, indexes: [5] }))
  queue.note('transaction commit applied', JSON.stringify({ ...HEAD, chunks: 0 }))
  for (const id of ['partial', 'headless']) queue.note(`transaction chunk ${id} 0`, '{')
  expect(recall(queue).map(({ id, head, isPending }) => [id, head, isPending])).toEqual([
    ['partial', { ...HEAD, chunks: 0 }, false],
    ['applied', { ...HEAD, chunks: 0 }, false],
  ])
  expect(queue.notes.startingWith('transaction chunk')).toEqual([])
  expect(queue.claims).toEqual({})
  expect(node.chargedBytes).toBe(0)
})

test.each([
  [{}, partText(['a']), true],
  [{ messagesMax: 5, overflow: 'reject-publish' }, partText(['a']), true],
  [{ messagesMax: 5 }, partText(['a']), false],
  [{ messageBytesMax: 5 }, partText(['a']), false],
  [{ messageTtlMs: 5 }, partText(['a']), false],
  [{}, partText([messageOf('a', { expiration: '5' })]), false],
  [{}, partText(['a'], { acks: [5] }), false],
  [{}, partText(['a'], { discards: [[5, '']] }), false],
])(
  'with the settings %j, part %# may be written before its decision is safe, or not (PART-4)',
  (settings, text, may) => {
    const { admit } = queueWithMessages({ settings: { type: 'classic', overflow: 'drop-head', ...settings } })
    expect(admit(text).isInvisibleUntilSafe).toBe(may)
  },
)

test('a part without messages is pending only until it begins to be applied', () => {
  const { queue, store } = queueWithMessages()
  const part = store(partText([], { acks: [5] }))
  expect(part.isPending).toBe(true)

  const results = apply(part)
  expect(part.isPending).toBe(false)
  expect(part.isApplying).toBe(true)

  queue.stored()
  expect(results).toEqual([true])
})

test('the messages of a part are concealed until they are safe, and their sync is never deferred (PART-3)', () => {
  const { queue, store } = queueWithMessages()
  const concealed = new Set()
  queue.conceal = (indexes) => {
    concealed.add(indexes)
    return { release: () => concealed.delete(indexes) }
  }

  store(partText(['m'])).apply(() => {})
  expect([...concealed]).toEqual([[10]])

  queue.stored()
  expect([...concealed]).toEqual([])
})

test('messages are not written with the decision while the queue is not ready', () => {
  const { queue, admit } = queueWithMessages()

  queue.isReady = false

  expect(admit(partText(['m'])).isInvisibleUntilSafe).toBe(false)
})

test('the next leader recovers a part that was written along with its decision (PART-2)', () => {
  const { queue, admit, recall } = queueWithMessages()
  const text = partText(['m'])

  admit(text, { others: [] }).storeAndApply(text, () => {})

  expect(recall(queue.reopen())[0].hasWork).toBe(true)
})
