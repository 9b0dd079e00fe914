/** A former leader returns to a queue whose later leaders, like those before 0.6.0, have assigned its indexes again. */
import { EPOCH_INDEXES as RANGE } from '@warren/kernel'
import { QueueMachine } from '@warren/queue'
import { expect, test, vi } from 'vitest'
import { consume, QueueCluster, TestSink, VHOST } from '../../test-support/queue-cluster.ts'

const OVERFLOWED = 4.25 * RANGE
const SMALL_SEGMENTS = { segmentBytes: 8_192, pageBytes: 2_048, diskSlackBytes: 8_192 }
const MIRRORING = { vhost: VHOST, name: 'ha', pattern: '^q$', applyTo: 'queues', priority: 0 }

/** Node a has `unconfirmed` under the index of `confirmed`. Its unreplicated queue `other` shares that log entry. */
async function cutOff(syncMode: string) {
  const cluster = await QueueCluster.sleeping(Number.POSITIVE_INFINITY, ['a', 'b', 'c'], SMALL_SEGMENTS)
  const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': syncMode })
  await cluster.commit({ kind: 'setPolicy', ...MIRRORING, definition })
  const uid = await cluster.declare('q', 'a')
  const other = cluster.handle('a', await cluster.declare('other', 'a'))
  const leading = (node: string) => cluster.handle(node, uid).awake()

  cluster.shared.isUnavailable = true // No leader reserves a range.
  leading('a').machine.skipTo(OVERFLOWED)
  cluster.publish('a', [leading('a')], 'before')
  await cluster.quiet()
  for (const node of ['b', 'c']) cluster.network.break('a', node)
  cluster.publish('a', [leading('a'), other], 'unconfirmed')
  await cluster.quiet()

  const { skipTo } = QueueMachine.prototype
  const withoutGap = vi.spyOn(QueueMachine.prototype, 'skipTo').mockImplementation(function (index) {
    if (index < OVERFLOWED + 2 ** 24) skipTo.call(this, index)
  })
  try {
    for (const to of ['b', 'c']) await cluster.commit({ kind: 'transferLeader', uid, to })
  } finally {
    withoutGap.mockRestore()
  }
  cluster.publish('c', [leading('c')], 'confirmed')
  await cluster.quiet()
  return { cluster, uid, other, leading }
}

async function reconnect(cluster: QueueCluster): Promise<void> {
  for (const node of ['b', 'c']) cluster.network.connect('a', node)
  await cluster.pass(1_000)
}

/** A consumer on a mirror's node is served from that mirror's copy. */
async function deliveredOnA(cluster: QueueCluster, uid): Promise<readonly string[]> {
  const sink = new TestSink()
  consume(cluster.handle('a', uid), sink)
  await cluster.pass(1_000)
  return sink.seen.map((text) => text.replace('*', ''))
}

test('a mirror that trusts none of its messages is synchronised without a command (REUSE-3)', async () => {
  const { cluster, leading } = await cutOff('manual')
  await reconnect(cluster)
  const { mirrors, lastIndex } = leading('c')

  expect(mirrors.reachedBy('a')).toBe(lastIndex)
})

test('compaction does not bring back a replaced message that another queue still holds (COMPACT-3)', async () => {
  const { cluster, uid, other, leading } = await cutOff('automatic')
  const { directory, messageLog, disk } = cluster.node('a')
  const resumeCompaction = messageLog.pauseCompaction()
  for (let i = 0; i < 40; i += 1) cluster.publish('a', [other], 'filler', { bytes: 1_000 })
  await cluster.quiet()
  const queue = other.awake()
  for (let i = 0; i < 40; i += 1) queue.remove(queue.lastIndex - i)
  await reconnect(cluster)
  cluster.publish('c', [leading('c')], 'after') // The mirror logs it under the current epoch (REUSE-2).
  await cluster.quiet()

  const { diskBytes } = messageLog
  resumeCompaction()
  await cluster.pass(3_000)
  expect(messageLog.diskBytes, 'the log was compacted').toBeLessThan(diskBytes)
  directory.close()
  await messageLog.close()
  cluster.shared.isUnavailable = false
  await cluster.boot('a', disk)
  await cluster.pass(1_000)

  // Node a has forwarded `unconfirmed` to the new leader, which has given it a new index.
  expect(await deliveredOnA(cluster, uid)).toEqual(['before', 'confirmed', 'unconfirmed', 'after'])
  expect(await cluster.texts(cluster.handle('a', other.record.uid), 1)).toEqual(['unconfirmed'])
})
