/** Finds the streams that an action names, and checks the acting user's permissions on them. */
import { mayAccess } from '@warren/broker'
import { type ExchangeName, fail, ok, type QueueName, type VhostName } from '@warren/kernel'
import { type Access, isStream, type Metadata, type QueueRecord } from '@warren/model'
import { type ActionContext, type Outcome, refusal } from '../registry/action.ts'

/** Undefined unless the exchange is a super stream. */
export function partitionRecords(metadata: Metadata, vhost: VhostName, name: string): QueueRecord[] | undefined {
  const partitions = metadata.router.partitionsOf(vhost, name as ExchangeName) // Only looked up.
  return partitions?.flatMap((partition) => metadata.queue(vhost, partition.name) ?? [])
}

/** The stream of this name, or else the partitions of the super stream, in order. */
export function streamsNamed(
  { app, user }: ActionContext,
  vhost: VhostName,
  name: string,
): Outcome<readonly QueueRecord[]> {
  const record = app.metadata.queue(vhost, name as QueueName) // Only looked up.
  const streams = record !== undefined && isStream(record) ? [record] : partitionRecords(app.metadata, vhost, name)
  if (streams !== undefined && user?.seesVhost(vhost) !== false) return ok(streams)
  return refusal('missing', `no stream or super stream '${name}' in vhost '${vhost}'`)
}

export type Needed = readonly [access: Access, kind: 'queue' | 'exchange', name: string]

/** ctl has no user, and may do everything. */
export async function permitted(
  { app, user }: ActionContext,
  vhost: VhostName,
  needed: readonly Needed[],
): Promise<Outcome<void>> {
  if (user === undefined) return ok(undefined)
  const { principal } = user
  for (const [access, kind, name] of needed) {
    const isAllowed = (): boolean => mayAccess(app.metadata, principal, { vhost, kind, name }, access)
    if (isAllowed()) continue
    // An authentication backend refuses what it has not looked up yet.
    await new Promise<void>((resolve) =>
      principal.permissions === undefined ? resolve() : principal.permissions.settle(resolve),
    )
    if (!isAllowed()) return fail({ kind: 'accessRefused', entity: kind, name, vhost, user: principal.name })
  }
  return ok(undefined)
}

/** The values, or the first failure. */
export function allOf<Value>(outcomes: readonly Outcome<Value>[]): Outcome<Value[]> {
  return (
    outcomes.find((outcome) => !outcome.ok) ?? ok(outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : [])))
  )
}
