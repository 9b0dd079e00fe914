import { expect, test } from 'vitest'
import { VHOST } from '../../test-support/limit-nodes.ts'
import { limitUsage } from './limit-usage.ts'
import { StoredTotals } from './stored-totals.ts'

test('an owner has one entry with all its current usage, and idle owners and clients have none', () => {
  const recordOf = () => ({ name: 's', vhost: '/', leader: 'a' })
  const stored = new StoredTotals({ nodeId: 'a', recordOf, streamSizes: () => [[1, 500]] })
  stored.retain({ kind: 'user', name: 'idle' })
  const used = { messagesPerSecond: 3, bytesPerSecond: 30 }
  const granted = () => [
    { scope: { ...VHOST, what: 'connections' }, granted: 2 },
    { scope: { kind: 'client', name: 'c', what: 'connections' }, granted: 1 },
  ]

  const usage = limitUsage({ stored, connectionLimiter: { granted }, meters: { used: () => [{ owner: VHOST, used }] } })

  expect(usage).toEqual([{ ...VHOST, ...used, connections: 2, channels: 0, lengthBytes: 500 }])
})
