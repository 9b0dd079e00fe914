/** Checks a subscription to a stream or a super stream, and reads its `x-stream-*` arguments. */
import { type MessageFilter, parseJmsSelector, parseSqlFilter, selectorBytes } from '@warren/amqp10-codec'
import { type RequiredPermission, whenSettled } from '@warren/auth'
import type { OffsetSpec, QueueHandle } from '@warren/broker'
import { erlangBinary, type FieldTable, type FieldValue, fieldInteger, tableLookup } from '@warren/codec'
import type { ExchangeName, QueueName, RoutingKey } from '@warren/kernel'
import { hashText, parseAgeMs, type QueueRecord, SELECTOR_ARGUMENT } from '@warren/model'
import type { GroupOptions, StreamConsumeOptions } from '@warren/streams'
import { Refusal } from '../node/session-error.ts'
import { openQueue } from '../requests/access.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import type { Grant } from '../requests/grants.ts'

export interface StreamConsumerSpec {
  readonly queue: string
  readonly arguments: FieldTable
  /** For a stream: takes the place of `x-stream-offset`. */
  readonly streamOffset?: OffsetSpec | undefined
  /** For a stream: a message must match all of these, and the filters in `arguments`. */
  readonly messageFilters?: readonly MessageFilter[] | undefined
}

const OFFSET = 'x-stream-offset'
const FILTER = 'x-stream-filter'
const SQL = 'x-stream-filter-sql'
const MATCH_UNFILTERED = 'x-stream-match-unfiltered'
const GROUP = 'x-stream-group'
const NAME_BYTES_MAX = 255
const FILTER_VALUES_MAX = 10_000

/** Opens the queue of a consumer, which has to hold `grants`. For a group on a super stream, that is the first partition. */
export function openConsumedQueue(
  scope: ChannelScope,
  spec: StreamConsumerSpec,
): { readonly queue: QueueHandle; readonly grants: Grant[] } {
  const { grants } = scope.host
  const [first, ...others] = groupPartitions(scope, spec)
  const toExchange = first === undefined ? [] : [grants.authorize('read', 'exchange', spec.queue)]
  const toFirst = grants.authorize('read', 'queue', first ?? spec.queue)
  const toOthers = grants.authorizeAll(others.map(toReadQueue))
  return { queue: openQueue(scope, toFirst), grants: [...toExchange, toFirst, ...toOthers] }
}

function toReadQueue(name: string): RequiredPermission {
  return { access: 'read', kind: 'queue', name }
}

/** Refuses the arguments that a queue would otherwise ignore, although they change what the consumer receives. */
export function refuseStreamArguments(spec: StreamConsumerSpec, { vhost }: QueueRecord): void {
  const hasFilters = spec.messageFilters !== undefined && spec.messageFilters.length > 0
  const argument = hasFilters
    ? SQL
    : [OFFSET, SQL, GROUP].find((name) => tableLookup(spec.arguments, name) !== undefined)
  if (argument === undefined) return
  throw new Refusal({
    kind: 'argumentOfOtherQueueType',
    entity: 'queue',
    name: spec.queue,
    vhost,
    argument,
    queueType: 'classic',
  })
}

/** Adds the grants that a group needs to `grants`, now and whenever its super stream gets a partition. */
export function streamOptions(
  scope: ChannelScope,
  spec: StreamConsumerSpec,
  record: QueueRecord,
  grants: Grant[],
): Omit<StreamConsumeOptions, 'entrySink'> {
  const reader = new ArgumentReader(spec, record.vhost)
  if (tableLookup(spec.arguments, 'x-priority') !== undefined) {
    throw new Refusal({
      kind: 'argumentOfOtherQueueType',
      ...reader.queue,
      argument: 'x-priority',
      queueType: 'stream',
    })
  }
  const filters = [...reader.filter(SQL, parseSqlFilter), ...reader.filter(SELECTOR_ARGUMENT, parseJmsSelector)]
  return {
    start: spec.streamOffset ?? reader.offset(scope.broker.clock.wallMs()),
    filterValues: reader.filterValues(),
    matchesUnfiltered: reader.flag(MATCH_UNFILTERED),
    filters: [...(spec.messageFilters ?? []), ...filters],
    group: groupOptions(scope, reader, groupPartitions(scope, spec), grants),
  }
}

/** The memory of a stream consumer's selector. That of a queue's consumer is charged by the queue's leader. */
export function streamSelectorBytes(consumer: {
  readonly arguments: FieldTable
  readonly record: QueueRecord
}): number {
  const text = tableLookup(consumer.arguments, SELECTOR_ARGUMENT)
  if (text?.type !== 'longstr' || consumer.record.settings.type !== 'stream') return 0
  const filter = parseJmsSelector(text.value)
  return filter.ok ? selectorBytes(text.value, filter.value) : 0
}

/** Empty unless the consumer is in a group, and names a super stream. A queue of the same name takes precedence. */
function groupPartitions({ broker, host }: ChannelScope, spec: StreamConsumerSpec): readonly string[] {
  const { current: metadata } = broker.metadata
  // The names are only looked up.
  if (tableLookup(spec.arguments, GROUP) === undefined || metadata.queue(host.vhost, spec.queue as QueueName)) return []
  return metadata.router.partitionsOf(host.vhost, spec.queue as ExchangeName)?.map(({ name }) => name) ?? []
}

