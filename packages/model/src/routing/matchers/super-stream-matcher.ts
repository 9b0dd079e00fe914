/**
 * A super stream is a direct exchange that has the argument `x-super-stream`, or a stream bound with the argument
 * `x-stream-partition-order`: the Kubernetes topology operator sets only the latter. Its partitions are the bound streams,
 * in that order. A message with the header `x-stream-key` goes to the partition that RabbitMQ's stream clients choose for
 * that key. Other messages are routed by their routing key.
 */
import { type FieldValue, fieldInteger, tableLookup } from '@warren/codec'
import type { QueueName } from '@warren/kernel'
import { isStream } from '../../schema/queue-types.ts'
import type { ExchangeRecord } from '../../schema/record.ts'
import type { BindingNode, ExchangeNode, Matcher, QueueNode, RouteVisitor } from '../graph/node.ts'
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

export function hasSuperStreamArgument(record: ExchangeRecord): boolean {
  const value = tableLookup(record.arguments, SUPER_STREAM_ARGUMENT)
  const isSet = value?.type === 'bool' ? value.value : value?.type === 'longstr' && value.value === 'true'
  return isSet && record.type === 'direct'
}

/** A direct exchange gets a `SuperStreamMatcher` with the first such binding, so that other exchanges pay nothing. */
export function hasPartitionOrder(binding: BindingNode): boolean {
  return integerArgument(binding, PARTITION_ORDER_ARGUMENT) !== undefined
}

export function routesByStreamKey({ matcher }: ExchangeNode): boolean {
  return matcher instanceof SuperStreamMatcher && matcher.hashedBindings() !== undefined
}

export class SuperStreamMatcher implements Matcher {
  readonly ignoresKey = false
  readonly isCacheable = false
  readonly #hasArgument: boolean
  readonly #direct: Matcher
  /** Computed on first use after a change. */
  #ordered: readonly BindingNode[] | undefined = undefined
  #distinct: readonly BindingNode[] | undefined = undefined

  constructor(hasArgument: boolean, direct: Matcher) {
    this.#hasArgument = hasArgument
    this.#direct = direct
  }

  /** Depends only on the present bindings, so that a node that has restored a snapshot agrees with the others. */
  get isSuperStream(): boolean {
    if (this.#hasArgument) return true
    this.#ordered ??= orderedPartitions(this.bindings())
    const first = this.#ordered[0]
    return first !== undefined && hasPartitionOrder(first)
  }

  add(binding: BindingNode): void {
    this.#direct.add(binding)
    this.#ordered = this.#distinct = undefined
  }

  remove(binding: BindingNode): void {
    this.#direct.remove(binding)
    this.#ordered = this.#distinct = undefined
  }

  discard(): void {
    this.#direct.discard?.()
  }

  bindings(): readonly BindingNode[] {
    return this.#direct.bindings()
  }

  match(key: string, visitor: RouteVisitor): void {
    const streamKey = keyBytes(visitor.headers().get(STREAM_KEY_HEADER))
    const hashed = streamKey && this.hashedBindings()
    const chosen = streamKey && hashed?.[murmurHash3(streamKey, HASH_SEED) % hashed.length]
    if (chosen === undefined) this.#direct.match(key, visitor)
    else visitor.reach(chosen.target)
  }

  /** The list that keys are hashed over, if any. */
  hashedBindings(): readonly BindingNode[] | undefined {
    this.#ordered ??= orderedPartitions(this.bindings())
    return this.isSuperStream ? this.#ordered : undefined
  }

  /** Each stream once. */
  partitions(): readonly StreamPartition[] {
    const distinct = this.#distinctBindings()
    // The order differs from the index once a partition has been deleted.
    const indexes = new Map(distinct.map((binding, index) => [orderOf(binding), index]))
    return distinct.map((binding) => {
      const before = integerArgument(binding, PARTITIONS_BEFORE_ARGUMENT) ?? 0
      const order = orderOf(binding)
      return {
        name: (binding.target as QueueNode).record.name, // `orderedPartitions` keeps only streams.
        bindingKey: binding.record.routingKey,
        parent: before > 0 && before <= order ? indexes.get(order % before) : undefined,
      }
    })
  }

  #distinctBindings(): readonly BindingNode[] {
    this.#distinct ??= firstOfEachStream(orderedPartitions(this.bindings()))
    return this.#distinct
  }
}

function firstOfEachStream(bindings: readonly BindingNode[]): readonly BindingNode[] {
  const visited = new Set<unknown>()
  return bindings.filter(({ target }) => !visited.has(target) && visited.add(target))
}

/** An integer key is hashed as its digits, because stream clients hash text. */
function keyBytes(value: FieldValue | undefined): Uint8Array | undefined {
  if (value?.type === 'longstr') return value.bytes ?? Buffer.from(value.value)
  if (value?.type === 'binary') return value.value
  const integer = value === undefined ? undefined : fieldInteger(value)
  return integer === undefined ? undefined : Buffer.from(String(integer))
}

/**
 * The bindings to streams, as stream clients get them and hash over them: a stream that is bound twice counts twice.
 * Bindings without an order come last. Ties are broken by name, so that all nodes agree.
 */
export function orderedPartitions(bindings: readonly BindingNode[]): readonly BindingNode[] {
  const nameOf = ({ record }: BindingNode): string => `${record.destination.name}\0${record.routingKey}`
  const sorted = bindings
    .filter(({ target }) => target.kind === 'queue' && isStream(target.record))
    .sort((one, other) => orderOf(one) - orderOf(other) || (nameOf(one) < nameOf(other) ? -1 : 1))
  // Counting alone would not do: deleting one partition would hide all added ones, with their unread messages.
  const lastOrder = sorted.map(orderOf).findLast((order) => order !== Number.MAX_VALUE) ?? 0
  const total = Math.max(new Set(sorted.map(({ target }) => target)).size, lastOrder + 1)
  return sorted.filter((binding) => (integerArgument(binding, PARTITIONS_AFTER_ARGUMENT) ?? 0) <= total)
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
