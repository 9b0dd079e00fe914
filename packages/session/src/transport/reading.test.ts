import { FlowGate } from '@warren/resources'
import { expect, test, vi } from 'vitest'
import { Reading } from './reading.ts'

function start() {
  const calls: string[] = []
  const reading = new Reading({ pauseReading: () => calls.push('pause'), resumeReading: () => calls.push('resume') })
  const gate = new FlowGate()
  gate.shut()
  return { reading, gate, calls }
}

test('a connection is in flow only until its gate opens', () => {
  const { reading, gate, calls } = start()
  reading.waitAtGate(gate)
  expect(reading.isInFlow).toBe(true)

  gate.open()

  expect(reading.isInFlow).toBe(false)
  expect(calls).toEqual(['pause', 'resume'])
})

test('a closing connection is read, whatever holds it before or afterwards', () => {
  const { reading, gate, calls } = start()
  reading.waitAtGate(gate)

  reading.releaseAll()
  reading.hold()
  reading.waitAtGate(gate)

  expect(reading.isInFlow).toBe(false)
  expect(calls).toEqual(['pause', 'resume'])
})

test('a gate that stays shut keeps no reference to a closed connection', () => {
  const { reading } = start()
  const gate = { wait: vi.fn(), forget: vi.fn() }
  reading.waitAtGate(gate)
  reading.waitAtGate(gate)

  reading.releaseAll()

  expect(gate.wait).toHaveBeenCalled()
  expect(gate.forget.mock.calls).toEqual(gate.wait.mock.calls)
})
