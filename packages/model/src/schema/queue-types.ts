/**
 * The queue types, and their differences apart from `SETTINGS`. Code asks this table for a property instead of comparing
 * the type's name, so that a new type is a new row. The values follow RabbitMQ 3.10.
 */
import type { PolicyTarget, QueueRecord, QueueType } from './record.ts'

interface QueueTypeRules {
  /**
   * `policy`: the queue has the mirrors that its policy asks for, if any. `majority`: it has a fixed group of replicas,
   * and confirms only what a majority of them has stored.
   */
  readonly replication: 'policy' | 'majority'
  /** The queue cannot be transient, exclusive or auto-delete, and it stores transient messages as persistent ones. */
  readonly isAlwaysDurable: boolean
  /** Messages carry `x-delivery-count` even if the queue has no delivery limit. */
  readonly countsDeliveries: boolean
  /** Messages have priorities without any argument, and consumer priority picks the active consumer. */
  readonly hasBuiltInPriorities: boolean
  readonly policies: {
    /** The `apply-to` value that selects only this type. */
    readonly target: PolicyTarget
    /** The keys without a row in `SETTINGS` that are `foreign` to this type (`TypeSupport`). */
    readonly foreignKeys: readonly string[]
  }
  readonly allows: {
    readonly serverNaming: boolean
    /** Where this is false, the `exclusive` flag of a consumer is ignored. */
    readonly exclusiveConsumers: boolean
    /** Consuming on a channel that has a global prefetch limit. */
    readonly globalPrefetch: boolean
    /** Deleting with `if-unused` or `if-empty`. */
    readonly conditionalDelete: boolean
  }
}

export const QUEUE_TYPES: Readonly<Record<QueueType, QueueTypeRules>> = {
  classic: {
    replication: 'policy',
    isAlwaysDurable: false,
    countsDeliveries: false,
    hasBuiltInPriorities: false,
    policies: {
      target: 'classic_queues',
      foreignKeys: ['target-group-size'],
    },
    allows: { serverNaming: true, exclusiveConsumers: true, globalPrefetch: true, conditionalDelete: true },
  },
  quorum: {
    replication: 'majority',
    isAlwaysDurable: true,
    countsDeliveries: true,
    hasBuiltInPriorities: true,
    policies: {
      target: 'quorum_queues',
      foreignKeys: ['ha-mode'],
    },
    allows: { serverNaming: false, exclusiveConsumers: false, globalPrefetch: false, conditionalDelete: false },
  },
  stream: {
    replication: 'majority',
    isAlwaysDurable: true,
    countsDeliveries: false,
    hasBuiltInPriorities: false,
    policies: { target: 'streams', foreignKeys: ['ha-mode', 'target-group-size'] },
    // A stream accepts `if-unused` and `if-empty`, and ignores them.
    allows: { serverNaming: false, exclusiveConsumers: false, globalPrefetch: false, conditionalDelete: true },
  },
}

export const QUEUE_TYPE_NAMES = Object.keys(QUEUE_TYPES) as readonly QueueType[]

export function isQueueType(name: unknown): name is QueueType {
  return QUEUE_TYPE_NAMES.some((type) => type === name)
}

/** A stream has its own log and replication, and none of the machinery of the other queue types. */
export function isStream({ settings }: Pick<QueueRecord, 'settings'>): boolean {
  return settings.stream !== undefined
}

/** Whether the queue has a fixed group of replicas, which operators change, and needs a majority of it to confirm. */
export function needsMajority({ settings }: Pick<QueueRecord, 'settings'>): boolean {
  return QUEUE_TYPES[settings.type].replication === 'majority'
}
