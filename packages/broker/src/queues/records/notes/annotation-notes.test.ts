import { ManualTime } from '@warren/fakes'
import { ProducerTable } from '@warren/queue'
import { NodeMemory } from '@warren/resources'
import { expect, test } from 'vitest'
import { AnnotationNotes } from './annotation-notes.ts'
import { QueueNotes } from './queue-notes.ts'

const QUEUE_BYTES_MAX = 32 * 1024 * 1024

/** The AMQP 1.0 map `{ "x-a": text }`, as a map8 with a sym8 and a str8. */
function annotation(text: string): Buffer {
  return Buffer.from([
    0xc1,
    8 + text.length,
    2,
    0xa3,
    3,
    ...Buffer.from('x-a'),
    0xa1,
    text.length,
    ...Buffer.from(text),
  ])
}
const SHORT = annotation('ab')
const LONG = annotation('a'.repeat(50))
/** A note costs 300 bytes and its text in base64. */
const SHORT_BYTES = 300 + 16

/** A queue with the messages 1 to 3, and these notes of an earlier leader. */
function open(inherited: Record<number, string> = {}) {
  const memory = new NodeMemory(new ManualTime())
  const notes = new QueueNotes(7, false, {}, new ProducerTable(1))
  const replicated: string[] = []
  for (const [index, text] of Object.entries(inherited)) notes.set(`annotations ${index}`, text)
  function note(key: string, text: string): void {
    notes.set(key, text)
    replicated.push(key)
  }
  const annotations = new AnnotationNotes({ notes, holds: (index) => index <= 3, note }, memory.open())
  annotations.recall()
  return { annotations, memory, replicated, keys: () => notes.all().map(([key]) => key) }
}

test('a new leader charges the notes of its messages, and deletes the others', () => {
  const { memory, keys } = open({ 1: 'abcd', 4: 'abcd' })
  expect([keys(), memory.totalBytes]).toEqual([['annotations 1'], 304])
})

test('a note is charged until its message leaves the queue', () => {
  const { annotations, memory, replicated, keys } = open()
  expect([annotations.add(1, SHORT), annotations.add(4, SHORT), memory.totalBytes]).toEqual([true, true, SHORT_BYTES])
  expect(annotations.apply(2, Buffer.alloc(0), 0, 0)).toBeUndefined()
  for (const index of [2, 1]) annotations.forget(index)
  expect([keys(), replicated, memory.totalBytes]).toEqual([[], ['annotations 1', 'annotations 1'], 0])
})

test('a full node refuses a larger note, but lets one be replaced by a note of the same size or less', () => {
  const { annotations, memory } = open()
  for (const index of [1, 2]) annotations.add(index, LONG)
  annotations.add(1, LONG)
  memory.setLimit('annotations', 1)
  expect([LONG, SHORT, LONG].map((each) => annotations.add(1, each))).toEqual([true, true, false])
})

test.each([
  [0, true],
  [1, false],
])('annotations that exceed 32 MiB per queue by %i bytes are accepted: %s', (excess, isAccepted) => {
  const { annotations, keys } = open({ 1: 'a'.repeat(QUEUE_BYTES_MAX - 300 - SHORT_BYTES + excess) })
  expect([annotations.add(2, SHORT), keys().includes('annotations 2')]).toEqual([isAccepted, isAccepted])
})

test('a closed queue has released its memory once, even if its messages leave afterwards', () => {
  const { annotations, memory } = open()
  annotations.add(1, SHORT)
  annotations.close()
  annotations.forget(1)
  expect(memory.totalBytes).toBe(0)
})
