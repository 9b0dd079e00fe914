import { expect, test, vi } from 'vitest'
import { FlowGate } from './flow-gate.ts'

test('a gate reports its latest cause, and calls a waiter only at the first opening', () => {
  const gate = new FlowGate()
  const gateOpened = vi.fn()
  gate.shut()
  gate.wait({ gateOpened })
  gate.open()

  gate.shut('outage')
  gate.open()

  expect(gate.cause).toBe('outage')
  expect(gateOpened).toHaveBeenCalledOnce()
})
