import type { LogIndex } from '@warren/kernel'
import { expect, test } from 'vitest'
import { indexesOf } from '../../test-support/test-queue.ts'
import { Endings } from './endings.ts'
import { Returns } from './returns.ts'

test('how often a message has come back is known until its dead letter is safe', () => {
  const told: string[] = []
  const host = {
    gone: (run) => told.push(`${indexesOf(run)} is gone`),
    returned: (index: LogIndex) => told.push(`${index} has come back ${returns.of(index)} times`),
  }
  const returns = new Returns(host)
  returns.max = 0
  const endings = new Endings(host, returns, undefined)
  endings.isDeadLettering = true
  returns.add(7, 'requeue')
  endings.end(7, 1, 0, 'deliveryLimit')
  expect(told).toEqual(['7 has come back 1 times'])
  endings.leave(7 as LogIndex, 'deliveryLimit')
  expect(told.slice(1)).toEqual(['7 has come back 0 times', '7 is gone'])
})
