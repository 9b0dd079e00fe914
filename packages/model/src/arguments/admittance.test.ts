import { plainToTable } from '@warren/codec'
import { expect, onTestFinished, test } from 'vitest'
import { admittanceOf, mayRefuse } from './admittance.ts'
import { queueSettings, valuesOf } from './queue-settings.ts'
import { NAMED_SETTINGS, SETTINGS } from './setting-table.ts'

const REJECTING = { overflow: 'reject-publish' }

test.each([
  [{}, 'taken'],
  [{ 'max-length': 3, 'max-length-bytes': 15, ...REJECTING }, 'taken'],
  [{ 'max-length': 2 }, 'dropsHead'],
  [{ 'max-length': 2, ...REJECTING }, 'refused'],
  [{ 'max-length-bytes': 14, ...REJECTING }, 'refused'],
  [{ 'max-length': 2, overflow: 'reject-publish-dlx' }, 'refused'],
  [{ 'max-length': 2, overflow: 'reject-publish-dlx', 'dead-letter-exchange': '' }, 'refusedAndDeadLettered'],
])('with %j, the third message of 5 bytes is %s', (policy, admittance) => {
  expect(admittanceOf(queueSettings([], policy, false), 2, 10, { bodyBytes: 5 })).toBe(admittance)
})

test('a new row alone gives a queue its value, its rule and its dormancy', () => {
  const admission = { refuses: (max, { bodyBytes }) => bodyBytes > max }
  const row = { ...SETTINGS.maxLength, argument: 'x-new', policy: { key: 'new' }, admission, dormancy: 'staysOpen' }
  NAMED_SETTINGS.push(['added', row])
  onTestFinished(() => void NAMED_SETTINGS.pop())

  const settings = queueSettings(plainToTable({ 'x-new': 20 }), { new: 10 }, false)

  expect(valuesOf(settings).added).toBe(10)
  expect(settings.dormancy).toBe('staysOpen')
  expect(mayRefuse(settings)).toBe(true)
  expect(admittanceOf(settings, 0, 0, { bodyBytes: 10 })).toBe('taken')
  expect(admittanceOf(settings, 0, 0, { bodyBytes: 11 })).toBe('refused')
})
