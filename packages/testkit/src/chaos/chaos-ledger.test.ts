import { expect, test } from 'vitest'
import { ChaosLedger } from './chaos-ledger.ts'

test('each queue owes its copy of a confirmed persistent message', () => {
  const ledger = new ChaosLedger()
  const life = ledger.beginLife()
  const publish = ledger.publish(life, ['a', 'b'], true, 20)
  ledger.answered(publish, null)
  ledger.answered(ledger.publish(life, ['a'], false, 20), null)
  ledger.answered(ledger.publish(life, ['a'], true, 20), new Error('nacked'))
  const consumer = { name: 'c', queue: 'a', sinceMs: 0, isOrdered: true, highest: new Map() }
  const message = ledger.delivered(publish.body, false, consumer)
  if (message !== undefined) message.isSettled = true
  ledger.checkLoss(new Map([['a', Date.now()]]))
  expect(ledger.violations).toEqual([
    expect.stringContaining('confirmed and lost: b/1/1'),
    expect.stringContaining('1 confirmed messages are lost'),
  ])
})

test('a transient message is owed unless its own queue has restarted since', () => {
  const ledger = new ChaosLedger()
  const earlierMs = Date.now() - 1
  ledger.answered(ledger.publish(ledger.beginLife(), ['a', 'b'], false, 20), null)
  ledger.checkLoss(new Map(Object.entries({ a: Date.now(), b: earlierMs })))
  expect(ledger.violations).toEqual([
    expect.stringContaining('confirmed and lost: b/1/1'),
    expect.stringContaining('1 confirmed messages are lost'),
  ])
})
