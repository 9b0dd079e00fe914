import { expect, test, vi } from 'vitest'
import { SettleJournal } from './settle-journal.ts'

const RECORD_RANGES_MAX = 0xffff

function open() {
  const sizes = []
  const turn = { logLater: vi.fn() }
  const messageLog = { appendSettle: (_uid, _epoch, _lastIndex, _firsts, _counts, size) => sizes.push(size) }
  return { sizes, turn, journal: new SettleJournal({}, messageLog, turn) }
}

test('the settlements of a turn are written once, in one record', () => {
  const { journal, sizes, turn } = open()
  for (const index of [1, 2, 5]) journal.add(index)

  journal.write()
  journal.write()

  expect(sizes).toEqual([2])
  expect(turn.logLater).toHaveBeenCalled()
})

test('no record has more ranges than it can count', () => {
  const { journal, sizes } = open()
  const firsts = Float64Array.from({ length: RECORD_RANGES_MAX + 2 }, (_, at) => 2 * at + 1)

  for (const index of firsts) journal.add(index)
  journal.writeAll({ firsts, counts: new Float64Array(firsts.length).fill(1) })

  expect(sizes.filter((size) => size > RECORD_RANGES_MAX)).toEqual([])
  expect(sizes.reduce((sum, size) => sum + size)).toBe(2 * firsts.length)
})
