/** Rewrites the content of a message for dead-lettering, for redelivery with a count, or for the end of its delay. */
import {
  type ByteWriter,
  contentExchange,
  contentRoutingKey,
  type FieldEntry,
  type FieldTable,
  fieldInteger,
  readAcceptedHeaders,
  readContentHeaders,
  readContentProperties,
  rewriteContent,
  tableLookup,
} from '@warren/codec'
import type { ExchangeName, LogIndex, QueueName, RoutingKey } from '@warren/kernel'
import {
  headersAfterDelay,
  type QueueRecord,
  releasedMessage,
  routedHeaders,
  SCHEDULE_QUEUE,
  withoutHoldingHeaders,
} from '@warren/model'
import type { DeadEnding } from '@warren/queue'
import type { LocatedMessage } from '@warren/storage'
import type { Forwarded } from '../publishing/forwarded-message.ts'
import { type DeathHistory, type DeathReason, withDeath } from './death-record.ts'

export type Content = Omit<LocatedMessage, 'recordStart'>

/** A queue that dead-letters. */
export interface DeadLetterSource {
  readonly record: QueueRecord
  readonly isDeleted: boolean
  /** Schedules the queue's pump, because a message has left or more can be published. */
  scheduleFlush(): void
  /** The content with the annotations that consumers have added. */
  annotated(index: LogIndex, stored: Content): Content
  /** As `QueueMachine.revokeExpiry`. It has no effect once the queue is closed. */
  revokeExpiry(index: LogIndex): void
  /** Counts a dead-lettered message that reached no queue and is dropped. It has not left the queue yet. */
  countUnroutable(index: LogIndex): void
}

export const DEATH_REASONS: Readonly<Record<DeadEnding, DeathReason>> = {
  rejected: 'rejected',
  expired: 'expired',
  overflow: 'maxlen',
  deliveryLimit: 'delivery_limit',
}

/** Where, when and why a message died, and where it is sent. */
export interface DeadLetterFacts extends Forwarded {
  readonly queue: QueueName
  readonly ending: DeadEnding
  readonly timeSeconds: number
  /** Undefined for a message that goes to the retention queue under its original address. */
  readonly exchange: ExchangeName | undefined
  /** Replaces the message's own routing keys, even if it is empty. */
  readonly routingKey: RoutingKey | undefined
  /** The count before this death: see `DeathHistory`. */
  readonly recentDeaths: number
}

/** The routing of a rewritten message. Its content is in the writer that the caller passed. */
export interface DeadLetter extends DeathHistory, Forwarded {
  readonly routingKey: string
  /** The keys of the `CC` header, and the hidden keys. */
  readonly extraKeys: readonly string[]
}

/** Writes the content from `start` to `end` of `source` with its new address and death headers. */
export function writeDeadLetter(
  source: Buffer,
  start: number,
  end: number,
  facts: DeadLetterFacts,
  writer: ByteWriter,
): DeadLetter {
  const properties = readContentProperties(source, start, readAcceptedHeaders)
  // Older versions accepted some malformed properties. Such a message counts as having none.
  const { headers = [], expiration } = properties.ok ? properties.value : {}
  const extraKeys = keysOf(headers, 'CC')
  const before = { headers, recentDeaths: facts.recentDeaths }
  const { headers: known, recentDeaths } = withDeath(before, {
    queue: facts.queue,
    reason: DEATH_REASONS[facts.ending],
    timeSeconds: facts.timeSeconds,
    exchange: contentExchange(source, start),
    routingKeys: [contentRoutingKey(source, start), ...extraKeys],
    expiration,
  })
  const { exchange, routingKey } = facts
  const own = routingKey === undefined ? known : known.filter(({ name }) => name !== 'CC')
  rewriteContent(source, start, end, { exchange, routingKey, headers: own, isWithoutExpiration: true }, writer)
  return {
    routingKey: routingKey ?? contentRoutingKey(source, start),
    extraKeys: routingKey === undefined ? [...extraKeys, ...facts.hiddenKeys] : [],
    hiddenKeys: routingKey === undefined ? facts.hiddenKeys : [],
    isPersistent: facts.isPersistent,
    headers: own.map(withDelayRestored),
    recentDeaths,
  }
}

/** A delayed exchange negates `x-delay` on delivery. For routing it counts again, so that every retry is delayed. */
function withDelayRestored(entry: FieldEntry): FieldEntry {
  const delayMs = entry.name === 'x-delay' ? Number(fieldInteger(entry.value) ?? 0) : 0
  return delayMs < 0 ? { name: entry.name, value: { type: 'double', value: -delayMs } } : entry
}

/** The routing keys in a header such as `CC`. */
export function keysOf(headers: FieldTable, name: string): readonly string[] {
  const value = tableLookup(headers, name)
  return value?.type === 'array' ? value.value.flatMap((key) => (key.type === 'longstr' ? [key.value] : [])) : []
}

const DELIVERY_COUNT = 'x-delivery-count'

/** Writes the content from `start` to `end` of `source` with the header `x-delivery-count`. */
export function writeWithDeliveryCount(
  source: Buffer,
  start: number,
  end: number,
  count: number,
  writer: ByteWriter,
): void {
  const headers = readContentHeaders(source, start, readAcceptedHeaders)
  const others = (headers.ok ? headers.value : []).filter(({ name }) => name !== DELIVERY_COUNT)
  const counted = [...others, { name: DELIVERY_COUNT, value: { type: 'long', value: count } as const }]
  rewriteContent(source, start, end, { headers: counted }, writer)
}

/**
 * Writes the content from `start` to `end` of `source` as a delayed exchange releases it. `currentNames` returns the names
 * that replace its first routing keys, with undefined for a key that stays.
 */
export function writeDueMessage(
  source: Buffer,
  start: number,
  end: number,
  { queue, hiddenKeys, isPersistent, recentDeaths }: Forwarded & Pick<DeadLetterFacts, 'queue' | 'recentDeaths'>,
  writer: ByteWriter,
  currentNames: (stored: FieldTable) => readonly (string | undefined)[] = () => [],
): DeadLetter {
  const read = readContentHeaders(source, start, readAcceptedHeaders)
  const stored = read.ok ? read.value : []
  // A held message is routed by its stored address, and arrives with the one under which it was published.
  const released = queue === SCHEDULE_QUEUE ? releasedMessage(stored) : undefined
  const headers =
    released?.headers ?? headersAfterDelay(queue === SCHEDULE_QUEUE ? withoutHoldingHeaders(stored) : stored)
  rewriteContent(source, start, end, released ?? { headers }, writer)
  const [firstName, ...otherNames] = currentNames(stored)
  const extraKeys = [...keysOf(stored, 'CC').map((key, at) => otherNames[at] ?? key), ...hiddenKeys]
  return {
    routingKey: firstName ?? contentRoutingKey(source, start),
    extraKeys,
    hiddenKeys: released?.hiddenKeys ?? hiddenKeys,
    isPersistent,
    headers: routedHeaders(headers),
    recentDeaths,
  }
}
