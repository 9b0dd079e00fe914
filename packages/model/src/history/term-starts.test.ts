import { expect, test } from 'vitest'
import { decodeProposal, encodeProposal } from '../encoding/proposal-encoding.ts'
import { Metadata } from '../metadata.ts'
import { TERM_STARTS_MAX, termStartsAfter } from './term-starts.ts'

const SKIPPED = { proposer: '', sequence: 0, floor: 0, command: { kind: 'nodeDown', node: 'a', incarnation: 0 } }
const startAt = (index) => ({ term: index, index, id: 2 ** 32 - index, ...(index % 2 === 0 && { forkedAfter: 0 }) })

test('a snapshot has the latest terms, and the state hash equals that of a node that ignores them', () => {
  const starts = Array.from({ length: TERM_STARTS_MAX + 1 }, (_, at) => startAt(at + 1))
  const [current, older] = [new Metadata(), new Metadata()]
  for (const termStart of starts) {
    current.apply(termStart.index, decodeProposal(encodeProposal({ ...SKIPPED, termStart })).value)
    older.apply(termStart.index, SKIPPED)
  }

  expect(Metadata.restore(current.snapshot()).termStarts).toEqual(starts.slice(1))
  expect(current.hash()).toBe(older.hash())
})

test('a lineage that an older version has started empties the list', () => {
  expect(termStartsAfter([startAt(1)], { command: { kind: 'startLineage' } })).toEqual([])
})
