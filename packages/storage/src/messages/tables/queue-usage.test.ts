import { expect, test } from 'vitest'
import { RecoveredUsage } from './queue-usage.ts'

test('the recovered usage is passed in slices, and a release between them makes no count negative', () => {
  const recovered = new RecoveredUsage()
  for (const uid of [1, 2, 3]) recovered.add(uid, 20, 2)
  const passed = []
  const usage = { add: (...change) => passed.push(change.join(' ')) }

  expect(recovered.passTo(usage, 1)).toBe(true)
  recovered.add(3, -10, -1)
  expect(recovered.passTo(usage, 2)).toBe(false)
  expect(passed).toEqual(['1 20 2', '3 10 1', '2 20 2'])
})
