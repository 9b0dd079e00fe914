import type { LogIndex } from '@warren/kernel'
import { NodeMemory } from '@warren/resources'
import { describe, expect, test } from 'vitest'
import { LineLog, NotedQueue } from '../../../test-support/queue-fakes.ts'
import type { Note } from '../records/notes/note-kinds.ts'
import {
  durableNote,
  FOR_EVER,
  IdBudget,
  idNotes,
  idOfNote,
  type OpenedState,
  RememberedIds,
  sureNote,
  transientIdKeys,
} from './remembered-ids.ts'

const RESTARTED = { lastIndex: 9, isRestart: true }

/** The ids of the scope `s`, recalled from `notes`. A message is consumed at once unless a test stores it. */
function open(notes: Record<string, string> = {}, before: OpenedState = RESTARTED, isWhileStored = true) {
  const queue = new NotedQueue()
  for (const [key, text] of Object.entries(notes)) queue.notes.set(key, text)
  const ids = new RememberedIds(queue, 's', isWhileStored)
  ids.recall(idNotes(queue).get('s') ?? [], before)
  return {
    queue,
    ids,
    take(id: string, index: number, { untilMs = FOR_EVER, idsMax = undefined as number | undefined, nowMs = 0 } = {}) {
      ids.take({ id, index: index as LogIndex, untilMs, isTransient: false }, idsMax, nowMs)
    },
    notes: () => Object.fromEntries(queue.notes),
    standing: (nowMs = 0) => Array.from(ids.standing(nowMs), ({ id }) => id),
  }
}

describe('a queue that opens', () => {
  const NOTES = { 'id 0 s': '9 - last', 'id 1 s': '10 - lost', 'id 2 s': '+11 - sure', 'id 3 s': '~3 - transient' }

  test.each([
    ['after a restart', true, ['last', 'sure']],
    ['as a promoted mirror', false, ['transient', 'last', 'sure']],
  ])('%s keeps the ids whose messages it had, and the sure ones (DEDUP-1, DEDUP-2)', (_name, isRestart, expected) => {
    const { ids, queue, standing } = open(NOTES, { lastIndex: 9, isRestart })
    expect([standing(), ids.size, queue.notes.size]).toEqual([expected, expected.length, expected.length])
  })

  test('evicts the id of the oldest message first, whatever its slot', () => {
    const { take, notes } = open({ 'id 0 s': '5 - newer', 'id 1 s': '4 - older' })
    take('new', 10, { idsMax: 2 })
    expect(notes()).toEqual({ 'id 0 s': '5 - newer', 'id 1 s': '10 - new' })
  })

  test('fills the unused slots before it adds one, and overwrites no id (DEDUP-3)', () => {
    const { take, notes } = open({ 'id 1 s': '4 - old' })
    take('first', 10)
    take('second', 11)
    expect(notes()).toEqual({ 'id 0 s': '10 - first', 'id 1 s': '4 - old', 'id 2 s': '11 - second' })
  })

  test.each([
    ['the queue', true, ['c']],
    ['an exchange', false, ['a', 'b', 'c']],
  ])('applies its last purge only to its own ids (those of %s)', (_name, isOwn, expected) => {
    const notes = { 'ids-void': '2', 'id 0 s': '1 - a', 'id 1 s': '2 - b', 'id 2 s': '3 - c' }
    const { ids, standing } = open(notes, RESTARTED, isOwn)
    expect([standing(), ids.size]).toEqual([expected, expected.length])
  })
})

test.each([
  ['a queue', true, true],
  ['an exchange', false, false],
])('an expired id of %s counts while its message is stored: %s', (_name, isWhileStored, counts) => {
  const { ids, queue, take } = open({}, RESTARTED, isWhileStored)
  take('a', 1, { untilMs: 100 })
  expect([ids.has('a', 99), ids.has('a', 100), ids.has('b', 0)]).toEqual([true, false, false])
  queue.stored.add(1)
  expect(ids.has('a', 100)).toBe(counts)
})

