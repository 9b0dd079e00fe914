import { expect, test } from 'vitest'
import { offsetFloorEntry } from './offset-gaps.ts'

test.each([
  ['a restore, after one that the log has missed', 20, [0, 1, 'restore'], [0, 2, 'restore']],
  ['a promotion, after restores that the log has missed', 20, [0, 3, 'restore'], [1, 3, 'promotion']],
  ['a promotion, after a restore that the metadata has missed', 20, [0, 1, 'restore'], [1, 0, 'promotion']],
  ['the same, in a stream with high offsets', 10 ** 14, [0, 1, 'restore'], [1, 0, 'promotion']],
  ['a restore, after a promotion that the log has missed', 20, [1, 0, 'promotion'], [1, 1, 'restore']],
])('the floor rises with %s (OFFSETGAP-3)', (_, endOffset, earlier, later) => {
  const floorOf = ([promotions, streamRestores, cause]) =>
    Number(
      offsetFloorEntry({ endOffset, tracking: { states: new Map() } }, { promotions, streamRestores }, cause).value,
    )
  expect(floorOf(later)).toBeGreaterThan(floorOf(earlier))
})

test('an empty replica takes over above the initial offset, and above the floors that it has missed (OFFSETGAP-5)', () => {
  const empty = { endOffset: 0, tracking: { states: new Map() } }
  const floorAfter = (promotions: number) =>
    Number(offsetFloorEntry(empty, { promotions }, 'promotion', 10 ** 15).value)
  expect(floorAfter(1)).toBe(10 ** 15 + 10 ** 12)
  expect(floorAfter(2)).toBe(10 ** 15 + 2 * 10 ** 12)
})
