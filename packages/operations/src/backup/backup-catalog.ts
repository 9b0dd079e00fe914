/** The topology in the definitions of a backup, as far as a restore needs it to select and rename queues. */

import type { BackupOutline, QueueAddress } from '@warren/backup'
import { ok, type QueueName, type Result, type VhostName } from '@warren/kernel'
import { type Json, PARTITION_ORDER_ARGUMENT, SUPER_STREAM_ARGUMENT } from '@warren/model'
import { parseDefinitions, sectionOf } from '../definitions/definition-document.ts'
import { nextSlice } from '../node/activity.ts'
import { isJsonObject, type JsonObject } from '../registry/fields.ts'
import { type Catalog, keyOf } from './backup-selection.ts'

/** A binding without its key and arguments. */
export interface Route {
  readonly vhost: VhostName
  readonly source: string
  /** The name of the destination. */
  readonly name: QueueName
  readonly isToQueue: boolean
}

export interface BackupCatalog extends Catalog {
  readonly routes: readonly Route[]
}

export async function backupCatalog(outline: BackupOutline): Promise<Result<BackupCatalog, string>> {
  const vhosts = new Set<string>(outline.queues.map(({ vhost }) => vhost))
  const queues = [...outline.queues]
  const [streams, superStreams] = [new Set<string>(), new Set<string>()]
  const routes: Route[] = []
  const partitions: Catalog['partitions'][number][] = []
  // A backup lists the queues and exchanges before the bindings.
  for (const bytes of outline.documents) {
    await nextSlice()
    const document = parseDefinitions(bytes)
    if (!document.ok) return document
    for (const { name } of sectionOf(document.value, 'vhosts')) vhosts.add(String(name))
    for (const item of sectionOf(document.value, 'queues')) {
      queues.push(addressOf(item))
      if (argumentOf(item, 'x-queue-type') === 'stream') streams.add(keyOf(addressOf(item)))
    }
    for (const item of sectionOf(document.value, 'exchanges')) {
      if (String(argumentOf(item, SUPER_STREAM_ARGUMENT)) === 'true') superStreams.add(keyOf(addressOf(item)))
    }
    for (const item of sectionOf(document.value, 'bindings')) {
      const route = routeOf(item)
      const isOrdered = argumentOf(item, PARTITION_ORDER_ARGUMENT) !== undefined
      const isPartition = isOrdered || superStreams.has(keyOf(sourceOf(route)))
      routes.push(route)
      if (isPartition && route.isToQueue && streams.has(keyOf(route)))
        partitions.push({ ...route, superStream: route.source })
    }
  }
  return ok({ vhosts: [...vhosts], queues, partitions, routes })
}

/** The names are only looked up. The import validates them. */
export function addressOf(item: JsonObject, key = 'name'): QueueAddress {
  return { vhost: String(item['vhost']) as VhostName, name: String(item[key]) as QueueName }
}

export function routeOf(binding: JsonObject): Route {
  const isToQueue = binding['destination_type'] === 'queue'
  return { ...addressOf(binding, 'destination'), source: String(binding['source']), isToQueue }
}

export function sourceOf({ vhost, source }: Route): { readonly vhost: VhostName; readonly name: string } {
  return { vhost, name: source }
}

export function argumentOf({ arguments: table = null }: JsonObject, key: string): Json | undefined {
  return isJsonObject(table) ? table[key] : undefined
}

/** Adds to `exchanges`, a set of keys, every exchange from which one of them can be reached. */
export function addUpstream(exchanges: Set<string>, routes: readonly Route[]): Set<string> {
  const upstream = Map.groupBy(
    routes.filter(({ isToQueue }) => !isToQueue),
    keyOf,
  )
  // The iteration includes the keys that it adds.
  for (const key of exchanges) for (const route of upstream.get(key) ?? []) exchanges.add(keyOf(sourceOf(route)))
  return exchanges
}