test('an id is stored with its flags, its index and its expiry time', () => {
  const { ids, notes } = open()
  const taken = [
    { id: 'a b', index: 1 as LogIndex, untilMs: FOR_EVER, isTransient: false, isSure: false },
    { id: 'c', index: 2 as LogIndex, untilMs: 50, isTransient: true, isSure: true },
  ]
  for (const id of taken) ids.take(id, 10, 0)
  expect(notes()).toEqual({ 'id 0 s': '1 - a b', 'id 1 s': '+~2 50 c' })
  expect([...ids.standing(0)]).toEqual(taken)
})

describe('a new id (DEDUP-3)', () => {
  test('replaces one expired id and deletes another, whose slot is used next', () => {
    const { take, notes } = open()
    for (const index of [1, 2, 3]) take(`old${index}`, index, { untilMs: 10, idsMax: 9 })
    take('new', 4, { nowMs: 10, idsMax: 9 })
    expect(notes()).toEqual({ 'id 0 s': '4 - new', 'id 2 s': '3 10 old3' })
    take('next', 5, { nowMs: 10, idsMax: 9 })
    take('last', 6, { nowMs: 10, idsMax: 9 })
    expect(notes()).toEqual({ 'id 0 s': '4 - new', 'id 1 s': '6 - last', 'id 2 s': '5 - next' })
  })

  test('replaces an expired id behind one that lasts, if there is no limit', () => {
    const { take, notes } = open({ 'id 0 s': '1 - lasting', 'id 1 s': '2 10 brief' })
    take('new', 10, { nowMs: 10 })
    expect(notes()).toEqual({ 'id 0 s': '1 - lasting', 'id 1 s': '10 - new' })
  })

  test('evicts the oldest at the limit, so that the most recent ids remain', () => {
    const { take, standing } = open()
    for (const index of [1, 2, 3, 4, 5, 6]) take(`m${index}`, index, { idsMax: 4 })
    expect(standing()).toEqual(['m3', 'm4', 'm5', 'm6'])
  })

  test('that was recorded twice still counts when its older note is evicted', () => {
    const { take, standing } = open()
    for (const [index, id] of ['a', 'a', 'b'].entries()) take(id, index + 1, { idsMax: 2 })
    expect(standing()).toEqual(['a', 'b'])
  })
})

describe('a purge (DEDUP-4)', () => {
  test('without ids writes nothing', () => {
    const { ids, queue } = open()
    ids.purged(5)
    expect(queue.written).toEqual([])
  })

  test('takes its ids out of the count once, although their notes are replaced later', () => {
    const { ids, take } = open()
    take('a', 1)
    take('b', 2)
    ids.purged(2)
    const sizes = [ids.size]
    for (const index of [3, 4, 5]) {
      take(`m${index}`, index, { idsMax: 2 })
      sizes.push(ids.size)
    }
    expect(sizes).toEqual([0, 1, 2, 2])
  })

  test('takes its ids out of the count once, although they are recycled later', () => {
    const { ids, take, queue } = open()
    take('a', 1)
    ids.purged(1)
    queue.stored.add(1)
    take('b', 2)
    ids.recycleIf((id) => id === 'a')
    expect(ids.size).toBe(1)
  })
})

describe.each([
  ['all ids', (ids: RememberedIds) => ids.recycle()],
  ['chosen ids', (ids: RememberedIds) => ids.recycleIf(() => true)],
])('recycling %s', (_name, recycle) => {
  test('forgets them at once, and deletes the notes that no new id has overwritten the next time', () => {
    const { ids, take, notes, standing } = open({ 'id 0 s': '1 - a', 'id 1 s': '2 - b' })
    recycle(ids)
    expect([standing(), ids.size]).toEqual([[], 0])
    take('c', 3)
    expect(notes()).toEqual({ 'id 0 s': '1 - a', 'id 1 s': '3 - c' })
    recycle(ids)
    expect(notes()).toEqual({ 'id 1 s': '3 - c' })
    take('d', 4)
    take('e', 5)
    expect(notes()).toEqual({ 'id 0 s': '5 - e', 'id 1 s': '4 - d' })
  })
})

test('recycling keeps the other ids in their order, and a later note of a recycled id', () => {
  const { ids, take, standing } = open({ 'id 0 s': '1 - a', 'id 1 s': '2 - b', 'id 2 s': '3 - a' })
  const asked: string[] = []
  ids.recycleIf((id) => asked.push(id) === 1)
  expect([asked, ids.has('a', 0)]).toEqual([['a', 'b', 'a'], true])
  take('c', 4, { idsMax: 2 })
  expect(standing()).toEqual(['a', 'c'])
})