/** `openConsumedQueue` has checked the permissions on `partitions`. */
function groupOptions(
  scope: ChannelScope,
  reader: ArgumentReader,
  partitions: readonly string[],
  grants: Grant[],
): GroupOptions | undefined {
  const { broker, host } = scope
  const { vhost } = host
  const name = reader.name(GROUP)
  const exchange = reader.name('x-dead-letter-exchange') as ExchangeName | undefined // Looked up below.
  const routingKey = reader.name('x-dead-letter-routing-key') as RoutingKey | undefined // Any short text is a key.
  if (name === '') throw reader.invalid(GROUP, 'the name must not be empty')
  if (name === undefined && exchange !== undefined) throw reader.invalid('x-dead-letter-exchange', `needs ${GROUP}`)
  if (name === undefined) return undefined
  if (exchange === undefined && routingKey !== undefined) {
    throw reader.invalid('x-dead-letter-routing-key', 'needs x-dead-letter-exchange')
  }
  if (exchange !== undefined) {
    grants.push(host.grants.authorize('write', 'exchange', exchange))
    if (broker.metadata.current.exchange(vhost, exchange) === undefined) {
      throw new Refusal({ kind: 'notFound', entity: 'exchange', name: exchange, vhost })
    }
  }
  const permitted = new Set(partitions)
  return {
    name,
    superStream: partitions.length > 0 ? (reader.queue.name as ExchangeName) : undefined, // It was found under this name.
    deadLetterExchange: exchange,
    deadLetterRoutingKey: routingKey,
    filterDigest: filterDigest(reader),
    permitted,
    checkRead(names, done) {
      const check = () => host.grants.check(names.filter((each) => !permitted.has(each)).map(toReadQueue))
      whenSettled(host.principal, check, (added) => {
        for (const grant of added.ok ? added.value : []) {
          grants.push(grant)
          permitted.add(grant.name)
        }
        done(added.ok)
      })
    },
  }
}

/** Equal for the same filter values in any order, and the same expressions. A member sends it with each commit. */
function filterDigest(reader: ArgumentReader): string {
  const values = [...new Set(reader.filterValues())].sort()
  const matchesUnfiltered = values.length === 0 || reader.flag(MATCH_UNFILTERED)
  const text = JSON.stringify([values, matchesUnfiltered, reader.text(SQL), reader.text(SELECTOR_ARGUMENT)])
  // One hash has only 32 bits.
  return `${hashText(text)}.${hashText(`${text.length}${text}`)}`
}

class ArgumentReader {
  readonly queue: { readonly entity: 'queue'; readonly name: string; readonly vhost: string }
  readonly #table: FieldTable

  constructor(spec: StreamConsumerSpec, vhost: string) {
    this.queue = { entity: 'queue', name: spec.queue, vhost }
    this.#table = spec.arguments
  }

  invalid(argument: string, problem: string): Refusal {
    return new Refusal({ kind: 'invalidConsumerArgument', ...this.queue, argument, problem })
  }

  text(argument: string): string | undefined {
    const value = tableLookup(this.#table, argument)
    if (value === undefined || value.type === 'longstr') return value?.value
    throw this.#unacceptable(argument, value)
  }

  name(argument: string): string | undefined {
    const text = this.text(argument)
    if (Buffer.byteLength(text ?? '') <= NAME_BYTES_MAX) return text
    throw this.invalid(argument, `longer than ${NAME_BYTES_MAX} bytes`)
  }

  /** Empty if the argument is absent. */
  filter(argument: string, parse: typeof parseSqlFilter): readonly MessageFilter[] {
    const text = this.text(argument)
    const filter = text === undefined ? undefined : parse(text)
    if (filter?.ok === false) throw this.invalid(argument, filter.error)
    return filter === undefined ? [] : [filter.value]
  }

  flag(argument: string): boolean {
    const value = tableLookup(this.#table, argument)
    if (value === undefined || value.type === 'bool') return value?.value === true
    throw this.#unacceptable(argument, value)
  }

  filterValues(): readonly string[] {
    const value = tableLookup(this.#table, FILTER)
    if (value === undefined) return []
    const values = value.type === 'array' ? value.value : [value]
    if (values.length === 0 || values.length > FILTER_VALUES_MAX) {
      throw this.invalid(FILTER, `needs 1 to ${FILTER_VALUES_MAX} values`)
    }
    return values.map((item) => {
      if (item.type !== 'longstr') throw this.#unacceptable(FILTER, item)
      return item.value
    })
  }

  offset(nowMs: number): OffsetSpec {
    const value = tableLookup(this.#table, OFFSET)
    if (value === undefined) return { kind: 'next' }
    const integer = fieldInteger(value)
    if (integer !== undefined) return integer < 0 ? { kind: 'first' } : { kind: 'offset', offset: safe(integer) }
    if (value.type === 'timestamp') return { kind: 'timestamp', timeMs: safe(Number(value.value) * 1000) }
    if (value.type !== 'longstr') throw this.#unacceptable(OFFSET, value)
    const text = value.value
    if (text === 'first' || text === 'last' || text === 'next') return { kind: text }
    const ageMs = parseAgeMs(text)
    if (ageMs !== undefined) return { kind: 'timestamp', timeMs: Math.max(0, nowMs - ageMs) }
    throw this.invalid(OFFSET, `{invalid_stream_offset_arg,{longstr,${erlangBinary(Buffer.from(text))}}}`)
  }

  #unacceptable(argument: string, { type }: FieldValue): Refusal {
    return new Refusal({ kind: 'invalidArgument', ...this.queue, argument, detail: { kind: 'unacceptableType', type } })
  }
}

function safe(value: number | bigint): number {
  return Math.min(Number(value), Number.MAX_SAFE_INTEGER)
}
