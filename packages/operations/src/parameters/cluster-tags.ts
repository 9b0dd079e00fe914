/** The tags of a cluster, which are a global parameter as in RabbitMQ. */
import type { Json, Metadata, ParameterRecord } from '@warren/model'

export const CLUSTER_TAGS = { component: '', vhost: '', name: 'cluster_tags' } as const

export function isClusterTags({ component, name }: ParameterRecord): boolean {
  return component === CLUSTER_TAGS.component && name === CLUSTER_TAGS.name
}

/** Always an object. An operator can set any value, and RabbitMQ exports an empty list for a cluster without tags. */
export function clusterTagsOf(metadata: Metadata): Json {
  const tags: Json = JSON.parse([...metadata.parameters()].find(isClusterTags)?.value ?? '{}')
  return typeof tags === 'object' && tags !== null && !Array.isArray(tags) ? tags : {}
}
