/** Routes and explains messages, for tests. */
import { type PlainTable, plainToTable } from '@warren/codec'
import { present } from '@warren/kernel'
import { exchangeName, type Replica, vhost } from '../metadata.arbitrary.ts'
import type { QueueRecord } from '../schema/record.ts'
import type { ExplainedRoute } from './explain-route.ts'
import type { ExplainedMessage } from './mismatch.ts'

interface RoutingFacts {
  /** Serve as the message's properties too. */
  readonly headers?: PlainTable
  readonly extraKeys?: readonly string[]
  readonly exactTopic?: string
}

export function routedQueues(
  { metadata }: Replica,
  exchange: string,
  key = '',
  facts: RoutingFacts = {},
): QueueRecord[] {
  const { headers = {}, extraKeys, exactTopic } = facts
  const queues: QueueRecord[] = []
  metadata.router.route(vhost, exchangeName(exchange), key, () => plainToTable(headers), queues, extraKeys, exactTopic)
  return queues
}

/** The sorted names of `routedQueues`. */
export function routedNames(...message: Parameters<typeof routedQueues>): string[] {
  return routedQueues(...message)
    .map(({ name }) => name)
    .sort()
}

export function messageWith(facts: Partial<ExplainedMessage>): ExplainedMessage {
  return { routingKey: '', extraKeys: [], headers: [], properties: [], ...facts }
}

export function explained(
  { metadata }: Replica,
  exchange: string,
  facts: Partial<ExplainedMessage> = {},
): ExplainedRoute {
  return present(metadata.router.explain(vhost, exchangeName(exchange), messageWith(facts)))
}
