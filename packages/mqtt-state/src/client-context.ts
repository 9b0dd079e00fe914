/** The state that the parts of one MQTT connection share. `MqttClient` implements it. */

import type { QueueName } from '@warren/kernel'
import type { BrokerContext } from '@warren/session'
import type { NodePublisher } from './cluster/node-publisher.ts'
import type { Wills } from './cluster/wills.ts'
import type { Hub } from './delivery/hub.ts'
import type { DeliveryTotals } from './delivery/outbound.ts'
import type { SourceClient } from './delivery/queue-source.ts'
import type { NodeWaitingMessages } from './delivery/waiting-messages.ts'
import type { RetainedBodies } from './leader/retained-bodies.ts'
import type { RetainedLeader } from './leader/retained-leader.ts'
import type { SessionNotes } from './leader/session-notes.ts'
import type { MqttOptions, MqttSink } from './rules/contract.ts'
import type { HostSession } from './rules/host-session.ts'
import type { TopicSpace } from './rules/names.ts'
import type { MqttPermissions } from './rules/permissions.ts'
import type { SubscriptionMemory } from './subscription-memory.ts'

/** The services that the MQTT clients of a node share. */
export interface MqttNode {
  readonly broker: BrokerContext
  readonly notes: SessionNotes
  readonly retained: RetainedLeader
  readonly bodies: RetainedBodies
  readonly waiting: NodeWaitingMessages
  readonly subscriptionMemory: SubscriptionMemory
  readonly publisher: NodePublisher
  readonly wills: Wills
  readonly totals: DeliveryTotals
  hubOf(space: TopicSpace): Hub
}

export interface ClientContext extends SourceClient {
  readonly node: MqttNode
  readonly session: HostSession
  readonly space: TopicSpace
  readonly clientId: string
  /** The results of `sessionQueueName`, by QoS. */
  readonly queueNames: readonly [QueueName, QueueName]
  readonly sink: MqttSink
  readonly permissions: MqttPermissions
  readonly expirySeconds: number
  readonly sessionQueueType: MqttOptions['sessionQueueType']
  readonly defersQueue: boolean
  readonly mayStoreSession: boolean
  /** The session is persistent, and its queue is still deferred (`defersQueue`). */
  readonly lacksQueue: boolean
  /** Declares the session's queue if it is deferred. The caller holds the input. A failure ends the connection. */
  withQueue(done: () => void): void
}
