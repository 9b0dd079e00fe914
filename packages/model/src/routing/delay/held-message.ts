/**
 * A message that waits in `SCHEDULE_QUEUE` for queues that were chosen when it was published (decision 0086). It is
 * addressed to those queues through the default exchange, and headers keep its own address until it is due.
 *
 * HELD-1 A message that waits for a queue follows it through a rename, even if the old name is forgotten or reused. Only
 * if that queue has been deleted does the message go to the queue that has the name then.
 */
import { type FieldTable, type FieldValue, fieldInteger, longstr, tableLookup } from '@warren/codec'
import type { QueueUid } from '@warren/kernel'
import type { QueueRecord } from '../../schema/record.ts'
import { DELAY, DELIVER_AT } from './delay-headers.ts'

const PREFIX = `${DELIVER_AT}.`
const EXCHANGE = `${PREFIX}exchange`
const ROUTING_KEY = `${PREFIX}routing-key`
const HIDDEN_KEYS = `${PREFIX}hidden-keys`
/** The uid of the schedule, and then those of the queues that the routing key and the keys of CC name, in that order. */
const QUEUE_UIDS = `${PREFIX}queues`
const OWN_HEADER = `${PREFIX}header.`
/** These would change the targets or the delay, so they are renamed while the message waits. */
const ACTIVE_HEADERS: readonly string[] = ['CC', DELAY, DELIVER_AT]

export interface AddressedMessage {
  readonly exchange: string
  readonly routingKey: string
  readonly headers: FieldTable
  /** The keys of the BCC header, which is not stored. */
  readonly hiddenKeys: readonly string[]
}

/** The form in which `message` waits for `queues` until `dueMs`. */
export function heldMessage(message: AddressedMessage, queues: readonly string[], dueMs: number): AddressedMessage {
  const [first = '', ...others] = queues
  const own = withoutHoldingHeaders(message.headers).map(({ name, value }) => ({
    name: ACTIVE_HEADERS.includes(name) ? OWN_HEADER + name : name,
    value,
  }))
  const headers: FieldTable = [
    ...own,
    { name: EXCHANGE, value: longstr(message.exchange) },
    { name: ROUTING_KEY, value: longstr(message.routingKey) },
    ...(message.hiddenKeys.length === 0 ? [] : [{ name: HIDDEN_KEYS, value: arrayOf(message.hiddenKeys) }]),
    ...(others.length === 0 ? [] : [{ name: 'CC', value: arrayOf(others) }]),
    { name: DELIVER_AT, value: { type: 'long', value: dueMs } },
  ]
  return { exchange: '', routingKey: first, headers, hiddenKeys: [] }
}

/** HELD-1. The header for a message in `schedule` whose first routing keys name `queues`. */
export function queueUidsHeader(schedule: QueueUid, queues: readonly QueueRecord[]): FieldTable[number] {
  const uids = [schedule, ...queues.map(({ uid }) => uid)]
  return { name: QUEUE_UIDS, value: { type: 'array', value: uids.map((uid) => ({ type: 'long', value: uid })) } }
}

/**
 * The queues of a `queueUidsHeader`. A message that was restored from a backup is in another schedule, and has none,
 * because its uids may stand for other queues in this cluster.
 */
export function addressedQueueUids(headers: FieldTable, schedule: QueueUid): readonly QueueUid[] {
  const header = tableLookup(headers, QUEUE_UIDS)
  const [first, ...uids] = header?.type === 'array' ? header.value.map((uid) => Number(fieldInteger(uid))) : []
  return first === schedule ? (uids as QueueUid[]) : [] // Only the broker sets this header.
}

/** The message as it was published. Undefined unless the headers are those of a `heldMessage`. */
export function releasedMessage(held: FieldTable): AddressedMessage | undefined {
  const exchange = tableLookup(held, EXCHANGE)
  const routingKey = tableLookup(held, ROUTING_KEY)
  if (exchange?.type !== 'longstr' || routingKey?.type !== 'longstr') return undefined

  const headers = held.flatMap(({ name, value }) => {
    if (name.startsWith(OWN_HEADER)) return { name: name.slice(OWN_HEADER.length), value }
    return name.startsWith(PREFIX) || ACTIVE_HEADERS.includes(name) ? [] : { name, value }
  })
  const hidden = tableLookup(held, HIDDEN_KEYS)
  const keys = hidden?.type === 'array' ? hidden.value : []
  const hiddenKeys = keys.flatMap((key) => (key.type === 'longstr' ? key.value : []))
  return { exchange: exchange.value, routingKey: routingKey.value, headers, hiddenKeys }
}

/** A publisher must not set these headers, or it could give its message an address that it may not use. */
export function withoutHoldingHeaders(headers: FieldTable): FieldTable {
  return headers.filter(({ name }) => !name.startsWith(PREFIX))
}

function arrayOf(texts: readonly string[]): FieldValue {
  return { type: 'array', value: texts.map((text) => longstr(text)) }
}
