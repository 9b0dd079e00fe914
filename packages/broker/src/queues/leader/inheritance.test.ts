import { EPOCH_INDEXES } from '@warren/kernel'
import { describe, expect, test } from 'vitest'
import { ledQueue } from '../../../test-support/led-queue.ts'
import { A, metadataWithQueue, NotedQueue, recordWith } from '../../../test-support/queue-fakes.ts'
import { NOTES } from '../records/notes/note-kinds.ts'
import { mayHavePriorities, notePriority } from './inheritance.ts'
import { erasOf } from './queue-history.ts'

test.each([
  ['quorum', true, 5, true],
  ['quorum', true, 4, false],
  ['quorum', false, 5, false],
  ['classic', true, 5, false],
])(
  'the next leader of a %s queue (durable: %s) that has had priority %i reads priorities: %s',
  (type, durable, priority, reads) => {
    const queue = new NotedQueue(recordWith({ durable, settings: { type } }))

    notePriority(queue, priority)

    expect(mayHavePriorities(queue.record, queue.notes)).toBe(reads)
  },
)

test('the next leader of a queue with strict priorities reads them after a message with a low priority', () => {
  const queue = new NotedQueue(recordWith({ durable: true, settings: { type: 'quorum', hasStrictPriorities: true } }))

  notePriority(queue, 1)

  expect(mayHavePriorities(queue.record, queue.notes)).toBe(true)
})

test.each([
  [true, 5, true],
  [true, 0, false],
  [false, 5, false],
])(
  'only a change to strict priorities makes a leader read them without a note (strict: %s, changed at %i)',
  (hasStrictPriorities, reorderedAt, reads) => {
    const record = recordWith({ former: { reorderedAt }, settings: { type: 'quorum', hasStrictPriorities } })

    expect(mayHavePriorities(record, new Map())).toBe(reads)
  },
)

test('without a note, messages have the TTL of the original declaration', () => {
  const { record } = metadataWithQueue({ 'x-message-ttl': 500 })
  const changed = recordWith({ former: { original: record.arguments } })

  expect(erasOf(record, undefined).ttlOf(1)).toBe(500)
  expect(erasOf(changed, undefined).ttlOf(1)).toBe(500)
})

describe('a restarted queue', () => {
  test('keeps its priorities, and assigns the indexes of its new epoch', async () => {
    const { cluster, queue, publish, restart } = await ledQueue({ arguments: { 'x-queue-type': 'quorum' } })
    await publish('normal')
    cluster.publish(A, [queue], 'urgent', { properties: { priority: 9 }, persistent: false })

    const recovered = await restart()

    expect(await cluster.texts(recovered, 2)).toEqual(['urgent', 'normal'])
    expect(recovered.nextIndex).toBeGreaterThan(recovered.epoch * EPOCH_INDEXES)
    expect(recovered.takesUnfenced).toBe(true)
  })

  test('keeps undelivered messages unmarked through a second restart', async () => {
    const { cluster, queue, publish, restart } = await ledQueue()
    await publish('delivered', 'waiting')
    await cluster.take(queue)

    await restart()
    await cluster.pass(100)
    await cluster.boot(A, cluster.node(A).disk)

    expect(await cluster.texts(cluster.handle(A, queue.uid), 2)).toEqual(['delivered*', 'waiting'])
  })

  test('cuts an unsafe batch of a restore to the messages that it has (RESTORE-1)', async () => {
    const { queue, publish, restart } = await ledQueue()
    const key = `${NOTES.restoreProgress}r`
    const first = queue.nextIndex
    queue.note(key, `0 ${first} 5`)
    await publish('m1', 'm2')

    expect((await restart()).notes.get(key)).toBe(`0 ${first} 2`)
  })

  test('deletes the annotations of a message that is gone', async () => {
    const { queue, publish, restart } = await ledQueue()
    queue.note(`${NOTES.annotations}1`, 'wQEA')
    await publish('m')

    expect((await restart()).notes.startingWith(NOTES.annotations)).toEqual([])
  })
})

test('RATE-3: a limited queue keeps its tokens in further epochs of the same leader', async () => {
  const { change, publish, subscribe } = await ledQueue({ durable: false })
  change({ settings: { deliveryRate: { perSecond: 1, burst: 1 } } })

  change({
    epoch: 3,
    epochs: [
      { epoch: 2, leader: A },
      { epoch: 3, leader: A },
    ],
  })
  const sink = subscribe(1)
  await publish('m')

  expect(sink.seen).toHaveLength(1)
})
