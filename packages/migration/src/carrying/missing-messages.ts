/**
 * Stores in the metadata how many messages each node's shovels have found missing from their source queues, so that a
 * restart of the node does not clear the result.
 */
import type { Json, Metadata } from '@warren/model'
import type { AppControl, Place } from '@warren/operations'
import { COMPONENT, type MigrationRecord, type Side } from '../state/migration-record.ts'
import { queueOfShovel } from './carried-queue.ts'

export type Loss = { readonly vhost: string; readonly queue: string; readonly to: Side; readonly count: number }

const PREFIX = 'missing '
/** Keeps the parameter small. A node that has restarted reports no more queues than this. */
const QUEUES_MAX = 100

/** Identifies the counts of one run of a node's shovels, which began at `sinceMs`, in one migration. */
export function lossesName({ sinceMs: startedMs }: MigrationRecord, node: string, sinceMs: number): string {
  return `${PREFIX}${startedMs} ${node} ${sinceMs}`
}

/** Proposes nothing while the counts are unchanged. A failed proposal is repeated by the next call. */
export async function storeLosses({ node, app }: Place, record: MigrationRecord): Promise<void> {
  const { sinceMs, links } = app.shovels.carried()
  const losses = links.flatMap(({ vhost, name, isInward, vanished: count }): readonly Loss[] => {
    const queue = queueOfShovel(name)
    return queue === undefined || count === 0 ? [] : [{ vhost, queue, to: isInward ? 'here' : 'there', count }]
  })
  if (losses.length === 0) return
  const name = lossesName(record, String(node.id), sinceMs)
  const value = JSON.stringify(losses.slice(0, QUEUES_MAX))
  if (parametersOf(app.metadata).some((one) => one.name === name && one.value === value)) return
  await app.propose({ kind: 'setParameter', component: COMPONENT, vhost: '', name, value })
}

/** The stored losses of the migration, except those whose `lossesName` is in `live`. */
export function storedLosses(metadata: Metadata, record: MigrationRecord, live: readonly string[]): readonly Loss[] {
  return parametersOf(metadata)
    .filter(({ name }) => name.startsWith(`${PREFIX}${record.sinceMs} `) && !live.includes(name))
    .flatMap(({ value }) => JSON.parse(value) as Json as readonly Loss[]) // Written by `storeLosses`.
}

export async function clearLosses(app: AppControl): Promise<void> {
  for (const { name } of parametersOf(app.metadata))
    await app.propose({ kind: 'clearParameter', component: COMPONENT, vhost: '', name })
}

function parametersOf(metadata: Metadata): readonly { readonly name: string; readonly value: string }[] {
  return [...metadata.parameters()].filter(({ component, name }) => component === COMPONENT && name.startsWith(PREFIX))
}
