import { PUBLISHER_HEADER } from '@warren/amqp10-codec'
import { expect, test } from 'vitest'
import { messageOf } from '../../test-support/fake-nodes/test-message.ts'
import { TargetSelectors } from './target-selectors.ts'

const { source } = messageOf('', { headers: { size: 1, [PUBLISHER_HEADER]: 'anna' } })

test.each([
  [{ noLocal: 'anna' }, false],
  [{ noLocal: 'bob' }, true],
  [{ selector: 'size = 1' }, true],
  [{ selector: 'size = 2' }, false],
  [{ selector: '((' }, true], // A queue ignores an invalid selector.
])('a queue with %j stores a message of size 1 from anna: %s', (settings, isSelected) => {
  expect(new TargetSelectors().isSelectedByAny([{ settings }], source, 0, source.length)).toBe(isSelected)
})

test('matching is charged for each message, and parsing only for the first', () => {
  let units = 0
  const selectors = new TargetSelectors((more) => {
    units += more
  })
  const costOf = (selector) => {
    units = 0
    selectors.isSelectedBy({ settings: { selector } }, source, 0, source.length)
    return units
  }

  const [first, , again] = ['size = 1', 'size = 2', 'size = 1'].map(costOf)

  expect(again).toBeGreaterThan(0)
  expect(again).toBeLessThan(first)
})
