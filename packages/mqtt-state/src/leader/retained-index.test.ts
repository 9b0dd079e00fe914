import { takeContent } from '@warren/broker'
import { MessageRef } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { fakeRetainedQueue } from '../../test-support/fake-retained-queue.ts'
import { RetainedIndex } from './retained-index.ts'

function open() {
  const fake = fakeRetainedQueue()
  const index = new RetainedIndex(fake.queue, fake.directory, { wallMs: () => 1e6 })
  function catchUp() {
    const outcome = []
    index.catchUp((isCurrent) => outcome.push(isCurrent))
    fake.settle()
    return outcome
  }
  return { ...fake, index, catchUp, topics: (filter?: string) => index.find(filter, 100).map(({ topic }) => topic) }
}

test('the last message of a topic counts, and an empty one clears the topic (RETAINED-1)', () => {
  const { index, add, catchUp, messages, topics } = open()
  for (const topic of ['a', 'b', 'c']) add(topic)
  add('a', 'new', 500)
  add('b', '')
  expect([catchUp(), [...messages.keys()], index.size, index.has('b')]).toEqual([[true], [3, 4], 2, false])
  expect(index.find('a', 0)).toEqual([{ topic: 'a', index: 4, qos: 0, bytes: 3, arrivedMs: 5, expiresMs: 500 }])
  expect([topics(), index.lastIndexOf('a'), index.lastIndexOf('b')]).toEqual([['c', 'a'], 4, undefined])
})

test('expired and purged messages are not found, and are removed', () => {
  const { index, add, catchUp, messages, topics } = open()
  add('expired', 'x', 100)
  add('live', 'x', 101)
  add('purged')
  catchUp()
  messages.delete(3)
  expect([topics(), index.lastIndexOf('expired'), index.lastIndexOf('purged')]).toEqual([['live'], 1, undefined])
  index.removeExpired(100)
  expect([index.size, [...messages.keys()]]).toEqual([1, [2]])
})

test('a topic counts three bytes for each character beyond 255, until it is removed', () => {
  const { index, add, catchUp } = open()
  add('short')
  add('x'.repeat(265))
  catchUp()
  expect(index.extraBytes).toBe(30)
  const [, facts] = index.find(undefined, 0)
  for (const each of [facts, facts]) index.remove(each)
  expect(index.extraBytes).toBe(0)
})

test.each([
  ['is not safe', ({ directory }) => (directory.isSafe = false)],
  [
    'has too few replicas in sync',
    ({ queue }) => (queue.record.settings = { type: 'classic', mirroring: { minInSync: 2 } }),
  ],
  ['is closed', ({ queue }) => (queue.isClosed = true)],
])('nothing is indexed or removed while the queue %s (RETAINED-2)', (_, change) => {
  const opened = open()
  const { index, add, catchUp, messages } = opened
  add('a')
  add('a')
  change(opened)
  expect([catchUp(), index.indexedTo, messages.size]).toEqual([[false], 0, 2])
})

test('a caller that arrives during a round waits for the next, which has the later messages (RETAINED-3)', () => {
  const { index, add, directory, settle } = open()
  const sizes = []
  directory.whenSafe = vi.fn()
  for (const topic of ['a', 'b', 'c']) {
    add(topic)
    index.catchUp(() => sizes.push(index.size))
  }
  for (const round of [0, 1]) {
    expect(directory.whenSafe).toHaveBeenCalledTimes(round + 1)
    directory.whenSafe.mock.calls[round][1](true)
    settle()
  }
  index.catchUp(() => sizes.push(index.size))
  expect(sizes).toEqual([1, 3, 3, 3])
})

test('messages that disappear before they are read are skipped', () => {
  const { index, add, catchUp, queue, messages, topics } = open()
  for (const topic of ['a', 'b', 'c']) add(topic)
  const peek = queue.peek()
  queue.peek = () => ({ ...peek, read: (at, done) => done(at === 1 ? undefined : messages.get(at)) })
  messages.delete(3)
  expect([catchUp(), topics(), index.indexedTo]).toEqual([[true], ['b'], 3])
})

