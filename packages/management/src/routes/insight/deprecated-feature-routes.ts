/**
 * Features that RabbitMQ has deprecated or removed. Warren keeps them; the lists show what a move to RabbitMQ 4 would
 * affect.
 */
import type { QueueRecord } from '@warren/model'
import { gatherRows } from '@warren/operations'
import type { Call } from '../../endpoint/call.ts'
import { type Items, listEndpoint, type Resources } from '../../endpoint/endpoint.ts'
import type { JsonObject } from '../../http/request-body.ts'

export const DEPRECATED_FEATURE_ROUTES: Resources = {
  '/deprecated-features': {
    GET: listEndpoint('management', 'List the features that RabbitMQ has deprecated', () => FEATURES.map(featureJson)),
  },
  '/deprecated-features/used': { GET: listEndpoint('management', 'List the deprecated features in use', listUsed) },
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

async function listUsed(call: Call): Promise<Items> {
  const used = await Promise.all(FEATURES.map(({ isUsed }) => isUsed(call)))
  return FEATURES.filter((_, at) => used[at]).map(featureJson)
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
