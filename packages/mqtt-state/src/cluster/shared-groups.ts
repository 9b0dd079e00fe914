/**
 * The queues of shared subscriptions. A group ends, with its messages, when no session has its subscription (MQTT 5.0
 * §4.8.2). A connected member is a consumer, and a persistent one also has a binding, so the queue's leader can tell.
 */

import type { QueueUid, UserName } from '@warren/kernel'
import { type Command, MQTT_GROUP_PREFIX, type QueueRecord } from '@warren/model'
import type { BrokerContext } from '@warren/session'
import { exactKey, sharedFilterOf, sharedQueueName, type TopicSpace, topicFilterOf } from '../rules/names.ts'
import { changeExpiry, declareQuorumQueue, expiryArguments, expirySecondsOf } from './durable-queues.ts'

/** A group without members keeps its queue for this long, which covers a member's move to a new leader. */
const GRACE_SECONDS = 5

interface GroupMember {
  readonly broker: BrokerContext
  readonly space: TopicSpace
  readonly session: { readonly user: UserName }
  readonly expirySeconds: number
}

/** The next command that the group needs. Its queue also expires, after the longest session among its members. */
export function groupCommand(
  { broker, space, session, expirySeconds }: GroupMember,
  filter: string,
): Command | undefined {
  const { vhost, exchange: source } = space
  const { current: metadata } = broker.metadata
  const name = sharedQueueName(filter)
  const seconds = Math.max(GRACE_SECONDS, expirySeconds)
  const queue = metadata.queue(vhost, name)
  if (queue === undefined)
    return declareQuorumQueue(broker, { vhost, name, user: session.user }, expiryArguments(seconds))
  const routingKey = exactKey(topicFilterOf(filter), space)
  const binding = { vhost, source, destination: { kind: 'queue', name }, routingKey, arguments: [] } as const
  if (!metadata.hasBinding(binding)) return { kind: 'bind', ...binding }
  return changeExpiry(queue, Math.max(seconds, expirySecondsOf(queue)))
}

export class SharedGroups {
  readonly #broker: BrokerContext
  /** All groups of the cluster, with the seconds for which this node has led each without a member. */
  readonly #groups = new Map<QueueUid, number>()

  constructor(broker: BrokerContext) {
    const { metadata } = broker
    this.#broker = broker
    const addAll = (): void => {
      for (const queue of metadata.current.queues()) this.#add(queue)
    }
    metadata.onEvents((events) => {
      for (let i = 0; i < events.length; i += 1) {
        const event = events[i]
        if (event?.kind === 'queueDeclared') this.#add(event.queue)
      }
    })
    metadata.onRestored(addAll)
    addAll()
  }

  /** Called every second. O(groups). */
  tick(): void {
    const { metadata, directory, nodeId, clock } = this.#broker
    const isCurrent = metadata.isCurrent(clock.nowMs())
    for (const [uid, seconds] of this.#groups) {
      const record = metadata.current.queueByUid(uid)
      if (record?.name.startsWith(MQTT_GROUP_PREFIX) !== true) {
        this.#groups.delete(uid)
        continue
      }
      const isLed = isCurrent && record.leader === nodeId && record.state === 'running'
      const hasMember = metadata.current.hasMqttGroupMember(record.vhost, sharedFilterOf(record.name))
      const queue = isLed && !hasMember ? directory.get(record) : undefined
      const isEmpty = queue?.kind === 'local' && queue.numbers().consumers === 0
      this.#groups.set(uid, isEmpty && seconds < GRACE_SECONDS ? seconds + 1 : 0)
      if (isEmpty && seconds === GRACE_SECONDS)
        queue.delete({ ifUnused: true, ifEmpty: false, initiator: { cause: 'no_subscribers' } }, () => {})
    }
  }

  /** An operator's own queue may have the prefix too, but not the slash and the arguments. */
  #add(queue: QueueRecord): void {
    const { name, uid, settings } = queue
    if (name.startsWith(MQTT_GROUP_PREFIX) && name.includes('/') && settings.deduplication !== undefined)
      this.#groups.set(uid, 0)
  }
}
