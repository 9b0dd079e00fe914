/** Turns the options of a backup or a restore into the vhosts and queues that it selects. */
import type { QueueAddress } from '@warren/backup'
import { fail, ok, type Result } from '@warren/kernel'
import { compilePattern, type Metadata, servedResource } from '@warren/model'

export interface BackupFilters {
  readonly vhost: string | undefined
  readonly vhostPattern: string | undefined
  readonly queue: string | undefined
  readonly queuePattern: string | undefined
}

export interface BackupSelection {
  /** Undefined selects the whole cluster. */
  readonly vhosts: ReadonlySet<string> | undefined
  /** Undefined selects all queues of the vhosts. */
  readonly isSelected: ((queue: QueueAddress) => boolean) | undefined
}

/** The objects to select from: those of a cluster, or those of a backup. */
export interface Catalog {
  readonly vhosts: readonly string[]
  readonly queues: readonly QueueAddress[]
  readonly partitions: readonly (QueueAddress & { readonly superStream: string })[]
}

export function catalogOf(metadata: Metadata): Catalog {
  const vhosts = Array.from(metadata.vhosts(), ({ name }) => name)
  const partitions = vhosts.flatMap((vhost) =>
    [...metadata.exchanges(vhost)].flatMap(({ name: superStream }) =>
      (metadata.router.partitionsOf(vhost, superStream) ?? []).map(({ name }) => ({ vhost, name, superStream })),
    ),
  )
  return { vhosts, queues: [...metadata.queues()], partitions }
}

/** Identifies a queue or an exchange among all vhosts. */
export function keyOf({ vhost, name }: { readonly vhost: string; readonly name: string }): string {
  return `${vhost}\0${name}`
}

/** A filter that matches nothing is an error, because the result would be empty without anybody noticing. */
export function selectionOf(catalog: Catalog, filters: BackupFilters): Result<BackupSelection, string> {
  const { vhostPattern, queue, queuePattern } = filters
  const vhost = filters.vhost ?? (queue !== undefined && vhostPattern === undefined ? '/' : undefined)
  if ((vhost ?? vhostPattern ?? queuePattern) === undefined) return ok({ vhosts: undefined, isSelected: undefined })
  if (queue !== undefined && queuePattern !== undefined) return fail('--queue and --queue-pattern cannot be combined')
  const vhostNames = compilePattern(vhostPattern ?? '.*')
  const queueNames = compilePattern(queuePattern ?? '.*')
  if (!vhostNames.ok) return fail(`--vhost-pattern is invalid: ${vhostNames.error.reason}`)
  if (!queueNames.ok) return fail(`--queue-pattern is invalid: ${queueNames.error.reason}`)
  const vhosts = new Set(catalog.vhosts.filter((name) => (vhost ?? name) === name && vhostNames.value.matches(name)))
  if (vhosts.size === 0) return fail(`no virtual host matches '${vhostPattern ?? vhost}'`)
  if ((queue ?? queuePattern) === undefined) return ok({ vhosts, isSelected: undefined })
  const matches = queue === undefined ? queueNames.value.matches : (name: string) => name === queue
  // An exact name means an exchange or a super stream only in a vhost that has no queue of that name.
  const withQueue = new Set(catalog.queues.filter(({ name }) => name === queue).map((each) => each.vhost))
  const partitions = new Set(
    catalog.partitions.filter((each) => matches(each.superStream) && !withQueue.has(each.vhost)).map(keyOf),
  )
  const isSelected = (each: QueueAddress): boolean => {
    if (!vhosts.has(each.vhost)) return false
    const served = servedResource(each.name)
    const isServing = served !== undefined && (served.kind === 'queue' || !withQueue.has(each.vhost))
    return matches(each.name) || (isServing && matches(served.name)) || partitions.has(keyOf(each))
  }
  const selected = catalog.queues.filter(isSelected)
  if (selected.length > 0) return ok({ vhosts: new Set(selected.map((each) => each.vhost)), isSelected })
  return fail(`no queue matches '${queue ?? queuePattern}'${vhost === undefined ? '' : ` in vhost '${vhost}'`}`)
}
