/** One broker in memory with a STOMP client that has logged in. */
import { BrokerCluster } from '../../amqp/test-support/broker-cluster.ts'
import { type HeaderValues, StompClient } from './stomp-client.ts'

export async function singleNode({ config = {}, connect = {} } = {}) {
  const cluster = await BrokerCluster.open(['a'], config)
  const { broker, metadata, logLines } = cluster.node()
  const client = await StompClient.open(cluster, connect)

  return {
    cluster,
    broker,
    client,
    queues: () => [...metadata.current.queues()],
    log: () => logLines.join('\n'),
    /** Sends to the queue `q`, and returns the frames that follow. */
    fill(...bodies: readonly string[]) {
      for (const body of bodies) client.send('SEND', { destination: 'q' }, body)
      return client.frames()
    },
    /** Consumes the ready messages of `q` on a new connection, and returns their bodies. */
    async readyBodies() {
      const consumer = await StompClient.open(cluster)
      return (await consumer.send('SUBSCRIBE', { destination: 'q' }).frames()).map(({ body }) => body)
    },
  }
}

export function headersOf(values: HeaderValues): Map<string, string> {
  return new Map(Object.entries(values).map(([name, value]) => [name, String(value)]))
}
