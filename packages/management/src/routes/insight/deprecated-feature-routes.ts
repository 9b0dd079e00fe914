/**
 * Features that RabbitMQ has deprecated or removed. Warren keeps them; the lists show what a move to RabbitMQ 4 would
 * affect.
 */
import type { QueueRecord } from '@warren/model'
import { gatherRows } from '@warren/operations'
import { selected } from '../../answers/selection.ts'
import type { Answer } from '../../http/answer.ts'
import type { Call } from '../../http/call.ts'
import { endpoint, type Resources, SORT_QUERY } from '../../http/endpoint.ts'
import type { JsonObject } from '../../http/request-body.ts'

export const DEPRECATED_FEATURE_ROUTES: Resources = {
  '/deprecated-features': {
    GET: endpoint(
      'management',
      'List the features that RabbitMQ has deprecated',
      ({ query }) => selected(FEATURES.map(featureJson), query),
      { query: SORT_QUERY },
    ),
  },
  '/deprecated-features/used': {
    GET: endpoint('management', 'List the deprecated features in use', listUsed, { query: SORT_QUERY }),
  },
}

interface DeprecatedFeature {
  readonly name: string
  readonly description: string
  readonly isUsed: (call: Call) => boolean | Promise<boolean>
}

const FEATURES: readonly DeprecatedFeature[] = [
  {
    name: 'classic_queue_mirroring',
    description: 'Classic queues that a policy mirrors',
    isUsed: anyQueue(({ settings }) => settings.type === 'classic' && settings.mirroring !== undefined),
  },
  {
    name: 'global_qos',
    description: 'A prefetch limit that the consumers of a channel share',
    isUsed: async (call) => {
      const { rows } = await gatherRows(call, { what: 'channels', columns: ['global_prefetch_count'] })
      return rows.some((row) => Number(row['global_prefetch_count']) > 0)
    },
  },
  {
    name: 'queue_master_locator',
    description: 'The queue argument x-queue-master-locator',
    isUsed: anyQueue((queue) => queue.arguments.some(({ name }) => name === 'x-queue-master-locator')),
  },
  {
    name: 'ram_node_type',
    description: 'Nodes that keep metadata in memory only',
    isUsed: ({ app }) => [...app.metadata.members()].some(({ role }) => role === 'ram'),
  },
  {
    name: 'transient_nonexcl_queues',
    description: 'Queues that are neither durable nor exclusive',
    isUsed: anyQueue(({ durable, exclusiveOwner }) => !durable && exclusiveOwner === undefined),
  },
]

function anyQueue(matches: (queue: QueueRecord) => boolean): (call: Call) => boolean {
  return ({ app }) => [...app.metadata.queues()].some(matches)
}

async function listUsed(call: Call): Promise<Answer> {
  const used = await Promise.all(FEATURES.map(({ isUsed }) => isUsed(call)))
  return selected(FEATURES.filter((_, at) => used[at]).map(featureJson), call.query)
}

function featureJson({ name, description }: DeprecatedFeature): JsonObject {
  return {
    name,
    desc: description,
    deprecation_phase: 'permitted_by_default',
    state: 'permitted',
    doc_url: '',
    provided_by: 'warren',
  }
}
