/**
 * A super stream is a direct exchange with the argument `x-super-stream`. Its partitions are the bound streams, ordered
 * by the binding argument `x-stream-partition-order`. A message with the header `x-stream-key` goes to the partition that
 * RabbitMQ's stream clients choose for that key. Other messages are routed by their routing key.
 */
import { type FieldValue, fieldInteger, tableLookup } from '@warren/codec'
import type { QueueName } from '@warren/kernel'
import { isStream } from '../../schema/queue-types.ts'
import type { ExchangeRecord } from '../../schema/record.ts'
import type { BindingNode, Matcher, QueueNode, RouteVisitor } from '../graph/node.ts'
import { DirectMatcher } from './direct-matcher.ts'
import { murmurHash3 } from './text-hash.ts'

export const SUPER_STREAM_ARGUMENT = 'x-super-stream'
export const PARTITION_ORDER_ARGUMENT = 'x-stream-partition-order'
/**
 * The binding of a partition that was added later has the number of partitions before and after that addition. It is
 * ignored until the last partition of the addition is bound, so that keys move only once.
 */
export const PARTITIONS_BEFORE_ARGUMENT = 'x-stream-partitions-before'
export const PARTITIONS_AFTER_ARGUMENT = 'x-stream-partitions-after'
export const STREAM_KEY_HEADER = 'x-stream-key'
/** The seed of RabbitMQ's Java, Go, .NET and JavaScript stream clients. */
const HASH_SEED = 104_729

export interface StreamPartition {
  readonly name: QueueName
  readonly bindingKey: string
  /** For an added partition: the index of the partition that had its keys before. */
  readonly parent: number | undefined
}

export function isSuperStream(record: ExchangeRecord): boolean {
  const value = tableLookup(record.arguments, SUPER_STREAM_ARGUMENT)
  const isSet = value?.type === 'bool' ? value.value : value?.type === 'longstr' && value.value === 'true'
  return isSet && record.type === 'direct'
}

export class SuperStreamMatcher implements Matcher {
  readonly ignoresKey = false
  readonly isCacheable = false
  readonly #direct = new DirectMatcher()
  /** Computed on first use after a change. */
  #ordered: readonly BindingNode[] | undefined = undefined

  add(binding: BindingNode): void {
    this.#direct.add(binding)
    this.#ordered = undefined
  }

  remove(binding: BindingNode): void {
    this.#direct.remove(binding)
    this.#ordered = undefined
  }

  bindings(): readonly BindingNode[] {
    return this.#direct.bindings()
  }

  match(key: string, visitor: RouteVisitor): void {
    const streamKey = keyBytes(visitor.headers().get(STREAM_KEY_HEADER))
    this.#ordered ??= orderedPartitions(this.bindings())
    const chosen = streamKey && this.#ordered[murmurHash3(streamKey, HASH_SEED) % this.#ordered.length]
    if (chosen === undefined) this.#direct.match(key, visitor)
    else visitor.reach(chosen.target)
  }

  partitions(): readonly StreamPartition[] {
    this.#ordered ??= orderedPartitions(this.bindings())
    // The order differs from the index once a partition has been deleted.
    const indexes = new Map(this.#ordered.map((binding, index) => [orderOf(binding), index]))
    return this.#ordered.map((binding) => {
      const before = integerArgument(binding, PARTITIONS_BEFORE_ARGUMENT) ?? 0
      const order = orderOf(binding)
      return {
        name: (binding.target as QueueNode).record.name, // `orderedPartitions` keeps only streams.
        bindingKey: binding.record.routingKey,
        parent: before > 0 && before <= order ? indexes.get(order % before) : undefined,
      }
    })
  }
}

/** An integer key is hashed as its digits, because stream clients hash text. */
function keyBytes(value: FieldValue | undefined): Uint8Array | undefined {
  if (value?.type === 'longstr') return value.bytes ?? Buffer.from(value.value)
  if (value?.type === 'binary') return value.value
  const integer = value === undefined ? undefined : fieldInteger(value)
  return integer === undefined ? undefined : Buffer.from(String(integer))
}

/** Bindings without an order come last. Ties are broken by name, so that all nodes agree. */
function orderedPartitions(bindings: readonly BindingNode[]): readonly BindingNode[] {
  const nameOf = ({ record }: BindingNode): string => `${record.destination.name}\0${record.routingKey}`
  const sorted = bindings
    .filter(({ target }) => target.kind === 'queue' && isStream(target.record))
    .sort((one, other) => orderOf(one) - orderOf(other) || (nameOf(one) < nameOf(other) ? -1 : 1))
  const visited = new Set<unknown>()
  const distinct = sorted.filter(({ target }) => !visited.has(target) && visited.add(target))
  // Counting alone would not do: deleting one partition would hide all added ones, with their unread messages.
  const lastOrder = distinct.map(orderOf).findLast((order) => order !== Number.MAX_VALUE) ?? 0
  const total = Math.max(distinct.length, lastOrder + 1)
  return distinct.filter((binding) => (integerArgument(binding, PARTITIONS_AFTER_ARGUMENT) ?? 0) <= total)
}

function orderOf(binding: BindingNode): number {
  return integerArgument(binding, PARTITION_ORDER_ARGUMENT) ?? Number.MAX_VALUE
}

/** Some tools, and definitions in JSON, give the number as text. */
function integerArgument({ record }: BindingNode, name: string): number | undefined {
  const value = tableLookup(record.arguments, name)
  const number = Number(value?.type === 'longstr' ? value.value : value && fieldInteger(value))
  return Number.isSafeInteger(number) ? number : undefined
}
