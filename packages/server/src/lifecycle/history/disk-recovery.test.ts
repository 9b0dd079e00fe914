import { DiskFullError } from '@warren/kernel'
import { FEATURE_FLAG_NAMES } from '@warren/model'
import { expect, test, vi } from 'vitest'
import { clusterAfter, queueWith } from '../../../../model/src/builders.arbitrary.ts'
import { DiskRecovery } from './disk-recovery.ts'

test('a snapshot whose streams cannot become unverified on a full disk fails the start with advice (STREAM-8)', async () => {
  const replica = clusterAfter([queueWith('stream', { 'x-queue-type': 'stream' })])
  const service = { current: replica.metadata, propose: vi.fn() }
  const streams = { markUnverified: () => Promise.reject(new DiskFullError('full')) }
  const self = { id: replica.queue('stream').leader, incarnation: 2 }
  const watcher = new DiskRecovery(service, streams, { self, startRecord: {}, log: { error() {} } }).lossWatcher()

  await expect(watcher.report('end')).rejects.toThrow('Add space, and start the node again')
  expect(service.propose).not.toHaveBeenCalled()
})

test('POSITION-2: holes are noted even if the start that found them was interrupted', async () => {
  const queue = { durable: true, leader: 'a', mirrors: ['b'], syncSet: ['a', 'b'], parted: [] }
  const metadata = {
    queuesNotAlone: () => [queue],
    queueByUid: () => queue,
    member: () => ({ featureFlags: FEATURE_FLAG_NAMES }),
  }
  const service = { current: metadata, propose: (_command, done) => done({ ok: true }) }
  const startRecord = { hasHoles: false, storeHoles: async (hasHoles) => Object.assign(startRecord, { hasHoles }) }
  const disk = { readFile: async () => undefined }
  const start = () => new DiskRecovery(service, {}, { self: { id: 'a' }, startRecord, disk, log: { error: () => {} } })
  await start().lossWatcher().report('files')

  const queues = new Map([[7, { notes: new Map() }]])
  await start().checkQueueLogs(
    { appendNote: () => {}, flush: () => {}, appendedSequence: 1, durableSequence: 1 },
    queues,
  )
  expect(queues.get(7).notes.has('partial')).toBe(true)
  expect(startRecord.hasHoles).toBe(false)
})
