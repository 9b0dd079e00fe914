/**
 * The expected refusals of commands. They are part of the replicated outcome, and carry every value that their text
 * needs.
 */

import type { FieldValue } from '@warren/codec'
import type { NodeName, QueueUid } from '@warren/kernel'
import type { JsonValue } from './json-value.ts'
import type { QueueType } from './record.ts'

type EntityKind = 'exchange' | 'queue'

/** Identifies an exchange or queue in an error text: `queue 'q' in vhost '/'`. */
export interface EntityFacts {
  readonly entity: EntityKind
  readonly name: string
  readonly vhost: string
}

/** Why a queue argument is refused; the text is RabbitMQ's `<detail>`. */
export type ArgumentDetail =
  | { readonly kind: 'negative'; readonly value: string }
  | { readonly kind: 'zero' }
  | { readonly kind: 'tooLarge'; readonly value: string }
  | { readonly kind: 'maxExceeded'; readonly value: string }
  | { readonly kind: 'expectedInteger'; readonly type: string }
  | { readonly kind: 'unacceptableType'; readonly type: string }
  | { readonly kind: 'invalidOverflow' }
  | { readonly kind: 'routingKeyButNoDlx' }
  | { readonly kind: 'unsupportedMode'; readonly value: string }
  | { readonly kind: 'unsupportedVersion'; readonly value: string }
  | { readonly kind: 'unsupportedPriorities'; readonly value: string }
  | { readonly kind: 'unsupportedQueueType'; readonly value: string }
  | { readonly kind: 'invalidLocator' }
  | { readonly kind: 'invalidStrategy' }
  | { readonly kind: 'notOneOf'; readonly value: string; readonly choices: readonly string[] }
  | { readonly kind: 'unsupportedRetryType'; readonly value: string }
  | { readonly kind: 'invalidGroupKey' | 'invalidFilter'; readonly reason: string }
  | { readonly kind: 'invalidTraceRate'; readonly type: string }
  | { readonly kind: 'invalidDeliveryRate' }
  | { readonly kind: 'invalidMaxAge' }
  | { readonly kind: 'segmentTooLarge' }
  | { readonly kind: 'invalidFilterSize' }
  | { readonly kind: 'streamConversion' }

/** The command breaks a limit, or cannot be encoded. It was not proposed. `field` and `problem` form one sentence. */
export interface InvalidCommand {
  readonly kind: 'invalidCommand'
  readonly field: string
  readonly problem: string
}

