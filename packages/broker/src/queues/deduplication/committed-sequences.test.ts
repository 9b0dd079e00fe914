import { expect, test } from 'vitest'
import { contentOf, messageOf, NotedQueue } from '../../../test-support/queue-fakes.ts'
import { SEQUENCE_HEADER } from '../../publishing/sequence-header.ts'
import { CommittedSequences } from './committed-sequences.ts'

function open() {
  const queue = new NotedQueue()
  const deleted = new Set()
  const known = { isDeleted: (uid) => deleted.has(uid) }
  let sequences = new CommittedSequences(queue, known)
  return {
    queue,
    deleted,
    restart() {
      sequences = CommittedSequences.recall(queue, known, { lastIndex: queue.nextIndex - 1, isRestart: true })
    },
    publish({ source = '7.0', sequence, floor = 1 }) {
      const headers = sequence === undefined ? {} : { [SEQUENCE_HEADER]: `${source} ${sequence} ${floor}` }
      if (sequences.isDuplicate(messageOf(contentOf(headers)))) return 'duplicate'
      sequences.note()
      queue.append()
      return 'taken'
    },
  }
}

test('a sequence below the highest floor is a duplicate, whatever floor it carries', () => {
  const { publish } = open()
  publish({ sequence: 5, floor: 5 })

  expect(publish({ sequence: 4 })).toBe('duplicate')
})

test.each([false, true])('a rising floor keeps the sequences above it (after a restart: %s)', (restarts) => {
  const { publish, restart } = open()
  for (const sequence of [3, 1]) publish({ sequence })
  if (restarts) restart()

  expect(publish({ sequence: 3, floor: 2 })).toBe('duplicate')
})

test('confirmed batches leave no growing number of notes', () => {
  const { publish, queue } = open()

  for (let sequence = 1; sequence <= 20; sequence += 1) publish({ sequence, floor: sequence })

  expect(queue.notes.size).toBeLessThan(5)
})

test('a message without a sequence is accepted and not recorded', () => {
  const { publish, queue } = open()
  publish({ sequence: 1 })
  const before = [...queue.notes]

  expect(publish({})).toBe('taken')
  expect([...queue.notes]).toEqual(before)
})

test('a new exchange makes the queue forget only the deleted ones', () => {
  const { publish, queue, deleted } = open()
  for (const source of ['7.0', '8.0']) publish({ source, sequence: 1 })
  const keysOfDeleted = () => [...queue.notes.keys()].filter((key) => key.endsWith('7.0'))
  expect(keysOfDeleted()).not.toEqual([])
  deleted.add(7)

  publish({ source: '9.0', sequence: 1 })

  expect(keysOfDeleted()).toEqual([])
  expect(publish({ source: '8.0', sequence: 1 })).toBe('duplicate')
})
