import { DiskFullError } from '@warren/kernel'
import { expect, test, vi } from 'vitest'
import { clusterAfter, queueWith } from '../../../../model/src/builders.arbitrary.ts'
import { watchLogLoss } from './start-restores.ts'

test('a snapshot whose streams cannot be marked on a full disk fails the start with advice (STREAM-8)', async () => {
  const replica = clusterAfter([queueWith('stream', { 'x-queue-type': 'stream' })])
  const service = { metadata: replica.metadata, propose: vi.fn() }
  const streams = { markUnverified: () => Promise.reject(new DiskFullError('full')) }
  const watcher = watchLogLoss(service, streams, { id: replica.queue('stream').leader, incarnation: 2 }, { error() {} })

  await expect(watcher.report('end')).rejects.toThrow('Add space, and start the node again')
  expect(service.propose).not.toHaveBeenCalled()
})
