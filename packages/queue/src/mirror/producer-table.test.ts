import { describe, expect, test } from 'vitest'
import { type ProducerNote, producerKey, producerText, readProducerNote } from './producer-note.ts'
import { type Producer, ProducerTable } from './producer-table.ts'

function taken(...sequences: readonly number[]): Producer {
  const producer = new ProducerTable(1).admit('hare', 1)
  for (const sequence of sequences) producer.take(sequence, true)
  return producer
}

function fates(producer: Producer | undefined, upTo: number): string {
  return Array.from({ length: upTo }, (_, i) => producer?.fateOf(i + 1)[0]).join('')
}

describe('a producer', () => {
  test('a sequence that was taken is told from one that was left out and from one that never came', () => {
    expect(fates(taken(1, 2, 5, 6), 8)).toBe('ttuuttnn')
  })

  test('what lies before the oldest runs that are remembered is unknown (SEQUENCE-3)', () => {
    const producer = taken(...Array.from({ length: 65 }, (_, i) => 1 + 2 * i))
    expect(producer.fateOf(1)).toBe('unknown')
    expect(producer.isInGap(1), 'it may have been accepted').toBe(false)
    expect(producer.fateOf(3)).toBe('taken')
    expect(producer.isInGap(4)).toBe(true)
  })

  test('the log and a packed table keep 16 runs, and a sequence before them does not count as rejected', () => {
    const table = new ProducerTable(1)
    const producer = table.admit('hare', 1)
    for (let sequence = 1; sequence < 40; sequence += 2) producer.take(sequence, true)
    const woken = ProducerTable.unpack(table.pack()).find('hare', 1)

    expect(producer.takeChangedNote().firsts).toHaveLength(16)
    expect(woken.firsts).toHaveLength(16)
    expect(woken.fateOf(1)).toBe('unknown')
    expect(woken.isInGap(1)).toBe(false)
  })

  test('a sequence that comes late is not taken', () => {
    const producer = taken(4)
    producer.take(3, true)
    expect(fates(producer, 5)).toBe('uuutn')
  })
})

describe('a table of producers', () => {
  test('each start of a node is a producer of its own', () => {
    const table = new ProducerTable(1)
    table.admit('hare', 1).take(1, true)
    expect(table.admit('hare', 2).fateOf(1)).toBe('new')
    expect(table.admit('hare', 1).fateOf(1)).toBe('taken')
    expect(table.size).toBe(2)
    table.prune(
      (_node, incarnation) => incarnation === 1,
      () => {},
    )
    expect(Array.from(table.producers(), ({ incarnation }) => incarnation)).toEqual([2])
    expect(table.withNumber(1)).toBeUndefined()
  })

  test('what was logged is taken after a restart, once its producer is heard of again, and nothing else is', () => {
    const [before, table] = [new ProducerTable(1), new ProducerTable(2)]
    const hare = before.admit('a hare', 7)
    for (const sequence of [3, 4, 5, 6]) hare.take(sequence, sequence !== 5)
    const note = hare.takeChangedNote() as ProducerNote
    expect(hare.takeChangedNote()).toBeUndefined()
    const read = readProducerNote(producerKey(note), producerText(note))
    expect(read).toEqual(note)
    table.recover(read as ProducerNote)
    expect(fates(table.admit('a hare', 8), 7)).toBe('nnnnnnn')
    expect(fates(table.admit('fox', 7), 7)).toBe('nnnnnnn')
    const again = table.admit('a hare', 7)
    expect(fates(again, 7)).toBe('uuttutn')
    again.take(8, true)
    expect(again.takeChangedNote()).toMatchObject({ firsts: [3, 6, 8], lasts: [4, 6, 8] })
  })

  test('who will never be heard of again is forgotten, heard of since the restart or not', () => {
    const table = new ProducerTable(2)
    for (const incarnation of [1, 2, 3]) {
      table.recover({ node: 'hare', incarnation, number: 1, highest: 1, firsts: [1], lasts: [1] })
    }
    table.admit('hare', 2)
    const forgotten: string[] = []
    table.prune(
      (_node, incarnation) => incarnation < 3,
      (producer) => forgotten.push(producerKey(producer)),
    )
    expect(forgotten.sort()).toEqual(['producer 1 hare', 'producer 2 hare'])
    expect([2, 3].map((incarnation) => table.admit('hare', incarnation).fateOf(1))).toEqual(['new', 'taken'])
  })

  test('while messages are missing, only what both have is taken, and what the leader has is not new (SEQUENCE-1, SEQUENCE-2, REPLICA-3)', () => {
    const leader = new ProducerTable(3)
    for (const sequence of [1, 2, 3, 6, 7, 8]) leader.admit('hare', 1).take(sequence, true)
    leader.admit('fox', 1).take(1, true)
    const own = new ProducerTable(Number.POSITIVE_INFINITY)
    for (const sequence of [2, 3, 4, 7, 9]) own.admit('hare', 1).take(sequence, true)
    own.admit('owl', 1).take(1, true)
    const shared = leader.sharedWith(own)
    expect(shared.since).toBe(3)
    expect(fates(shared.find('hare', 1), 10)).toBe('uttuuutunn')
    expect(fates(shared.find('fox', 1), 2)).toBe('un')
    expect(shared.find('owl', 1)).toBeUndefined()
    expect(shared.admit('owl', 1).number).toBe(3)
  })
})

