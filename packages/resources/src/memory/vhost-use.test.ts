import { expect, test } from 'vitest'
import { vhostUse } from './vhost-use.ts'

test('the log is divided by the bytes in queues and replicas, without streams and bytes outside queues', () => {
  const totals = {
    a: { bytes: 150, replicaBytes: 20, streamBytes: 40, outsideQueuesBytes: 30, messages: 0 },
    b: { bytes: 300, replicaBytes: 0, streamBytes: 0, outsideQueuesBytes: 0, messages: 0 },
  }
  const stored = { of: ({ name }) => totals[name], all: () => Object.values(totals) }
  const messageLog = { liveBytes: 400, contentBytes: 200, diskBytes: 800 }

  const use = vhostUse([{ name: 'a' }], {
    stored,
    messageLog,
    memory: { bytesOfVhost: () => 7, trafficBytesOfVhost: () => 2 },
  })

  // The vhost has 100 of the 400 queued bytes: a quarter of the 200 bytes in memory, and of the 400 live bytes on disk.
  expect(use).toEqual([
    { vhost: 'a', backlogBytes: 50, memoryBytes: 50 + 7, messageBytes: 50 + 2, diskBytes: 100 + 40 },
  ])
})