test('a small result does not list a message that has expired since the last lookup', () => {
  const { index, add, catchUp } = open()
  add('a', 'x', 100)
  catchUp()
  expect([99, 100].map((wallMs) => [...index.indexesOf('#', 1, wallMs)])).toEqual([[1], []])
})

/** Gives the message the head of a record in the message log. */
function addHead(message, isRepublished: boolean, arrivedMs: number): void {
  const reference = new MessageRef()
  takeContent(reference, message.source, 0, message.contentEnd)
  if (isRepublished) reference.markAsDeadLetter(0)
  const source = Buffer.concat([message.source, Buffer.alloc(reference.recordBytes)])
  reference.write(source, message.contentEnd)
  Object.assign(message, { source, recordStart: message.contentEnd, arrivedMs })
}

test.each([
  ['a republished message does not replace a later one', 'a', true, -1, [1]],
  ['a republished message replaces an earlier one', 'a', true, 1, [2]],
  ['a republished message of a new topic is kept', 'b', true, -1, [1, 2]],
  ['any other message replaces one with a later arrival time', 'a', false, -1, [2]],
])('after a promotion, %s (RETAINED-4)', (_, topic, isRepublished, laterMs, kept) => {
  const { add, catchUp, messages } = open()
  const { arrivedMs } = add('a')
  addHead(add(topic), isRepublished, arrivedMs + laterMs)

  catchUp()

  expect([...messages.keys()]).toEqual(kept)
})

test('a republished message is skipped if the later one has expired (RETAINED-4)', () => {
  const { index, add, catchUp, messages } = open()
  add('a', 'x', 100)
  catchUp()
  index.removeExpired(100)

  addHead(add('a'), true, 0)
  catchUp()

  expect(messages.size).toBe(0)
})

test.each([
  ['x', [1]],
  ['', []],
])('a republished message does not replace the republished body %j that is newer (RETAINED-4)', (body, kept) => {
  const { add, catchUp, messages } = open()
  addHead(add('a', body), true, 10_001)
  addHead(add('a'), true, 10_000)

  catchUp()

  expect([...messages.keys()]).toEqual(kept)
})

test.each(['x', ''])(
  'the body %j from a clock that was ahead does not outrank a later message (RETAINED-4)',
  (body) => {
    const { add, catchUp, messages } = open()
    addHead(add('a', body), false, 1e9)
    addHead(add('a'), true, 10_000)

    catchUp()

    expect([...messages.keys()]).toEqual([2])
  },
)

test.each([
  ['does not replace a message', 'x', [1]],
  ['does not undo a clearing', '', []],
])('a republished message from a clock that was ahead %s (RETAINED-4)', (_, body, kept) => {
  const { add, catchUp, messages } = open()
  add('a', body)
  addHead(add('a'), true, 1e9)

  catchUp()

  expect([...messages.keys()]).toEqual(kept)
})

test.each([
  ['does not replace a later message', 'x', -1, [1]],
  ['does not undo a later clearing', '', -1, []],
  ['replaces an earlier message', 'x', 1, [2]],
  ['sets a topic after an earlier clearing', '', 1, [2]],
])('if one fast clock has stamped both, a republished message %s (RETAINED-4)', (_, body, laterMs, kept) => {
  const { add, catchUp, messages } = open()
  addHead(add('a', body), false, 1e9)
  addHead(add('a'), true, 1e9 + laterMs)

  catchUp()

  expect([...messages.keys()]).toEqual(kept)
})

test.each(['x', ''])('a republished time at most a minute ahead outranks the present body %j (RETAINED-4)', (body) => {
  const { add, catchUp, messages } = open()
  addHead(add('a', body), false, 1e6)
  addHead(add('a'), true, 1e6 + 60_000)

  catchUp()

  expect([...messages.keys()]).toEqual([2])
})

test('republished messages from a clock that was ahead set an unused topic in their order (RETAINED-4)', () => {
  const { add, catchUp, messages } = open()
  addHead(add('a'), true, 1e9)
  addHead(add('a'), true, 1e9 + 1)

  catchUp()

  expect([...messages.keys()]).toEqual([2])
})