describe('clearing', () => {
  test('deletes every note, and starts again as if there had been no id and no purge', () => {
    const purged = { 'ids-void': '5', 'id 1 s': '1 - a', 'id 2 s': '2 - b', 'id 3 s': '7 - c' }
    const { ids, take, notes, standing } = open(purged)
    ids.recycleIf((id) => id === 'b')
    ids.clear()
    expect([notes(), ids.size]).toEqual([{}, 0])
    take('d', 1)
    take('e', 2)
    expect([notes(), standing()]).toEqual([{ 'id 0 s': '1 - d', 'id 1 s': '2 - e' }, ['d', 'e']])
    expect(ids.has('a', 0)).toBe(false)
  })

  test('the ids of an exchange leaves the purge of the queue', () => {
    const { ids, notes } = open({ 'ids-void': '5', 'id 0 s': '7 - a' }, RESTARTED, false)
    ids.clear()
    expect(notes()).toEqual({ 'ids-void': '5' })
  })
})

test('the start of a replication session marks ids as sure, once, and no other note (DEDUP-1)', () => {
  const notes: Note[] = [
    ['id 0 ', '1 - a'],
    ['id 1 ', '+2 - b'],
    ['delivered', '1 0:3'],
  ]
  expect(notes.map((note) => sureNote(note)[1])).toEqual(['+1 - a', '+2 - b', '1 0:3'])
})

test('neither a deletion nor another kind of note is read as an id', () => {
  expect(idOfNote(['id 0 ', '+4 9 a'])).toEqual({ id: 'a', index: 4, untilMs: 9, isTransient: false, isSure: true })
  expect([idOfNote(['id 0 ', '']), idOfNote(['returns 4', '4 9 a'])]).toEqual([undefined, undefined])
})

test('a restart invalidates the ids of transient messages, even sure ones (DEDUP-2)', () => {
  const { notes } = new NotedQueue()
  notes.set('id 0 ', '1 - a').set('id 1 ', '~2 - b').set('id 2 ', '+~3 - c')
  expect(transientIdKeys(notes)).toEqual(['id 1 ', 'id 2 '])
})

describe('the memory for ids', () => {
  function budget(measure: () => number) {
    const memory = new NodeMemory({ soon() {} })
    memory.setLimit('deduplication', 10_000)
    const log = new LineLog()
    return { log, ids: new IdBudget(() => ({ byVhost: new Map(), otherBytes: measure() }), memory.open(), log) }
  }

  test.each([
    [9_000, false],
    [9_001, true],
  ])('with %i of 10,000 bytes is used up, with a warning: %s', (bytes, isSpent) => {
    const { ids, log } = budget(() => bytes)
    ids.update()
    expect([ids.isSpent(), log.lines.length]).toEqual([isSpent, Number(isSpent)])
  })

  test('is used up first for the vhost that has the most ids', () => {
    const memory = new NodeMemory({ soon() {} })
    memory.setLimit('deduplication', 10_000)
    const byVhost = new Map(Object.entries({ greedy: 9_500, modest: 500 }))
    const ids = new IdBudget(() => ({ byVhost, otherBytes: 0 }), memory.open(), new LineLog())
    ids.update()
    expect(ids.isSpent('greedy')).toBe(true)
    expect(ids.isSpent('modest')).toBe(false)
    expect(memory.bytesOfVhost('greedy')).toBe(9_500)
  })

  test('is measured after every 1,024 new ids, because a measurement visits every queue', () => {
    const measuredAt: number[] = []
    let count = 0
    const { ids } = budget(() => measuredAt.push(count))
    for (count = 1; count <= 2_500; count += 1) ids.isSpent()
    expect(measuredAt).toEqual([1_024, 2_048])
  })
})

test.each([
  ['id 0 ', '+~12 - a', '+12 - a'],
  ['id 0 ', '12 - a', '12 - a'],
  ['other', '~text', '~text'],
])('a replica that logs transient messages stores the note %j with %j as %j', (key, text, stored) => {
  expect(durableNote([key, text])).toEqual([key, stored])
})
