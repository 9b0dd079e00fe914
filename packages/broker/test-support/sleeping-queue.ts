/** The queue `q` on node `A` of an in-memory cluster whose idle queues fall asleep. */

import { type PlainTable, plainToTable } from '@warren/codec'
import { type PolicyName, present } from '@warren/kernel'
import { QueueCluster, VHOST } from './queue-cluster.ts'
import { A } from './queue-fakes.ts'

export const WITH_ID = { properties: { headers: plainToTable({ 'x-deduplication-header': 'one' }) } }

export async function sleepingQueue(table: PlainTable = {}, { durable = true, dormantAfterMs = 20 } = {}) {
  const cluster = await QueueCluster.sleeping(dormantAfterMs, [A])
  const uid = await cluster.declare('q', A, { durable, arguments: table })
  const { directory } = cluster.node(A)
  const handle = cluster.handle(A, uid)
  return {
    cluster,
    uid,
    directory,
    handle,
    isDormant: () => directory.dormant.find(uid) !== undefined,
    observe: () => present(directory.observe(uid)),
    /** Long enough for the queue to fall asleep. */
    async idle(): Promise<void> {
      for (let check = 0; check < 3; check += 1) await cluster.pass(dormantAfterMs / 2)
    },
    async publish(text: string, options?: Parameters<QueueCluster['publish']>[3]): Promise<void> {
      cluster.publish(A, [handle], text, options)
      await cluster.quiet()
    },
    setPolicy(definition: PlainTable): Promise<void> {
      const policy = { vhost: VHOST, name: 'p' as PolicyName, pattern: '^q$', applyTo: 'queues', priority: 0 } as const
      return cluster.commit({ kind: 'setPolicy', ...policy, definition: JSON.stringify(definition) })
    },
  }
}
