import { ProducerTable } from '@warren/queue'
import { describe, expect, test } from 'vitest'
import { dormantServices } from '../../../../test-support/dormant-fakes.ts'
import { B } from '../../../../test-support/queue-fakes.ts'
import { idBytesOf, QueueNotes } from './queue-notes.ts'
import { RequeueNoteTransfer } from './requeue-note-transfer.ts'

function open(texts) {
  const services = dormantServices()
  const notes = new QueueNotes(1, true, services, new ProducerTable(1))
  for (const note of Object.entries(texts)) notes.set(...note)
  return { notes, logged: services.logged.notes }
}

test('only the current texts of ids count as their memory', () => {
  const { notes } = open({ 'id 0 ': 'old', ttl: '0:1' })

  notes.set('id 0 ', 'newer')

  expect(notes.idBytes).toBe(idBytesOf('newer'))
})

test('a replication session can begin without the requeue notes', () => {
  expect(open({ a: '1', 'returns 1': '1' }).notes.all({ skipsReturns: true })).toEqual([['a', '1']])
})

test.each([
  [{ a: '2' }, false, { a: '2' }],
  [{ b: '1', c: '1' }, false, { b: '1', c: '1' }],
  [{ b: '1' }, true, { b: '1', 'returns 1': '1' }],
])('a mirror replaces its notes by %j (keeping requeues: %s)', (ofLeader, skipsReturns, expected) => {
  const { notes, logged } = open({ a: '1', 'returns 1': '1' })

  notes.takeAll(Object.entries(ofLeader), { skipsReturns })

  expect(Object.fromEntries(logged)).toEqual(expected)
})

test('a queue that has left the node has no notes in its log, and writes none', () => {
  const { notes, logged } = open({ a: '1' })
  notes.producers.admit(B, 1).take(1, true)
  notes.flush()

  notes.close(false)
  notes.set('late', '1')

  expect([...logged]).toEqual([])
})

describe('a transfer of requeue notes', () => {
  const REQUEUES = { 'returns 1': '1', 'returns 2': '1', 'returns 3': '1' }

  test('sends a changed note again, and ends although notes are added (REQUEUES-2)', () => {
    const { notes } = open(REQUEUES)
    const transfer = new RequeueNoteTransfer(1, notes)
    expect(transfer.takeSlice(1)).toEqual([['returns 1', '1']])

    for (const note of [
      ['returns 1', '2'],
      ['returns 4', '1'],
    ]) {
      notes.set(...note)
      transfer.noteChanged(note)
    }

    expect(Object.fromEntries(transfer.takeSlice(1))).toEqual({ 'returns 1': '2', 'returns 2': '1', 'returns 4': '1' })
    expect(transfer.takeSlice(5)).toEqual([['returns 3', '1']])
    expect(transfer.isComplete).toBe(true)
  })

  test('ends early if the remaining notes are deleted', () => {
    const { notes } = open(REQUEUES)
    const transfer = new RequeueNoteTransfer(1, notes)

    notes.takeAll([])

    expect(transfer.takeSlice(1)).toEqual([])
    expect(transfer.isComplete).toBe(true)
  })
})