describe('a copy of a table of producers', () => {
  function tableOf(...sequences: readonly number[]): ProducerTable {
    const table = new ProducerTable(1)
    for (const sequence of sequences) table.admit('hare', 1).take(sequence, true)
    return table
  }

  test('an unpacked table knows the same sequences, inheritance and recovered producers', () => {
    const table = tableOf(1, 3)
    table.inherited = [{ epoch: 2, lastIndex: 7 }]
    table.recover({ ...taken(2).takeChangedNote(), node: 'mole' })

    const copy = ProducerTable.unpack(table.pack())

    expect(fates(copy.find('hare', 1), 4)).toBe('tutn')
    expect(fates(copy.admit('mole', 1), 3)).toBe('utn')
    expect(copy.inheritanceOf(2)).toEqual({ epoch: 2, lastIndex: 7 })
  })

  test('an epoch that a replica never followed is decided by the last one that it did (FORWARD-1)', () => {
    const table = tableOf()
    table.promote(2, 20)
    table.promote(5, 50)

    expect([1, 2, 4, 5].map((epoch) => table.inheritanceOf(epoch)?.lastIndex)).toEqual([undefined, 20, 20, 50])
  })

  test('a leader with gaps forgets the earlier changes of the leader', () => {
    const table = tableOf()
    table.promote(2, 20)
    table.promote(0, 50)

    expect(table.inheritanceOf(2)).toBeUndefined()
  })

  test('an open queue remembers 1,000 changes of the leader, and a dormant one eight', () => {
    const table = tableOf()
    for (let epoch = 1; epoch <= 1001; epoch += 1) table.promote(epoch, epoch)
    const dormant = ProducerTable.unpack(table.pack())

    expect([1, 2].map((epoch) => table.inheritanceOf(epoch)?.epoch)).toEqual([undefined, 2])
    expect([993, 994].map((epoch) => dormant.inheritanceOf(epoch)?.epoch)).toEqual([undefined, 994])
  })

  describe.each([
    ['an unpacked table', (table) => ProducerTable.unpack(table.pack())],
    ['a shared table', (table) => table.sharedWith(table)],
  ])('%s', (_, copyOf) => {
    test('continues the logged sequences', () => {
      const producer = copyOf(tableOf(1, 1, 2)).find('hare', 1)

      producer.take(3, true)

      expect(producer.takeChangedNote()).toMatchObject({ firsts: [1], lasts: [3] })
    })

    test('does not reuse the number of a removed producer', () => {
      const table = tableOf(1)
      table.prune(
        () => true,
        () => {},
      )

      expect(copyOf(table).admit('mole', 1).number).toBe(2)
    })
  })

  test('a shared table has only the runs that both tables have (SEQUENCE-1)', () => {
    const producer = tableOf(1, 5, 6)
      .sharedWith(tableOf(3, 6, 7))
      .find('hare', 1)

    expect(producer.firsts).toEqual([6])
    expect(producer.lasts).toEqual([6])
  })
})

test('a recovered producer whose incarnation has ended is reported once', () => {
  const table = new ProducerTable(1)
  const forgotten: string[] = []
  const prune = () =>
    table.prune(
      () => true,
      ({ node }) => forgotten.push(node),
    )
  table.recover(taken(1).takeChangedNote())

  prune()
  prune()

  expect(forgotten).toEqual(['hare'])
})