export type DomainError =
  | InvalidCommand
  // Existence.
  | ({ readonly kind: 'notFound' } & EntityFacts)
  | { readonly kind: 'noSuchVhost'; readonly vhost: string }
  | { readonly kind: 'vhostExists'; readonly vhost: string }
  | { readonly kind: 'noSuchUser'; readonly user: string }
  | { readonly kind: 'userExists'; readonly user: string }
  // Declare, delete, bind.
  | { readonly kind: 'unknownExchangeType'; readonly type: string }
  | { readonly kind: 'defaultExchange' }
  | { readonly kind: 'reservedPrefix'; readonly entity: EntityKind; readonly name: string }
  | { readonly kind: 'systemExchange'; readonly name: string; readonly vhost: string }
  | ({ readonly kind: 'inUse' } & EntityFacts)
  | ({ readonly kind: 'notEmpty' } & EntityFacts)
  /** `received` or `current` is absent when that side has no such argument. */
  | ({
      readonly kind: 'inequivalentArgument'
      readonly argument: string
      readonly received: FieldValue | undefined
      readonly current: FieldValue | undefined
    } & EntityFacts)
  /** alternate-exchange or x-dead-letter-exchange is not a string. */
  | ({ readonly kind: 'invalidArgumentType'; readonly argument: string; readonly type: string } & EntityFacts)
  | ({ readonly kind: 'invalidArgument'; readonly argument: string; readonly detail: ArgumentDetail } & EntityFacts)
  /** The argument belongs to another queue type. */
  | ({
      readonly kind: 'argumentOfOtherQueueType'
      readonly argument: string
      readonly queueType: QueueType
    } & EntityFacts)
  /** The queue's type does not allow the property, for example `non-durable`. */
  | ({ readonly kind: 'invalidQueueProperty'; readonly property: string } & EntityFacts)
  /** Queues of this type must be named by the client. */
  | { readonly kind: 'serverNamedQueue'; readonly queueType: QueueType }
  | { readonly kind: 'invalidXMatch'; readonly value: FieldValue }
  /** The binding is not valid for an `x-local-random` exchange. */
  | { readonly kind: 'invalidLocalBinding'; readonly problem: LocalBindingProblem; readonly key: string }
  | { readonly kind: 'invalidWeight'; readonly problem: 'notInteger' | 'notPositive'; readonly key: string }
  | { readonly kind: 'twoHashArguments' }
  | { readonly kind: 'invalidHashProperty'; readonly property: string }
  | { readonly kind: 'invalidHistoryLength'; readonly value: FieldValue }
  | { readonly kind: 'invalidDelayedType'; readonly type: string | undefined }
  | { readonly kind: 'invalidTransactionalExchange'; readonly problem: string }
  | CacheArgumentProblem
  | { readonly kind: 'resourceLocked'; readonly queue: string; readonly vhost: string }
  | { readonly kind: 'homeNodeDown'; readonly node: NodeName; readonly queue: string; readonly vhost: string }
  /** Another queue already has the requested name. */
  | { readonly kind: 'queueExists'; readonly queue: string; readonly vhost: string }
  | { readonly kind: 'queueLimitReached'; readonly queue: string; readonly vhost: string; readonly max: number }
  /** A limit or switch in the configuration of the proposing node. The command was not proposed. */
  | { readonly kind: 'refusedByConfiguration'; readonly text: string }
  // Permissions.
  | ({
      readonly kind: 'accessRefused'
      readonly access: 'configure' | 'write' | 'read'
      readonly user: string
      readonly reason?: string
    } & EntityFacts)
  | {
      readonly kind: 'topicAccessRefused'
      readonly reason?: string
      readonly routingKey: string
      readonly exchange: string
      readonly vhost: string
      readonly user: string
    }
  | { readonly kind: 'invalidRegex'; readonly pattern: string; readonly reason: string }
  // Mirrors.
  | { readonly kind: 'noSuchQueue'; readonly uid: QueueUid }
  | {
      readonly kind: 'staleEpoch'
      readonly queue: string
      readonly vhost: string
      readonly recorded: number
      readonly received: number
    }
  | { readonly kind: 'notMirror'; readonly node: NodeName; readonly queue: string; readonly vhost: string }
  /** The mirrors have changed since the leader reported one as in sync. */
  | { readonly kind: 'mirrorsChanged'; readonly queue: string; readonly vhost: string }
  | { readonly kind: 'notSynchronised'; readonly node: NodeName; readonly queue: string; readonly vhost: string }
  | { readonly kind: 'nodeNotRunning'; readonly node: NodeName }
  /** The queue's only replica cannot be removed. */
  | { readonly kind: 'lastReplica'; readonly node: NodeName; readonly queue: string; readonly vhost: string }
  | { readonly kind: 'nodeDraining'; readonly node: NodeName }
  | { readonly kind: 'nodeDemoted'; readonly node: NodeName }
  | {
      readonly kind: 'cannotPause'
      readonly queue: string
      readonly vhost: string
      readonly reason: 'stream' | 'internal'
    }
  | {
      readonly kind: 'cannotMove'
      readonly queue: string
      readonly vhost: string
      readonly reason: 'pinned' | 'notListed' | 'minority' | 'moving'
    }
  // Policies.
  | { readonly kind: 'invalidPolicy'; readonly problems: readonly PolicyProblem[] }
  | { readonly kind: 'noSuchPolicy'; readonly policy: string; readonly vhost: string }
  // Members.
  | { readonly kind: 'noSuchMember'; readonly node: string }
  | { readonly kind: 'memberNameTaken'; readonly node: string }
  /** The change would be undone if this side lost against the side of `nodes`. */
  | { readonly kind: 'partitioned'; readonly nodes: readonly string[] }
  // Sites.
  | { readonly kind: 'standbyMember'; readonly node: string }
  /** The node cannot join as a member of `site`. `sites` are those of the cluster, the primary one first. */
  | { readonly kind: 'unknownSite'; readonly node: string; readonly site: string; readonly sites: readonly string[] }
  | { readonly kind: 'siteConflict'; readonly reason: 'noStandby' | 'noStandbyDisc' | 'switchoverInProgress' }
  /** The queue is down, so its standby replica may be its last copy. */
  | { readonly kind: 'lastCopy'; readonly queue: string; readonly vhost: string }
  // Feature flags.
  /** `node` is a member that does not support the flag. */
  | { readonly kind: 'featureFlagUnsupported'; readonly flag: string; readonly node: string }
  /** The node does not support these enabled flags. */
  | { readonly kind: 'featureFlagsMissing'; readonly node: string; readonly flags: readonly string[] }
  | { readonly kind: 'featureFlagDisabled'; readonly flag: string }
  | { readonly kind: 'lastDiscMember'; readonly node: string }
  /** A disc node's disk is full, so commands that add or set something are refused. */
  | { readonly kind: 'diskFull'; readonly node: string }
  /** An incarnation that is older than the recorded one, or was declared down. */
  | { readonly kind: 'staleIncarnation'; readonly node: string; readonly recorded: number; readonly received: number }
  /** The proposal was applied before, and its outcome is not stored. */
  | { readonly kind: 'outcomeUnknown' }

export type CacheArgumentProblem = {
  readonly kind: 'invalidCacheArgument'
  readonly argument: 'x-cache-size' | 'x-cache-ttl' | 'x-cache-persistence'
}

export type LocalBindingProblem = 'nonEmptyKey' | 'notQueue' | 'notClassic' | 'stream'

export type PolicyProblem =
  // The definition.
  | { readonly kind: 'invalidJson' }
  | { readonly kind: 'noObject'; readonly value: JsonValue }
  | { readonly kind: 'emptyDefinition' }
  | { readonly kind: 'unknownKeys'; readonly entries: readonly (readonly [key: string, value: JsonValue])[] }
  | { readonly kind: 'invalidValue'; readonly key: string; readonly value: JsonValue }
  /** The definition has more than one of the `federation-upstream` keys. */
  | { readonly kind: 'upstreamsTwice' }
  /** The definition has a mirroring key, but no `ha-mode`. */
  | { readonly kind: 'modeMissing'; readonly key: string }
  /** `value` is that of `ha-params`, or undefined if the key is missing. */
  | { readonly kind: 'invalidParams'; readonly mode: string; readonly value: JsonValue | undefined }
  /** `min-in-sync` exceeds the number of replicas. */
  | { readonly kind: 'tooManyInSync'; readonly minInSync: number; readonly replicas: number }
  | { readonly kind: 'retryMinMissing'; readonly type: string }
  | { readonly kind: 'retryMaxTooSmall'; readonly min: number; readonly max: number }
  // The other fields.
  | { readonly kind: 'notForStreams'; readonly key: string }
  | { readonly kind: 'unknownTarget'; readonly applyTo: string }
  | { readonly kind: 'invalidPattern'; readonly reason: string }
