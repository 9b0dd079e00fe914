/** The arguments of an `x-transactional` exchange, and the headers of the messages that are published to it. */
import { type FieldTable, type FieldValue, fieldInteger, tableLookup } from '@warren/codec'
import { type ExchangeName, fail, ok, type QueueName, type Result, type RoutingKey } from '@warren/kernel'
import { COMMIT_QUEUE, NAME_BYTES_MAX, servedResource } from '../schema/names.ts'
import type { ExchangeRecord } from '../schema/record.ts'

export const TRANSACTION_ID = 'x-transaction-id'
export const TRANSACTION_OUTCOME = 'x-transaction-outcome'
const CHECK_QUEUE = 'x-check-queue'
const DEAD_LETTER_EXCHANGE = 'x-dead-letter-exchange'
const DEAD_LETTER_ROUTING_KEY = 'x-dead-letter-routing-key'

/** Only the broker decides `dead-letter`, after the last check. */
export type TransactionOutcome = 'commit' | 'rollback' | 'dead-letter'

export interface TransactionHeaders {
  readonly id: string
  /** Undefined for a message of the transaction. */
  readonly outcome: TransactionOutcome | undefined
}

export interface TransactionSettings {
  readonly checkQueue: QueueName
  readonly checkAfterMs: number
  readonly checkIntervalMs: number
  readonly checksMax: number
  readonly decisionTtlMs: number
  readonly decisionsMax: number
  readonly deadLetterExchange: ExchangeName | undefined
  readonly deadLetterRoutingKey: RoutingKey | undefined
}

const YEAR_MS = 366 * 24 * 3_600_000
/** The default and the maximum. The defaults of the checks are RocketMQ's. A decision takes about 300 bytes. */
const NUMBERS = {
  'x-check-after': [6_000, YEAR_MS],
  'x-check-interval': [30_000, YEAR_MS],
  'x-check-limit': [15, 1_000_000],
  'x-decision-ttl': [3_600_000, YEAR_MS],
  'x-decision-limit': [250_000, 4_000_000],
} as const

/** The arguments must have passed `transactionalProblem`. */
export function transactionSettings(declared: FieldTable): TransactionSettings {
  const number = (name: keyof typeof NUMBERS): number => numberOf(tableLookup(declared, name)) ?? NUMBERS[name][0]
  const text = (name: string): string | undefined => nameOf(tableLookup(declared, name))
  return {
    checkQueue: (text(CHECK_QUEUE) ?? '') as QueueName, // The names are only looked up.
    checkAfterMs: number('x-check-after'),
    checkIntervalMs: number('x-check-interval'),
    checksMax: number('x-check-limit'),
    decisionTtlMs: number('x-decision-ttl'),
    decisionsMax: number('x-decision-limit'),
    deadLetterExchange: text(DEAD_LETTER_EXCHANGE) as ExchangeName | undefined,
    deadLetterRoutingKey: text(DEAD_LETTER_ROUTING_KEY) as RoutingKey | undefined,
  }
}

/** Why a transactional exchange cannot be declared like this. */
export function transactionalProblem(
  exchange: Pick<ExchangeRecord, 'name' | 'durable' | 'autoDelete' | 'arguments'>,
): string | undefined {
  const declared = exchange.arguments
  if (!exchange.durable || exchange.autoDelete)
    return 'a transactional exchange must be durable and not auto-delete, because its transactions are deleted with it'
  if ((nameOf(tableLookup(declared, CHECK_QUEUE)) ?? '') === '')
    return `Missing or invalid argument, '${CHECK_QUEUE}' must be the name of a queue`
  for (const name of [DEAD_LETTER_EXCHANGE, DEAD_LETTER_ROUTING_KEY]) {
    const value = tableLookup(declared, name)
    if (value !== undefined && nameOf(value) === undefined)
      return `Invalid argument, '${name}' must be a string of at most ${NAME_BYTES_MAX} bytes`
  }
  if (nameOf(tableLookup(declared, DEAD_LETTER_EXCHANGE)) === exchange.name)
    return `Invalid argument, '${DEAD_LETTER_EXCHANGE}' must be another exchange`
  for (const [name, [fallback, max]] of Object.entries(NUMBERS)) {
    const value = tableLookup(declared, name)
    const number = value === undefined ? fallback : (numberOf(value) ?? 0)
    if (number < 1 || number > max) return `Invalid argument, '${name}' must be an integer from 1 to ${max}`
  }
  return undefined
}

/**
 * How a message has reached the exchange. `indirect`: through another exchange or by dead-lettering, so its publisher may
 * lack the write permission. `stored`: the broker has accepted or written it before.
 */
export type TransactionOrigin = 'direct' | 'indirect' | 'stored'

/** For a message that was published to `exchange`, and has reached the internal queue of a transactional exchange. */
export function transactionOrigin(queue: QueueName, exchange: string): TransactionOrigin {
  return queue === COMMIT_QUEUE || servedResource(queue)?.name === exchange ? 'direct' : 'indirect'
}

/** Fails with a text that names the header. */
export function readTransactionHeaders(
  header: (name: string) => FieldValue | undefined,
  bodyBytes: number,
  origin: TransactionOrigin,
): Result<TransactionHeaders, string> {
  const given = header(TRANSACTION_ID)
  if (given === undefined) return fail(`missing header ${TRANSACTION_ID}, which a transactional exchange requires`)
  const id = nameOf(given) ?? ''
  if (id === '') return fail(`invalid header ${TRANSACTION_ID}: expected a string of 1 to ${NAME_BYTES_MAX} bytes`)
  const decision = header(TRANSACTION_OUTCOME)
  if (decision === undefined) return ok({ id, outcome: undefined })
  const outcome = nameOf(decision)
  if (outcome !== 'commit' && outcome !== 'rollback' && !(origin === 'stored' && outcome === 'dead-letter'))
    return fail(`invalid header ${TRANSACTION_OUTCOME}: expected 'commit' or 'rollback'`)
  if (origin === 'indirect')
    return fail(
      `a message with the header ${TRANSACTION_OUTCOME} must be published to the transactional exchange itself`,
    )
  if (bodyBytes > 0) return fail(`a message with the header ${TRANSACTION_OUTCOME} must have an empty body`)
  return ok({ id, outcome })
}

function nameOf(value: FieldValue | undefined): string | undefined {
  if (value?.type !== 'longstr' || value.bytes !== undefined) return undefined
  return Buffer.byteLength(value.value) <= NAME_BYTES_MAX ? value.value : undefined
}

function numberOf(value: FieldValue | undefined): number | undefined {
  const integer = value === undefined ? undefined : fieldInteger(value)
  return integer === undefined ? undefined : Number(integer)
}
