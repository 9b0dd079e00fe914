/**
 * The death headers of a message, as in RabbitMQ (Dead Letter Exchanges: Effects on Messages). `x-death` is an array of
 * tables, newest first, with one table and a count for each queue and reason.
 */
import { type FieldEntry, type FieldTable, type FieldValue, fieldInteger, longstr, tableLookup } from '@warren/codec'
import { type QueueName, RECENT_DEATHS_MAX } from '@warren/kernel'

export type DeathReason = 'rejected' | 'expired' | 'maxlen' | 'delivery_limit'

export interface Death {
  readonly queue: QueueName
  readonly reason: DeathReason
  readonly timeSeconds: number
  /** The exchange to which the message was published. */
  readonly exchange: string
  /** The routing keys of the publish, including `CC`. */
  readonly routingKeys: readonly string[]
  /** The `expiration` property, which dead-lettering removes. */
  readonly expiration: string | undefined
}

/** The headers of a dead-lettered message, and how many leading `x-death` entries date from after its last publish. */
export interface DeathHistory {
  readonly headers: FieldTable
  readonly recentDeaths: number
}

const DEATHS = 'x-death'

/** Adds one death. Entries that a publisher sent keep counting, as in RabbitMQ 3.x: retry libraries rely on that. */
export function withDeath({ headers, recentDeaths }: DeathHistory, death: Death): DeathHistory {
  const known = tableLookup(headers, DEATHS)
  // A client may have sent anything under this name.
  const deaths = known?.type === 'array' ? mergeEntries(known.value) : []
  const index = deaths.findIndex(
    (value) =>
      value.type === 'table' &&
      isText(value.value, 'queue', death.queue) &&
      isText(value.value, 'reason', death.reason),
  )
  const same = deaths[index]
  const entry = same?.type === 'table' ? withCount(same.value, (countOf(same.value) ?? 1) + 1) : newEntry(death)
  const sortedEntry = known?.type === 'array' ? inOrder(entry) : entry // As in RabbitMQ.
  const others = deaths.filter((_, at) => at !== index)
  const written: readonly FieldEntry[] = [
    { name: DEATHS, value: { type: 'array', value: [{ type: 'table', value: sortedEntry }, ...others] } },
    ...(known === undefined ? summaryHeaders('first', death) : []),
    ...summaryHeaders('last', death),
  ]
  const replaced = new Set(written.map(({ name }) => name))
  return {
    headers: inOrder([...written, ...headers.filter(({ name }) => !replaced.has(name))]),
    recentDeaths: index >= 0 && index < recentDeaths ? recentDeaths : recentDeaths + 1,
  }
}

/**
 * Whether the message has died in the queue since it was last published or moved, and no consumer has rejected it since
 * then: it would be dead-lettered in a cycle forever. The history includes the present death.
 */
export function isCycle({ headers, recentDeaths }: DeathHistory, queue: QueueName): boolean {
  const deaths = tableLookup(headers, DEATHS)
  if (deaths?.type !== 'array') return false
  for (const death of recentDeaths >= RECENT_DEATHS_MAX ? deaths.value : deaths.value.slice(0, recentDeaths)) {
    if (death.type !== 'table' || isText(death.value, 'reason', 'rejected')) return false
    if (isText(death.value, 'queue', queue)) return true
  }
  return false
}

/** Keeps the newest entry for each queue and reason. If that one has no count, it counts the entries that it replaces. */
function mergeEntries(deaths: readonly FieldValue[]): readonly FieldValue[] {
  const keys = deaths.map(keyOf)
  const sizes = new Map<string | undefined, number>()
  for (const key of keys) sizes.set(key, (sizes.get(key) ?? 0) + 1)
  return deaths.flatMap((death, at): readonly FieldValue[] => {
    const key = keys[at]
    if (key === undefined || death.type !== 'table') return [death]
    const size = sizes.get(key)
    if (size === undefined) return []
    sizes.delete(key)
    return countOf(death.value) === undefined ? [{ type: 'table', value: withCount(death.value, size) }] : [death]
  })
}

function keyOf(death: FieldValue): string | undefined {
  if (death.type !== 'table') return undefined
  const queue = tableLookup(death.value, 'queue')
  const reason = tableLookup(death.value, 'reason')
  return queue?.type === 'longstr' && reason?.type === 'longstr'
    ? JSON.stringify([queue.value, reason.value])
    : undefined
}

/** Sorts the entries by name. */
function inOrder(table: FieldTable): FieldTable {
  return [...table].sort((one, other) => (one.name < other.name ? -1 : one.name > other.name ? 1 : 0))
}

function isText(table: FieldTable, name: string, text: string): boolean {
  const value = tableLookup(table, name)
  return value?.type === 'longstr' && value.value === text
}

/** Undefined if the entry has no count that can be incremented exactly. */
function countOf(entry: FieldTable): number | undefined {
  const value = tableLookup(entry, 'count')
  const count = Number(value === undefined ? undefined : fieldInteger(value))
  return Number.isSafeInteger(count + 1) ? count : undefined
}

function withCount(entry: FieldTable, count: number): FieldTable {
  return [{ name: 'count', value: { type: 'long', value: count } }, ...entry.filter(({ name }) => name !== 'count')]
}

function newEntry({ queue, reason, timeSeconds, exchange, routingKeys, expiration }: Death): FieldTable {
  const entry: FieldEntry[] = [
    { name: 'count', value: { type: 'long', value: 1 } },
    { name: 'reason', value: longstr(reason) },
    { name: 'queue', value: longstr(queue) },
    { name: 'time', value: { type: 'timestamp', value: timeSeconds } },
    { name: 'exchange', value: longstr(exchange) },
    { name: 'routing-keys', value: { type: 'array', value: routingKeys.map(longstr) } },
  ]
  if (expiration !== undefined) entry.push({ name: 'original-expiration', value: longstr(expiration) })
  return entry
}

function summaryHeaders(which: 'first' | 'last', { reason, queue, exchange }: Death): readonly FieldEntry[] {
  return [
    { name: `x-${which}-death-exchange`, value: longstr(exchange) },
    { name: `x-${which}-death-queue`, value: longstr(queue) },
    { name: `x-${which}-death-reason`, value: longstr(reason) },
  ]
}
