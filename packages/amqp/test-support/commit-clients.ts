/** The clients of the tests of commits. They use channel 1. */
import type { Method } from '@warren/codec'
import type { BrokerCluster } from './broker-cluster.ts'
import { openClient } from './stream-clients.ts'
import type { TestClient } from './test-client.ts'

export const COMMIT: Method = { kind: 'tx.commit' }
const ACK: Method = { kind: 'basic.ack', deliveryTag: 1, multiple: false }
export const PERSISTENT = { properties: { deliveryMode: 2 } }
export const ROLLED_BACK = 'channel 90/20: 406 PRECONDITION_FAILED - partial tx completion'
/** Three of these exceed what a two-phase commit can hold. */
export const LARGE = 'x'.repeat(6 * 1024 ** 2)

/** A new client whose transaction acknowledges the first message of `source`, if given, and publishes the messages. */
export async function beginTransaction(
  cluster: BrokerCluster,
  source: string | undefined,
  messages: readonly (readonly [queue: string, body: string])[],
  node = 'a',
): Promise<TestClient> {
  const client = await openClient(cluster, node)
  client.send(1, { kind: 'tx.select' })
  if (source !== undefined) client.send(1, { kind: 'basic.get', queue: source, noAck: false }, ACK)
  for (const [queue, body] of messages) client.publish(1, queue, body, PERSISTENT)
  await client.all()
  return client
}

/** Empties the queues, and returns `queue: body` for each message. `LARGE` is abbreviated. */
export async function drainQueues(client: TestClient, queues: readonly string[]): Promise<string[]> {
  const found: string[] = []
  for (const queue of queues) {
    for (;;) {
      const { method, body } = await client.call(1, { kind: 'basic.get', queue, noAck: true })
      if (method.kind !== 'basic.get-ok') break
      found.push(`${queue}: ${String(body).replace(LARGE, ' large')}`)
    }
  }
  return found
}
