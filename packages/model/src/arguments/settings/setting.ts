/** A row of `SETTINGS`. Whatever a part of Warren must know about every queue setting is a mandatory field here. */
import type { FeatureFlag } from '../../schema/feature-flags.ts'
import type { OfferedMessage, QueueSettings, QueueType, SettingDormancy } from '../../schema/record.ts'
import type { ValueType } from './value-types.ts'

export interface Setting<Value> extends Readonly<Record<QueueType, TypeSupport>> {
  readonly argument: string
  readonly type: ValueType<Value>
  readonly policy: PolicyKey | undefined
  /**
   * The flag of this release, if it adds the setting. The previous release ignores the argument and refuses the policy key, so
   * both are refused until the flag is enabled.
   */
  readonly flag: FeatureFlag | undefined
  /** A redeclare may give another value, or none. */
  readonly isUncompared?: true
  /**
   * - `none`: the setting does not decide whether a publish is accepted.
   * - `length`: it is a length limit, or says what a full queue does.
   * - `discards`: the open queue confirms some messages without storing them.
   * - `{ refuses }`: a pure rule by which `admittanceOf` refuses single messages. Streams do not apply it.
   */
  readonly admission: 'none' | 'length' | 'discards' | { refuses(value: Value, message: OfferedMessage): boolean }
  /**
   * The setting can remove stored messages, or the queue, so a restore does not apply such a policy to an existing queue.
   * A numeric limit also belongs in `dropLimitsOf` of the package `salvage`, whose test checks that.
   */
  readonly removesMessages: boolean
  readonly dormancy: SettingDormancy
  /** The label that the console shows on a queue with this argument. Undefined if it only refines another setting. */
  readonly label: string | undefined
  /** Undefined if the console's forms do not offer the setting. */
  readonly form: SettingForm | undefined
  /** `same`: a queue loses no feature when it migrates to RabbitMQ. */
  readonly rabbitmq: 'same' | MissingFeature
}

/**
 * How a queue type treats a setting.
 *
 * - `checked`: the argument is validated, and compared on a redeclare.
 * - `unvalidated`, `uncompared`, `unchecked`: the setting applies without the first check, the second, or both.
 * - `ignored`: any value is accepted, and has no effect.
 * - `refused`: a declaration with the argument fails, and the policy key has no effect.
 * - `foreign`: as `refused`, but a policy with the key does not apply to the queue at all, as in RabbitMQ 4.2.
 */
export type TypeSupport = 'checked' | 'unvalidated' | 'uncompared' | 'unchecked' | 'ignored' | 'refused' | 'foreign'

export const ALL_TYPES = { classic: 'checked', quorum: 'checked', stream: 'checked' } as const
export const QUEUES_ONLY = { classic: 'checked', quorum: 'checked', stream: 'refused' } as const

export function isRefused(support: TypeSupport): boolean {
  return support === 'refused' || support === 'foreign'
}

export function isApplied(support: TypeSupport): boolean {
  return support !== 'ignored' && !isRefused(support)
}

export const TARGET_GROUP_SIZE_KEY = 'target-group-size'
/** A key that only the result of `appliedDefinition` has. It makes `overflow` take precedence over `x-overflow`. */
export const OVERRIDES_OVERFLOW = 'overrides-x-overflow'
/** A key that only the result of `Policy.appliedTo` has: a `delivery-limit` that must not discard messages (CLASSICLIMIT-1). */
export const SAFE_DELIVERY_LIMIT = 'safe-delivery-limit'

export interface PolicyKey {
  readonly key: string
  /** The error for an invalid value. A string completes "VALUE is not a valid ...". */
  readonly invalid: string | ((value: string, key: string) => string)
  /** A policy with this key is refused until this flag is enabled. By default it is the flag of the setting. */
  readonly flag?: FeatureFlag
  /** Present if an operator policy may set the key. */
  readonly operator?: {
    readonly flag?: FeatureFlag
    /** Combines the numbers of a policy and an operator policy. By default the smaller one wins. */
    readonly merge?: (own: number, operator: number) => number
    /** For a number that has several notations. The value with the smaller number wins. */
    readonly numberOf?: (value: unknown) => number | undefined
  }
}

interface SettingForm {
  readonly title: string
  /** Selects the input field and its units. A type from `oneOf` gets a list of its choices. */
  readonly kind: 'duration' | 'count' | 'bytes' | 'text' | 'yes' | 'number'
  readonly help: string
  /** The help in the form for streams, which offers a setting of both queues and streams only if it has this text. */
  readonly streamHelp?: string
}

/** A migration to RabbitMQ reports the feature as lost for each queue that has the setting. */
export interface MissingFeature {
  /** The name of the feature, followed by its argument in parentheses. */
  readonly lacks: string
  /** The case in which RabbitMQ does have the feature. */
  readonly except?: 'quorumQueues' | 'quorumQueuesSince4.3' | 'quorumQueuesSince4.4' | 'deduplicationPlugin'
  /** For a setting that can have a value without being in effect. */
  readonly isInEffect?: (settings: QueueSettings) => boolean
}

export function mustBe(choices: string): PolicyKey['invalid'] {
  return (value, key) => `${key} must be ${choices}, got ${value}`
}

export function mustBePositive(value: string, key: string): string {
  return `${key} takes an integer greater than 0, ${value} given`
}
