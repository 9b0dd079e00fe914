/**
 * A message that waits in `SCHEDULE_QUEUE` for queues that were chosen when it was published (decision 0086). It is
 * addressed to those queues through the default exchange, and headers keep its own address until it is due.
 */
import { type FieldTable, type FieldValue, longstr, tableLookup } from '@warren/codec'
import { DELAY, DELIVER_AT } from './delay-headers.ts'

const PREFIX = `${DELIVER_AT}.`
const EXCHANGE = `${PREFIX}exchange`
const ROUTING_KEY = `${PREFIX}routing-key`
const HIDDEN_KEYS = `${PREFIX}hidden-keys`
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
