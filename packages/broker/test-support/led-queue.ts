/** One `LocalQueue` on node `A` of an in-memory cluster, whose record a test changes directly. */

import { type PlainTable, plainToTable } from '@warren/codec'
import { type PolicyName, present } from '@warren/kernel'
import { SELECTOR_ARGUMENT } from '@warren/model'
import { handleOf } from '../src/queues/leader/local-handle.ts'
import { consume, QueueCluster, TestSink, VHOST } from './queue-cluster.ts'
import { A, type RecordChanges, recordWith } from './queue-fakes.ts'

/** The options of a consumer with a selector. */
export const SELECTIVE = { arguments: plainToTable({ [SELECTOR_ARGUMENT]: 'colour = 1' }) }

interface Declaration {
  readonly durable?: boolean
  readonly arguments?: PlainTable
  /** The nodes that mirror the queue. */
  readonly mirrors?: readonly string[]
}

export async function ledQueue({ mirrors = [], ...declaration }: Declaration = {}) {
  const cluster = await QueueCluster.open(A, ...mirrors)
  if (mirrors.length > 0) {
    const policy = { vhost: VHOST, name: 'ha' as PolicyName, pattern: '^q$', applyTo: 'queues', priority: 0 } as const
    cluster.shared.commit({ kind: 'setPolicy', ...policy, definition: '{"ha-mode":"all","ha-sync-mode":"automatic"}' })
  }
  const uid = await cluster.declare('q', A, declaration)
  const node = cluster.node(A)
  const queue = present(node.directory.localQueue(uid))
  return {
    cluster,
    node,
    uid,
    queue,
    change: (changes: RecordChanges) => queue.update(recordWith(changes, queue.record)),
    /** Each body has 32 bytes. */
    async publish(...texts: string[]): Promise<void> {
      for (const text of texts) cluster.publish(A, [queue], text)
      await cluster.quiet()
    },
    subscribe(credit: number, wishes?: Parameters<typeof consume>[2]): TestSink {
      const sink = new TestSink(credit)
      consume(handleOf(queue), sink, wishes)
      return sink
    },
    async pass(ms: number): Promise<void> {
      cluster.time.advance(ms)
      await cluster.quiet()
    },
    /** Stops the node, starts it again, and returns the recovered queue. */
    async restart() {
      node.directory.close()
      await node.messageLog.close()
      await cluster.boot(A, node.disk)
      await cluster.quiet()
      return present(cluster.node(A).directory.localQueue(uid))
    },
  }
}
