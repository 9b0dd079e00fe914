// The memory of an idle RabbitMQ 3.10 node in a cluster of three, to compare with.
import { startRabbitmqCluster } from '@warren/testkit/rabbitmq'
import { quietResidentBytes } from './resident-memory.ts'

const NODES = 3

/** The bytes of each node's Erlang VM, without the shell that started it. */
export async function rabbitmqResidentBytes(quietMs: number): Promise<readonly number[]> {
  const cluster = await startRabbitmqCluster('memory', NODES)
  try {
    const processIds = cluster.nodes.flatMap(({ processId }) => processId ?? [])
    return await quietResidentBytes(processIds, quietMs)
  } finally {
    await cluster.stop()
  }
}
