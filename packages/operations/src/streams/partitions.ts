import { type ExchangeName, ok, type QueueName, type VhostName } from '@warren/kernel'
import { isStream, type Metadata, type QueueRecord } from '@warren/model'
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
  const streams = streamRecords(app.metadata, vhost, name)
  if (streams !== undefined && user?.seesVhost(vhost) !== false) return ok(streams)
  return refusal('missing', `no stream or super stream '${name}' in vhost '${vhost}'`)
}

/** The values, or the first failure. */
export function allOf<Value>(outcomes: readonly Outcome<Value>[]): Outcome<Value[]> {
  return (
    outcomes.find((outcome) => !outcome.ok) ?? ok(outcomes.flatMap((outcome) => (outcome.ok ? [outcome.value] : [])))
  )
}

/** The same as `streamsNamed`, whoever asks. */
export function streamRecords(metadata: Metadata, vhost: VhostName, name: string): readonly QueueRecord[] | undefined {
  const record = metadata.queue(vhost, name as QueueName) // Only looked up.
  return record !== undefined && isStream(record) ? [record] : partitionRecords(metadata, vhost, name)
}
