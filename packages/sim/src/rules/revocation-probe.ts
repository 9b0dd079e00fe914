/** A user who consumes a quorum queue through one node, and loses the permission to do so (SIM-FENCED-3). */
import type { UserName } from '@warren/kernel'
import type { SimNode } from '../cluster/sim-node.ts'
import type { ProbeVhost } from './probe-vhost.ts'

const USER = 'contractor' as UserName
const QUEUE = 'salaries'
/** Long enough for the consumer's stopped node to be declared unreachable. */
const STALL_MS = 5_000

export interface RevocationProbe {
  /** Revokes the permission, and publishes through `node` as soon as that is confirmed. */
  revoke(node: SimNode): Promise<void>
  finish(): Promise<void>
}

export async function startRevocationProbe(vhost: ProbeVhost, consumerNode: SimNode): Promise<RevocationProbe> {
  const { world, cluster } = vhost
  await vhost.addUser(USER)
  await cluster.commit([vhost.declaration(QUEUE, { 'x-queue-type': 'quorum' })])
  const consumer = vhost.connect(consumerNode, {
    user: USER,
    setUp: (client) => client.consume(QUEUE, { noAck: true }),
    delivered: () => world.fail(`SIM-FENCED-3: ${consumerNode.id} has delivered a message to a revoked user`),
  })
  await vhost.expect('the user has subscribed', () => consumer.isReady)

  return {
    revoke: async (node) => {
      cluster.choices.choose(vhost.name, 'accessRefused')
      await cluster.commit([{ kind: 'clearPermissions', user: USER, vhost: vhost.name }])
      const publisher = vhost.connect(node, { setUp: (client) => client.publish(QUEUE, 'secret') })
      await vhost.expect('the publisher has connected', () => publisher.isReady)
      publisher.stop()
      await cluster.pass(STALL_MS)
    },
    finish: async () => {
      await vhost.expect("SIM-FENCED-3: the revoked user's subscription has ended", () => !consumer.isOpen)
      consumer.stop()
    },
  }
}
