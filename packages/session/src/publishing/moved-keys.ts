/**
 * A transaction's message is routed on arrival. If its super stream has grown since, its `x-stream-key` may belong to an
 * added partition, whose consumer groups do not wait for later messages of the previous one.
 */
import { type QueueHandle, type Route, routingPart } from '@warren/broker'
import { readContentHeaders } from '@warren/codec'
import type { MessageRef } from '@warren/kernel'
import { type HeadersSource, isStream, type Metadata, type QueueRecord } from '@warren/model'
import type { ChannelScope } from '../requests/channel-scope.ts'

export interface RoutedPublish {
  readonly route: Route
  /** The keys of the CC and BCC headers. */
  readonly extraKeys: readonly string[]
  readonly targets: readonly QueueHandle[]
}

export function mayHaveMoved({ route, targets }: RoutedPublish, metadata: Metadata): boolean {
  const isChanged = route.metadata !== metadata || route.metadataGeneration !== metadata.generation
  return isChanged && route.dependsOnHeaders && targets.some(({ kind }) => kind === 'stream')
}

/** Replaces each partition that the message no longer reaches with the one that it reaches now. Other targets stay. */
export function currentPartitions(
  { broker, host }: ChannelScope,
  { route, extraKeys, targets }: RoutedPublish,
  { source, contentStart }: MessageRef,
): readonly QueueHandle[] {
  const { current: metadata } = broker.metadata
  const headers = readContentHeaders(source, contentStart)
  const partsOf: HeadersSource = (part) =>
    part === undefined ? (headers.ok ? headers.value : undefined) : routingPart(source, contentStart, part)
  const reached: QueueRecord[] = []
  metadata.router.route(host.vhost, route.exchange, route.routingKey, partsOf, reached, extraKeys, route.exactTopic)

  const added = reached.filter((now) => isStream(now) && !targets.some(({ record }) => record.uid === now.uid))
  if (added.length === 0) return targets
  const moved = targets.map((target) => {
    if (target.kind !== 'stream' || reached.some(({ uid }) => uid === target.record.uid)) return target
    const partition = added.find((now) => areSiblings(metadata, now, target.record))
    return partition === undefined ? target : broker.directory.get(partition)
  })
  return [...new Set(moved)]
}

function areSiblings(metadata: Metadata, partition: QueueRecord, other: QueueRecord): boolean {
  return metadata.bindingsTo(partition).some(({ vhost, source }) => {
    const partitions = metadata.router.partitionsOf(vhost, source) ?? []
    return partitions.some(({ name }) => name === other.name)
  })
}
