/** The letter that tells of a message's death: the message itself, under another address and with that death in its headers. */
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
import { assert, type ExchangeName, type QueueName, type RoutingKey } from '@warren/kernel'
import { keptHeaders, type QueueRecord, routedHeaders } from '@warren/model'
import type { DeadEnding } from '@warren/queue'
import { type DeathHistory, type DeathReason, withDeath } from './death-record.ts'

/** A queue that dead-letters. */
export interface DeadLetterSource {
  readonly record: QueueRecord
  /** Something was written, or let go. */
  mark(): void
}

const REASONS: Readonly<Record<DeadEnding, DeathReason>> = {
  rejected: 'rejected',
  expired: 'expired',
  overflow: 'maxlen',
  deliveryLimit: 'delivery_limit',
}

/** Where and when a message has ended, and where its dead letter goes. */
export interface DeadLetterFacts {
  readonly queue: QueueName
  readonly ending: DeadEnding
  readonly timeSeconds: number
  /** Undefined for one that is kept under the address that it had. */
  readonly exchange: ExchangeName | undefined
  /** In place of the message's own ones; the empty one is one too. */
  readonly routingKey: RoutingKey | undefined
  /** Of the message's own ones, those that its readers are not shown. */
  readonly hiddenKeys: readonly string[]
  /** Before this death; see `DeathHistory`. */
  readonly recentDeaths: number
}

/** How the dead letter is routed; its content lies in the writer that was given. */
export interface DeadLetter extends DeathHistory {
  readonly routingKey: string
  /** Of the header CC, and hidden ones. */
  readonly extraKeys: readonly string[]
  readonly hiddenKeys: readonly string[]
}

/** Writes the dead letter of the content from `start` to `end` of `source`. */
export function writeDeadLetter(
  source: Buffer,
  start: number,
  end: number,
  facts: DeadLetterFacts,
  writer: ByteWriter,
): DeadLetter {
  const properties = readContentProperties(source, start, readAcceptedHeaders)
  assert(properties.ok, 'only well-formed publishes become content')
  const { headers = [], expiration } = properties.value
  const extraKeys = keysOf(headers, 'CC')
  const before = { headers, recentDeaths: facts.recentDeaths }
  const { headers: known, recentDeaths } = withDeath(before, {
    queue: facts.queue,
    reason: REASONS[facts.ending],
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
    headers: own.map(withDelayRestored),
    recentDeaths,
  }
}

/** A delayed exchange negates `x-delay` on delivery. For routing it counts again, so that every retry is delayed. */
function withDelayRestored(entry: FieldEntry): FieldEntry {
  const delayMs = entry.name === 'x-delay' ? Number(fieldInteger(entry.value) ?? 0) : 0
  return delayMs < 0 ? { name: entry.name, value: { type: 'double', value: -delayMs } } : entry
}

/** Those in a header that names more keys. */
function keysOf(headers: FieldTable, name: string): readonly string[] {
  const value = tableLookup(headers, name)
  return value?.type === 'array' ? value.value.flatMap((key) => (key.type === 'longstr' ? [key.value] : [])) : []
}

const DELIVERY_COUNT = 'x-delivery-count'

/** Writes the content from `start` to `end` of `source` with that count in its headers. */
export function writeWithDeliveryCount(
  source: Buffer,
  start: number,
  end: number,
  count: number,
  writer: ByteWriter,
): void {
  const headers = readContentHeaders(source, start, readAcceptedHeaders)
  assert(headers.ok, 'only well-formed publishes become content')
  const others = headers.value.filter(({ name }) => name !== DELIVERY_COUNT)
  const counted = [...others, { name: DELIVERY_COUNT, value: { type: 'long', value: count } as const }]
  rewriteContent(source, start, end, { headers: counted }, writer)
}

/** Writes it from the content from `start` to `end` of `source`. */
/** The message that an exchange has kept until its time has come, as it goes on. */
export function writeDueMessage(
  source: Buffer,
  start: number,
  end: number,
  { hiddenKeys, recentDeaths }: Pick<DeadLetterFacts, 'hiddenKeys' | 'recentDeaths'>,
  writer: ByteWriter,
): DeadLetter {
  const read = readContentHeaders(source, start, readAcceptedHeaders)
  assert(read.ok, 'only well-formed publishes become content')
  const headers = keptHeaders(read.value)
  rewriteContent(source, start, end, { headers }, writer)
  const extraKeys = [...keysOf(headers, 'CC'), ...hiddenKeys]
  return {
    routingKey: contentRoutingKey(source, start),
    extraKeys,
    hiddenKeys,
    headers: routedHeaders(headers),
    recentDeaths,
  }
}
