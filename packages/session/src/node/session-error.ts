/** Every reason for which a session refuses a request or ends a channel. Each protocol maps them to its own codes. */

import type { Permission } from '@warren/auth'
import type { DecodeError, FieldValue } from '@warren/codec'
import { type Cause, InvariantError } from '@warren/kernel'
import type { DomainError, QueueRecord } from '@warren/model'
import type { MemoryRefusal } from '@warren/resources'

export type SessionError = DomainError | ConnectionError | QueueRequestError | PublishError | ConsumeError

/** The source of a consumer timeout, as errors, logs and findings name it. */
export type TimeoutSetting =
  | 'consumer argument x-consumer-timeout'
  | 'queue argument x-consumer-timeout'
  | 'policy key consumer-timeout'
  | 'configuration key consumer_timeout'

type ConnectionError =
  /** `reason` is for the log only. `delaysClose`: send no response, and delay the close, to slow down password guessing. */
  | {
      readonly kind: 'loginRefused'
      readonly mechanism: string
      readonly reason: string
      readonly delaysClose: boolean
      /** The credentials are right, but the user may connect only through loopback. */
      readonly isLoopbackOnly?: boolean | undefined
    }
  | { readonly kind: 'secretRefused'; readonly reason: string }
  | { readonly kind: 'vhostAccessRefused'; readonly vhost: string; readonly user: string; readonly reason?: string }
  | { readonly kind: 'vhostConnectionLimit'; readonly vhost: string; readonly user: string; readonly max: number }
  | { readonly kind: 'userConnectionLimit' | 'userChannelLimit'; readonly user: string; readonly max: number }
  | { readonly kind: 'clientIdInUse'; readonly id: string; readonly vhost: string }
  | { readonly kind: 'nodeChannelLimit'; readonly node: string; readonly max: number }
  /** Incomplete messages and open transactions of one connection exceed `unfinishedBytesMax`. */
  | { readonly kind: 'bufferLimit'; readonly max: number }
  | MemoryRefusal
  /** An unexpected exception while serving this client. The connection has to close; the node continues. */
  | { readonly kind: 'internal'; readonly cause: unknown }

type QueueRequestError =
  /** No response from the queue's leader, or no metadata quorum. `subject` names the queue or exchange. */
  | { readonly kind: 'timedOut'; readonly subject: string; readonly reason?: string; readonly cause?: Cause }
  | { readonly kind: 'leaderDown'; readonly queue: QueueRecord; readonly node: string }
  /** This node found nothing, but cannot confirm that with the cluster. */
  | { readonly kind: 'unverified'; readonly error: SessionError; readonly reason: string }
  | { readonly kind: 'exclusiveUse' | 'globalPrefetchUnsupported'; readonly queue: QueueRecord }
  | { readonly kind: 'conditionalDeleteUnsupported'; readonly queue: QueueRecord; readonly ifUnused: boolean }

type PublishError =
  | { readonly kind: 'internalExchange'; readonly exchange: string; readonly vhost: string }
  /** `exceedsMemory`: `max` follows from the node's memory, and not from `max_message_size`. */
  | { readonly kind: 'messageTooLarge'; readonly bytes: number; readonly max: number; readonly exceedsMemory?: true }
  | { readonly kind: 'malformedContent'; readonly error: DecodeError }
  | { readonly kind: 'userIdMismatch'; readonly userId: string; readonly user: string }
  | { readonly kind: 'invalidExpiration'; readonly expiration: string; readonly problem: string }
  | { readonly kind: 'invalidDeliverAt'; readonly problem: string }
  | { readonly kind: 'groupsUnsupported'; readonly queue: QueueRecord }
  | { readonly kind: 'invalidTransactionHeader'; readonly problem: string }
  | { readonly kind: 'invalidKeyHeader'; readonly header: 'CC' | 'BCC'; readonly type: FieldValue['type'] }
  | { readonly kind: 'tooManyRoutingKeys'; readonly max: number }
  | { readonly kind: 'noReplyConsumer' | 'notTransactional' | 'alreadyTransactional' | 'alreadyConfirming' }
  /** The transaction has had no effect. */
  | {
      readonly kind: 'commitRolledBack'
      readonly reason: string
      readonly cause: Cause
      /** The storage limit that the commit has exceeded. `reason` names it too. */
      readonly limit?: string
    }
  /** The transaction may have been committed. Clients take any refusal for a rollback, so the connection must close. */
  | { readonly kind: 'commitUnknown'; readonly reason: string; readonly cause: Cause }

type ConsumeError =
  | { readonly kind: 'consumerTagInUse'; readonly tag: string }
  | { readonly kind: 'consumerLimit'; readonly max: number }
  | { readonly kind: 'replyConsumerAcknowledges' | 'replyConsumerExists' }
  | { readonly kind: 'unknownDeliveryTag'; readonly tag: number }
  | {
      readonly kind: 'deliveryTimedOut'
      readonly channel: number
      readonly timeoutMs: number
      readonly setting: TimeoutSetting
    }
  | { readonly kind: 'accessRevoked'; readonly permission: Permission; readonly vhost: string; readonly user: string }
  | { readonly kind: 'groupsReassigned' | 'singleActiveGet'; readonly queue: QueueRecord }
  | { readonly kind: 'streamNeedsPrefetch' | 'streamNeedsAcks' | 'streamGetUnsupported'; readonly queue: QueueRecord }
  | {
      readonly kind: 'invalidConsumerArgument'
      readonly name: string
      readonly vhost: string
      readonly argument: string
      readonly problem: string
    }

/** Carries a `SessionError` up the call stack to the start of the request. It never leaves this package. */
export class Refusal extends Error {
  override readonly name = 'Refusal'
  readonly error: SessionError

  constructor(error: SessionError) {
    super(error.kind)
    this.error = error
  }
}

/** Rethrows a failed assertion, because the node must not continue after one. */
export function sessionErrorOf(thrown: unknown): SessionError {
  if (thrown instanceof InvariantError) throw thrown
  return thrown instanceof Refusal ? thrown.error : { kind: 'internal', cause: thrown }
}
