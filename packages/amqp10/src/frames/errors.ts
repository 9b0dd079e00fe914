/** The errors that a client is sent (AMQP 1.0 §2.8.14), and their conditions for the session's errors. */

import { ReplyCode } from '@warren/codec'
import type { Cause } from '@warren/kernel'
import { causeOf, type SessionError, toAmqpError } from '@warren/session'

/** Without the prefix `amqp:`. */
export type Condition =
  | 'internal-error'
  | 'not-found'
  | 'unauthorized-access'
  | 'decode-error'
  | 'resource-limit-exceeded'
  | 'not-allowed'
  | 'invalid-field'
  | 'not-implemented'
  | 'resource-locked'
  | 'precondition-failed'
  | 'resource-deleted'
  | 'illegal-state'
  | 'frame-size-too-small'
  | 'connection:forced'
  | 'connection:framing-error'
  | 'session:handle-in-use'
  | 'session:unattached-handle'
  | 'link:message-size-exceeded'
  | 'transaction:unknown-id'
  | 'transaction:rollback'

export interface Failure {
  readonly condition: Condition
  readonly description: string
  /** The field that an `invalid-field` error is about. */
  readonly field?: string
  /** If absent, the condition implies the cause. */
  readonly refusalCause?: Cause
}

const CAUSES_BY_CONDITION: Readonly<Record<Condition, Cause>> = {
  'internal-error': 'internalError',
  'not-found': 'notFound',
  'unauthorized-access': 'accessRefused',
  'resource-limit-exceeded': 'countLimit',
  'resource-deleted': 'queueDeleted',
  'connection:forced': 'closedByOperator',
  'transaction:rollback': 'transactionRefused',
  'frame-size-too-small': 'messageTooLarge',
  'link:message-size-exceeded': 'messageTooLarge',
  'not-allowed': 'invalidRequest',
  'invalid-field': 'invalidRequest',
  'not-implemented': 'invalidRequest',
  'resource-locked': 'invalidRequest',
  'precondition-failed': 'invalidRequest',
  'transaction:unknown-id': 'invalidRequest',
  'decode-error': 'protocolError',
  'illegal-state': 'protocolError',
  'connection:framing-error': 'protocolError',
  'session:handle-in-use': 'protocolError',
  'session:unattached-handle': 'protocolError',
}

export function causeOfFailure({ refusalCause, condition }: Failure): Cause {
  return refusalCause ?? CAUSES_BY_CONDITION[condition]
}

/** Ends the message or link that is being processed. A `ConnectionError` ends the connection instead. */
export class LinkError extends Error implements Failure {
  override readonly name = 'LinkError'
  readonly condition: Condition
  readonly description: string

  constructor(condition: Condition, description: string) {
    super(description)
    this.condition = condition
    this.description = description
  }
}

export class ConnectionError extends Error implements Failure {
  override readonly name = 'ConnectionError'
  readonly condition: Condition
  readonly description: string

  constructor(condition: Condition, description: string) {
    super(description)
    this.condition = condition
    this.description = description
  }
}

const BY_KIND: { readonly [Kind in SessionError['kind']]?: Condition } = {
  noSuchVhost: 'not-found',
  vhostAccessRefused: 'unauthorized-access',
  secretRefused: 'unauthorized-access',
  userIdMismatch: 'unauthorized-access',
  vhostConnectionLimit: 'resource-limit-exceeded',
  userConnectionLimit: 'resource-limit-exceeded',
  consumerLimit: 'resource-limit-exceeded',
  memoryLimit: 'resource-limit-exceeded',
  bufferLimit: 'resource-limit-exceeded',
  messageTooLarge: 'link:message-size-exceeded',
  malformedContent: 'decode-error',
  exclusiveUse: 'resource-locked',
  // A client that is told "not found" stops retrying, although the queue may exist.
  timedOut: 'internal-error',
  leaderDown: 'internal-error',
  unverified: 'internal-error',
}

const BY_CODE = new Map<number, Condition>([
  [ReplyCode.notFound, 'not-found'],
  [ReplyCode.accessRefused, 'unauthorized-access'],
  [ReplyCode.resourceLocked, 'resource-locked'],
  [ReplyCode.notAllowed, 'not-allowed'],
  [ReplyCode.notImplemented, 'not-implemented'],
  [ReplyCode.internalError, 'internal-error'],
])

export function failureOf(error: SessionError): Failure {
  // The session reports whatever a request's callback throws as an internal error.
  if (error.kind === 'internal' && error.cause instanceof LinkError) return error.cause
  const refusalCause = causeOf(error)
  if (error.kind === 'commitRolledBack')
    return { condition: 'transaction:rollback', description: error.reason, refusalCause }
  const { code, explanation } = toAmqpError(error)
  if (error.kind === 'clientIdInUse')
    return { condition: 'invalid-field', description: explanation ?? '', field: 'container-id', refusalCause }
  return {
    condition: BY_KIND[error.kind] ?? BY_CODE.get(code) ?? 'precondition-failed',
    description: explanation ?? 'internal error',
    refusalCause,
  }
}
