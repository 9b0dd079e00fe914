import { ProducerTable } from '@warren/queue'
import { expect, test } from 'vitest'
import { ClearedTopics, clearedHorizon } from './cleared-topics.ts'
import { QueueNotes } from './queue-notes.ts'
import { inMirrorTime } from './return-notes.ts'

function open(notes = new QueueNotes(1, false, {}, new ProducerTable())) {
  return {
    notes,
    topics: new ClearedTopics({ notes, note: (key, text) => notes.set(key, text) }, { wallMs: () => 1e6 }),
  }
}

test('the notes are limited across leaders, and the horizon covers the older topics (RETAINED-5)', () => {
  const { notes, topics: first } = open()
  for (let ms = 1; ms <= 1_000; ms += 1) first.add(`t${ms}`, ms)
  expect(clearedHorizon(notes)).toBe(0)

  const { topics } = open(notes)
  for (let ms = 1_001; ms <= 3_000; ms += 1) topics.add(`t${ms}`, ms)
  expect(notes.size).toBe(2_001)
  expect(topics.timeOf('t1001')).toBe(1_001)
  expect(clearedHorizon(notes)).toBe(2_000)
})

test('a long topic gets a short note of its own', () => {
  const { notes, topics } = open()
  const [cleared, other] = ['a', 'b'].map((end) => end.padStart(9_000, 'x'))
  topics.add(cleared, 7)

  expect(topics.timeOf(cleared)).toBe(7)
  expect(topics.timeOf(other)).toBeUndefined()
  expect(notes.all().join().length).toBeLessThan(50)
})

test('a large deletion raises the horizon (RETAINED-5)', () => {
  const names = Array.from({ length: 1_001 }, (_, at) => `t${at}`)
  const { notes, topics } = open()
  topics.addAll(
    names.map((topic) => ({ topic })),
    () => 7,
  )
  expect(clearedHorizon(notes)).toBe(7)
})

test('a mirror stores the times by its own clock, like those of the messages', () => {
  const { notes, topics } = open()
  topics.add('a', 10)
  topics.raiseHorizon(5)
  expect(notes.all().map((note) => inMirrorTime(note, 100)[1])).toEqual(['110', '105'])
})
