import { describe, expect, test, vi } from 'vitest'
import { ledQueue } from '../../../test-support/led-queue.ts'
import { answer } from '../../../test-support/queue-cluster.ts'
import { messageOf, withId } from '../../../test-support/queue-fakes.ts'

test.each([
  ['queueDeleted', true],
  ['leaderDown', false],
])('a queue that was closed with %s stores nothing', async (reason, isDeleted) => {
  const { queue } = await ledQueue()
  const done = vi.fn()

  queue.close(reason)
  queue.handle.commits.whenStored(done)

  expect(done.mock.calls).toEqual([[false]])
  expect(queue.handle.commits.isDeleted).toBe(isDeleted)
})

test('a wait ends once, when the notes are stored', async () => {
  const { queue, cluster, uid, node } = await ledQueue()
  const { commits } = queue.handle
  const done = vi.fn()
  commits.note('key', 'text')
  commits.whenStored(done)
  expect(done).not.toHaveBeenCalled()

  await cluster.quiet()
  expect(done.mock.calls).toEqual([[true]])
  expect(commits.uid).toBe(uid)
  expect(node.messageLog.notesOf(uid).get('key')).toBe('text')
})

test('an ordinary queue has released no transaction', async () => {
  const { queue } = await ledQueue()
  const done = vi.fn()

  queue.handle.commits.whenReleased('id', done)

  expect(done.mock.calls).toEqual([[false]])
})

test.each([
  ['ack', 0],
  [undefined, 1],
])('a locked message keeps the queue open and is not delivered, until the outcome %s', async (outcome, readyCount) => {
  const { queue, publish, cluster } = await ledQueue()
  await publish('m')
  queue.handle.commits.lock(queue.lastIndex)
  expect(await cluster.texts(queue, 1)).toEqual([''])
  expect(queue.isAtRest).toBe(false)

  queue.handle.commits.unlock(queue.lastIndex, outcome)
  await cluster.quiet()
  expect(queue.readyCount).toBe(readyCount)
  expect(queue.isAtRest).toBe(true)
})

test('an acknowledged message does not return after a restart', async () => {
  const { cluster, queue, publish, restart } = await ledQueue()
  await publish('kept', 'acknowledged')

  queue.handle.commits.acknowledge([queue.lastIndex])

  expect(await cluster.texts(await restart(), 2)).toEqual(['kept', ''])
})

test('a concealed message is not browsed until its release', async () => {
  const { queue, publish } = await ledQueue()
  const [page, done] = answer()
  await publish('visible', 'concealed')

  const hold = queue.handle.commits.conceal([queue.lastIndex])
  queue.browse(0, 10, done)
  expect(page.value.messages).toHaveLength(1)

  hold.release()
  queue.browse(0, 10, done)
  expect(page.value.messages).toHaveLength(2)
})

describe('a message of a commit', () => {
  test('takes an index even if it is a duplicate', async () => {
    const { queue } = await ledQueue({ arguments: { 'x-message-deduplication': true } })
    const { nextIndex } = queue

    queue.handle.commits.write(withId('one'), false)
    queue.handle.commits.write(withId('one'), false)

    expect(queue.readyCount).toBe(1)
    expect(queue.nextIndex).toBe(nextIndex + 2)
    expect(queue.operator.numbers().refused).toBe(0)
  })

  test.each([true, false])('has the redelivered flag %s before and after a restart', async (isRedelivered) => {
    const { queue, cluster, restart } = await ledQueue()
    const [page, done] = answer()

    queue.handle.commits.write(messageOf(), isRedelivered)
    await cluster.quiet()
    queue.browse(0, 1, done)
    expect(page.value.messages[0].redelivered).toBe(isRedelivered)

    const recovered = await restart()
    const [recoveredPage, recoveredDone] = answer()
    recovered.browse(0, 1, recoveredDone)
    expect(recoveredPage.value.messages[0].redelivered).toBe(isRedelivered)
  })
})
