/** Turns the options of a backup into the vhosts and queues that it contains. */
import { type ExchangeName, fail, ok, type Result, type VhostName } from '@warren/kernel'
import { compilePattern, type Metadata, type QueueRecord, servedResource } from '@warren/model'
import type { BackupSelection } from './backup-definitions.ts'

interface BackupFilters {
  readonly vhost: string | undefined
  readonly vhostPattern: string | undefined
  readonly queuePattern: string | undefined
}

/** A filter that matches nothing is an error, because the backup would be empty without anybody noticing. */
export function selectionOf(metadata: Metadata, filters: BackupFilters): Result<BackupSelection, string> {
  const { vhost, vhostPattern, queuePattern } = filters
  if ((vhost ?? vhostPattern ?? queuePattern) === undefined) return ok({ vhosts: undefined, isSelected: undefined })
  const vhostNames = compilePattern(vhostPattern ?? '.*')
  const queueNames = compilePattern(queuePattern ?? '.*')
  if (!vhostNames.ok) return fail(`--vhost-pattern is invalid: ${vhostNames.error.reason}`)
  if (!queueNames.ok) return fail(`--queue-pattern is invalid: ${queueNames.error.reason}`)
  const names = Array.from(metadata.vhosts(), ({ name }) => name)
  const vhosts = new Set(names.filter((name) => (vhost ?? name) === name && vhostNames.value.matches(name)))
  if (vhosts.size === 0) return fail(`no virtual host matches '${vhostPattern ?? vhost}'`)
  if (queuePattern === undefined) return ok({ vhosts, isSelected: undefined })
  const { matches } = queueNames.value
  const partitions = new Set([...vhosts].flatMap((name) => partitionsIn(metadata, name, matches)))
  const isSelected = (queue: QueueRecord): boolean =>
    vhosts.has(queue.vhost) &&
    (matches(queue.name) || matches(servedResource(queue.name)?.name ?? queue.name) || partitions.has(queue.uid))
  const selected = [...metadata.queues()].filter(isSelected)
  if (selected.length === 0) return fail(`no queue matches '${queuePattern}'`)
  return ok({ vhosts: new Set(selected.map((queue) => queue.vhost)), isSelected })
}

/** The partitions of the super streams whose names match. */
function partitionsIn(
  metadata: Metadata,
  vhost: VhostName,
  matches: (name: ExchangeName) => boolean,
): readonly number[] {
  const exchanges = [...metadata.exchanges(vhost)].filter(({ name }) => matches(name))
  const partitions = exchanges.flatMap(({ name }) => metadata.router.partitionsOf(vhost, name) ?? [])
  return partitions.flatMap(({ name }) => metadata.queue(vhost, name)?.uid ?? [])
}
