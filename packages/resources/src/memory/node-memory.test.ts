import { ManualTime } from '@warren/fakes'
import { expect, test } from 'vitest'
import { NodeMemory } from './node-memory.ts'

/** The vhost `a` holds 500 of 1,000 bytes of the use, and `b` holds nothing. */
function open(use) {
  const time = new ManualTime()
  const memory = new NodeMemory(time)
  const [a] = ['a', 'b'].map((name) => memory.vhost(name))
  memory.setLimit(use, 1_000)
  return { time, memory, a, lease: a.account.take(use, 500).value }
}

test('a vhost that waits because of its memory alarm continues when the alarm ends (VHOST-MEMORY-3)', () => {
  const { time, memory, a } = open('output')
  memory.setVhostsUnderPressure(new Set(['a']))
  const gate = a.account.gateIfFull('output')

  memory.setVhostsUnderPressure(new Set())
  time.step()

  expect(gate.isShut).toBe(false)
  expect(memory.hasVhostUnderPressure).toBe(false)
})

test('the last vhost keeps its bytes, and needs no reserve', () => {
  const { memory, a } = open('output')

  memory.forgetDeletedVhosts((name) => name === 'a')

  expect(memory.bytesOfVhost('a')).toBe(500)
  expect(a.unusedReserveBytes('input')).toBe(0)
})

test('an overrun of open queues ends for good when the share has free memory (OPENING-5)', () => {
  const { memory, a, lease } = open('queue')
  a.beginQueueOverrun()

  lease.resize(600)
  expect(memory.reviewQueueOverruns()).toEqual([])

  lease.resize(1_000)
  expect(memory.reviewQueueOverruns()).toEqual([])
})
