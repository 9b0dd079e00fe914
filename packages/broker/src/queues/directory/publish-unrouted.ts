/** Routes a publish that found no queue while the metadata had no quorum (WAITING-5). */
import { contentExchange, contentRoutingKey, exactTopicOf } from '@warren/codec'
import { type ExchangeName, type MessageRef, type Refusals, type VhostName, WORK } from '@warren/kernel'
import { isDelayQueue, type Metadata, type QueueRecord } from '@warren/model'
import type { FlowGate } from '@warren/resources'
import type { DeferredParts } from '../../confirm-parts.ts'
import { acceptedHeaders, routingSource } from '../../take-content.ts'
import type { Turn } from '../../turn.ts'
import type { MessageDispatcher, QueueHandle } from './message-dispatcher.ts'

interface RoutingDependencies {
  readonly dispatcher: MessageDispatcher
  readonly metadata: { readonly current: Metadata }
  readonly turn: Turn
  readonly refusals: Refusals
  handleOf(queue: QueueRecord): QueueHandle
}

/** The publisher's permissions for the exchange and the topic were checked when it published. */
export function publishUnrouted(
  { dispatcher, metadata, turn, refusals, handleOf }: RoutingDependencies,
  vhost: VhostName,
  message: MessageRef,
  tracker: DeferredParts | undefined,
): FlowGate | undefined {
  const { source, contentStart: start, contentEnd: end } = message
  const { router } = metadata.current
  const exchange = contentExchange(source, start) as ExchangeName // The exchange has accepted the publish.
  const routingKey = contentRoutingKey(source, start)
  const queues: QueueRecord[] = []
  const topic = exactTopicOf(source, start, end)
  router.routeInternally(vhost, exchange, routingKey, routingSource(source, start), queues, undefined, topic)
  turn.scheduler.charge(WORK.internalPublish + router.takeExaminedCount() * WORK.binding)

  // A queue that is not durable usually belongs to a client that has subscribed since, and expects no older message.
  const targets = queues.filter(({ durable }) => durable).map(handleOf)
  if (targets.length === 0) {
    const cause = queues.length === 0 ? 'unroutable' : 'noMetadataQuorum'
    refusals.record({ cause, outcome: 'drop' })
    // The drop has neither a client nor a queue, and a search finds a message only in its vhost.
    refusals.record({ cause, outcome: 'drop', queue: { vhost, name: '' }, count: 0 }, message)
  }
  const others = targets.filter(({ record }) => !isDelayQueue(record.name))
  const delaying = targets.filter(({ record }) => isDelayQueue(record.name))
  const gate = others.length === 0 ? undefined : dispatcher.publish(others, others.length, message, tracker, 0)
  if (delaying.length === 0) return gate

  message.limitTo(dispatcher.delayFor(acceptedHeaders(source, start)))
  return dispatcher.publish(delaying, delaying.length, message, tracker, 0) ?? gate
}
