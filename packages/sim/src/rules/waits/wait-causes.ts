/** The ways in which a queue's clients and messages come to wait. */
import { type PolicyName, present, type QueueName } from '@warren/kernel'
import type { SimNode } from '../../cluster/sim-node.ts'
import type { WaitVhost } from './wait-vhost.ts'

export const QUEUE = 'work' as QueueName
const EXPIRES_MS = 100

export interface WaitSite {
  readonly vhost: WaitVhost
  /** The node of the clients. */
  readonly home: SimNode
  /** The node of the queue. It is `home` if the cluster cannot spare another. */
  readonly leader: SimNode
}

export interface WaitCause {
  /** The queue's node is unreachable, so the queue accepts no new consumer during the wait. */
  readonly isOutage: boolean
  /** Whether publishes wait on their own node. Otherwise the wait needs a queue without clients. */
  readonly holdsPublishes: boolean
  /** Returns the function that ends the cause. */
  begin(site: WaitSite): Promise<() => void>
}

export const WAIT_CAUSES: Readonly<Record<string, WaitCause>> = {
  alarm: {
    isOutage: false,
    holdsPublishes: true,
    async begin({ home }) {
      const { broker } = present(home.application)
      broker.setAlarm('memory', true)
      return () => broker.setAlarm('memory', false)
    },
  },

  stall: {
    isOutage: true,
    holdsPublishes: true,
    async begin({ vhost, home, leader: { group } }) {
      // A node group chooses which of its nodes leads a new queue.
      const leader = present(group.find(({ id }) => id === vhost.queue(QUEUE)?.leader))
      leader.process.stop()
      vhost.cluster.fabric.break(home.id, leader.id)
      await vhost.expect('the queue is down', () => home.metadata?.queue(vhost.name, QUEUE)?.state === 'down')
      return () => leader.process.resume()
    },
  },

  /** The queue expires without loss, and its dead-letter route leads nowhere, to a full queue, or back. */
  expiry: {
    isOutage: false,
    holdsPublishes: false,
    async begin({ vhost }) {
      const { world, cluster } = vhost
      const definition = JSON.stringify({
        expires: EXPIRES_MS,
        'expires-strategy': 'dead-letter',
        'dead-letter-exchange': '',
        'dead-letter-routing-key': world.pick(['missing', 'full', 'retry', QUEUE]),
      })
      const policy = { name: 'expiry' as PolicyName, pattern: QUEUE, applyTo: 'queues', priority: 0 } as const
      await cluster.commit([
        vhost.declaration('full', { 'x-max-length': 0, 'x-overflow': 'reject-publish' }),
        vhost.declaration('retry', {
          'x-message-ttl': EXPIRES_MS,
          'x-dead-letter-exchange': '',
          'x-dead-letter-routing-key': QUEUE,
        }),
      ])
      await cluster.commit([{ kind: 'setPolicy', vhost: vhost.name, ...policy, definition }])
      await cluster.pass(world.between(1, 12) * EXPIRES_MS)
      return () => {} // Only a client ends this wait.
    },
  },
}
