import { expect, test } from 'vitest'
import { fullness, LIMITS, type LimitUsage, parseLimit, usageText } from './known-limits.ts'

const usage: LimitUsage = {
  vhost: 'shop',
  limits: { 'max-connections': 8, 'max-queues': -1, 'max-length-bytes': 1024 ** 2 },
  used: { 'max-connections': 6, 'max-queues': 1_200, 'max-length-bytes': 512 * 1024 },
}
const [connections, queues, , messages, , stored] = LIMITS

test('a limit is shown with its usage, and a negative limit means unlimited', () => {
  const shown = [connections, queues, messages, stored].map((known) => known && usageText(known, usage))
  expect(shown).toEqual(['6 of 8', '1,200', '–', '512 KiB of 1 MiB'])
  expect([connections, queues, stored].map((known) => known && fullness(known, usage))).toEqual([0.75, 0, 0.5])
})

test('sizes take units, counts do not', () => {
  expect([stored && parseLimit(stored, '64 MiB'), connections && parseLimit(connections, '64 MiB')]).toEqual([
    64 * 1024 ** 2,
    undefined,
  ])
})
