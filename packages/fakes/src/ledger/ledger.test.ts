import { expect, test } from 'vitest'
import { Ledger } from './ledger.ts'
import { RestartLedger } from './restart-ledger.ts'

test('a message is owed from its confirm until it is settled', () => {
  const ledger = new Ledger<object>()
  const entry = ledger.add('a', {})
  expect(ledger.owed().size).toBe(0)
  entry.isConfirmed = true
  expect([...ledger.owed().keys()]).toEqual(['a'])
  ledger.get('a').isSettled = true
  expect(ledger.owed().size).toBe(0)
})

test('a message that was never published fails the run', () => {
  expect(() => new Ledger<object>().get('b')).toThrow('b was never published')
})

test.each([
  [[2], '1 confirmed messages are missing, first 3'],
  [[1, 2, 3], '1 acknowledged messages came back, first 1'],
  [[3, 2], 'message 2 came after 3'],
  [[2, 2, 3], 'message 2 came after 2'],
])('a queue that holds %j after a restart fails the check', (numbers, text) => {
  const ledger = new RestartLedger('q')
  ledger.gone.add(1)
  expect(() => ledger.check(numbers, new Set([1, 2, 3]))).toThrow(text)
})

test('an acknowledgement that survived one restart has to survive the next', () => {
  const ledger = new RestartLedger('q')
  ledger.unsure.add(1)
  ledger.check([2], new Set([1, 2]))
  expect(() => ledger.check([1, 2], new Set([1, 2]))).toThrow('came back')
})
