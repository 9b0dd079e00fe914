/** Looks up the objects that a path names. The API's read barrier has made the metadata current. */
import type { ExchangeName, QueueName, VhostName } from '@warren/kernel'
import type { ExchangeRecord, Metadata, QueueRecord } from '@warren/model'
import { isQueueDown, membersOf, type QueueView, queueNumbers } from '@warren/operations'
import { maySee } from '../access/visitor.ts'
import { type Call, parameter } from '../http/call.ts'
import { notFound } from '../http/refusal.ts'

/** The vhost in the path, or all vhosts that the caller may see. */
export function vhostsOf({ app, visitor, vhost }: Call): readonly VhostName[] {
  if (vhost !== '') return [vhost]
  return [...app.metadata.vhosts()].map(({ name }) => name).filter((name) => maySee(app, visitor, name))
}

interface Ordered {
  readonly appliedIndex: number
  readonly records: readonly QueueRecord[]
}

/**
 * The sorted list is cached until the metadata changes, because sorting thousands of queues would dominate the cost of
 * a page.
 */
const ordered = new WeakMap<Metadata, Ordered>()

/** The queues of `vhostsOf`, sorted by vhost and name. */
export function queuesOf(call: Call): readonly QueueRecord[] {
  const { metadata } = call.app
  let known = ordered.get(metadata)
  if (known?.appliedIndex !== metadata.appliedIndex) {
    const records = [...metadata.queues()].sort(byVhostAndName)
    known = { appliedIndex: metadata.appliedIndex, records }
    ordered.set(metadata, known)
  }
  const vhosts = new Set(vhostsOf(call))
  const seesAll = [...metadata.vhosts()].every(({ name }) => vhosts.has(name))
  return seesAll ? known.records : known.records.filter(({ vhost }) => vhosts.has(vhost))
}

function byVhostAndName(left: QueueRecord, right: QueueRecord): number {
  if (left.vhost !== right.vhost) return left.vhost < right.vhost ? -1 : 1
  return left.name < right.name ? -1 : 1
}

export function queueOf(call: Call): QueueRecord {
  const record = call.app.metadata.queue(call.vhost, parameter(call, 'name') as QueueName) // Looked up only.
  if (record === undefined) throw notFound()
  return record
}

export const DEFAULT_EXCHANGE = 'amq.default'

export function exchangeName(text: string): ExchangeName {
  return (text === DEFAULT_EXCHANGE ? '' : text) as ExchangeName // Looked up only.
}

export function exchangeOf(call: Call, name = 'name'): ExchangeRecord {
  const record = call.app.metadata.exchange(call.vhost, exchangeName(parameter(call, name)))
  if (record === undefined) throw notFound()
  return record
}

/** Includes the statistics from the queue leaders, unless `statistics` is false. */
export async function queueViews(
  { app, node }: Call,
  records: readonly QueueRecord[],
  { statistics = true, contents = false }: { readonly statistics?: boolean; readonly contents?: boolean } = {},
): Promise<(record: QueueRecord) => QueueView> {
  const members = membersOf({ app })
  const up = statistics ? records.filter((record) => !isQueueDown(record, members)) : []
  const numbers = await queueNumbers({ app, node }, up, { contents, warnings: [] })
  return (record) => ({
    record,
    members,
    isDown: isQueueDown(record, members),
    statistics: numbers.get(record.uid),
    definition: app.metadata.policyDefinitionOf(record),
  })
}

/** The acknowledgement timeout of a queue's consumers in milliseconds; 0 if there is none. */
export function consumerTimeouts({ node }: Pick<Call, 'node'>): (queue: QueueRecord | undefined) => number {
  const ofNode = Number(node.environment()['consumer_timeout']) || 0
  return (queue) => queue?.settings.consumerTimeoutMs ?? ofNode
}
