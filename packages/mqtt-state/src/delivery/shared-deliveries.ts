/**
 * The unacknowledged deliveries of one MQTT connection from shared subscriptions, whose queues can have message groups
 * through a policy. A session's own queue needs no claims, because it has only one consumer.
 */
import type { Claim, DeliveryHolder, QueueHandle, UnackedSource } from '@warren/broker'
import type { QueueRecord } from '@warren/model'
import { CONSUMER_TAG, type SourceClient } from './queue-source.ts'

export class SharedDeliveries implements DeliveryHolder {
  readonly #client: SourceClient

  constructor(client: SourceClient) {
    this.#client = client
  }

  claim(queue: QueueHandle, claims: Claim[]): void {
    if (queue.record.settings.groupKey === undefined) return
    const { session, outbound } = this.#client
    const indexes = outbound.flights.claimShared(queue)
    if (indexes.length === 0) return
    claims.push({ connectionId: session.ownerId, channelName: session.name, consumerTag: CONSUMER_TAG, indexes })
  }

  unackedSources(): readonly UnackedSource[] {
    return Array.from(this.#client.outbound.flights.sharedQueues(), (queue) => ({ queue, isMoved: false }))
  }

  groupsLost(queue: QueueRecord): void {
    this.#client.end({ kind: 'groupsReassigned', queue })
  }
}
