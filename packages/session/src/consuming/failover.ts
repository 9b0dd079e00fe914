/**
 * Suspends a consumer that has lost its queue's leader, and subscribes it again without notifying the client. Client
 * libraries recover when their connection closes, and most of them ignore a cancel (decision 0071).
 *
 * RESUME-1 A consumer is cancelled only if its queue is deleted, if the queue's node is gone, or if the leader changes
 * and the client has asked for a cancel (`x-cancel-on-ha-failover`). It waits for as long as the node may return.
 * RESUME-2 Resuming is a new subscription, so its permissions are checked again, against current metadata.
 * RESUME-3 The connection is closed if the consumer cannot resume for any other reason.
 */

import { DISCONNECTED_MS_MAX, type QueueError, type QueueHandle } from '@warren/broker'
import { tableLookup } from '@warren/codec'
import { assertNever, type Cause } from '@warren/kernel'
import { awaitsReturn, isMemberLive, type Metadata, mayMemberReturn } from '@warren/model'
import type { BrokerContext } from '../node/broker-context.ts'
import { isReplaced } from '../requests/access.ts'
import type { Consumer } from './consumer.ts'

/** A failover or a new lane usually takes a moment. */
const RETRY_MS = 50
/** Failure detection and promotion are over after this time. Thousands of consumers may wait for much longer. */
const FAILOVER_MS = 10_000
const SLOW_RETRY_MS = 250
/** The leader may still be removing the consumer's own earlier subscription, which takes a few turns. */
const EXCLUSIVE_REFUSALS_MAX = 10

/** The channel's side of a suspended consumer. */
export interface SuspendedSubscription {
  isSubscribed(): boolean
  /** Ends the subscription instead, without calling `done`, if one of its permissions has been revoked. */
  consume(queue: QueueHandle, done: Parameters<QueueHandle['consume']>[1]): void
  cancel(cause: Cause): void
  closeConnection(reason: string, cause: Cause): void
}

type Step =
  | { readonly kind: 'awaitReturn' | 'retry' }
  | { readonly kind: 'cancel'; readonly cause: Cause }
  | { readonly kind: 'close'; readonly problem: string }
  | { readonly kind: 'consume'; readonly queue: QueueHandle }

/**
 * The loss can be reported twice (by the old leader, then by the metadata). Only the last call continues, so that the
 * consumer is not subscribed twice.
 */
export function followQueue(broker: BrokerContext, consumer: Consumer, subscription: SuspendedSubscription): void {
  const { timers } = broker
  const attempt = consumer.beginMove()
  const isWanted = (): boolean => subscription.isSubscribed() && consumer.isMoving(attempt)
  // The sum of the delays, unlike the clock, does not include a stall of this node.
  let waitedMs = 0
  let exclusiveRefusals = 0

  const close = (problem: string, cause: Cause): void =>
    subscription.closeConnection(
      `the consumer of queue '${consumer.options.record.name}' cannot resume: ${problem}`,
      cause,
    )
  const retry = (error?: QueueError): void => {
    if (!isWanted()) return
    if (error?.kind === 'exclusiveUse') exclusiveRefusals += 1
    const delayMs = waitedMs < FAILOVER_MS ? RETRY_MS : SLOW_RETRY_MS
    waitedMs += delayMs

    if (exclusiveRefusals > EXCLUSIVE_REFUSALS_MAX) close('another consumer has taken the queue', 'exclusiveConflict')
    else if (waitedMs > DISCONNECTED_MS_MAX) close("the queue's leader is unavailable", 'leaderUnreachable')
    else timers.after(delayMs, proceed)
  }
  const consume = (queue: QueueHandle): void => {
    consumer.moved(queue)
    subscription.consume(queue, (result) => {
      if (!result.ok) retry(result.error)
      else if (isWanted()) consumer.subscribed(result.value)
      else consumer.abandon(result.value)
    })
  }
  const proceed = (): void => {
    if (!isWanted()) return
    const step = nextStep(broker, consumer)
    switch (step.kind) {
      case 'cancel':
        subscription.cancel(step.cause)
        break
      case 'close':
        close(step.problem, 'leaderUnreachable')
        break
      case 'awaitReturn':
        waitedMs = 0
        timers.after(SLOW_RETRY_MS, proceed)
        break
      case 'retry':
        retry()
        break
      case 'consume':
        consume(step.queue)
        break
      default:
        assertNever(step)
    }
  }
  timers.soon(proceed) // The caller is still processing the loss of the leader.
}

function nextStep({ metadata: service, directory, clock, nodeId }: BrokerContext, consumer: Consumer): Step {
  const { current: metadata, servesAlone } = service
  const record = metadata.queueByUid(consumer.options.record.uid)
  if (record === undefined) return stepWithoutQueue(metadata, consumer)

  // Without a quorum, no node returns or is declared down.
  if (awaitsReturn(metadata, record)) return { kind: servesAlone ? 'retry' : 'awaitReturn' }
  if (record.state === 'down') return { kind: 'cancel', cause: 'leaderUnreachable' }

  const hasMoved = record.leader !== consumer.leader?.id
  const hasExited = isLeaderGone(metadata, consumer) || (servesAlone && service.hasExited(record.leader))
  if (hasExited && !hasMoved && record.mirrors.length === 0) return { kind: 'cancel', cause: 'leaderUnreachable' }
  if ((hasExited || hasMoved) && cancelsOnFailover(consumer)) return { kind: 'cancel', cause: 'leaderChanged' }

  const isCurrent = service.isCurrent(clock.nowMs()) && !mayMemberReturn(metadata.member(nodeId))
  if (!isCurrent && !servesAlone) return { kind: 'retry' } // Permissions are checked against current metadata.
  const queue = directory.get(record)
  return queue.isDown ? { kind: 'retry' } : { kind: 'consume', queue }
}

/** A client that recovers declares its queue again, which is right unless the queue was deleted on request. */
function stepWithoutQueue(metadata: Metadata, consumer: Consumer): Step {
  const { record } = consumer.source.queue
  if (isLeaderGone(metadata, consumer)) return { kind: 'cancel', cause: 'leaderUnreachable' }
  if (isReplaced(metadata, record)) return { kind: 'close', problem: 'another client has replaced the queue' }

  // Such a queue may have ended only because this consumer was away.
  const endsWhenUnused = record.autoDelete || record.settings.expiresMs !== undefined
  return endsWhenUnused
    ? { kind: 'close', problem: 'the queue was deleted meanwhile' }
    : { kind: 'cancel', cause: 'queueDeleted' }
}

function isLeaderGone(metadata: Metadata, { leader }: Consumer): boolean {
  const member = leader && metadata.member(leader.id)
  return member === undefined || member.incarnation !== leader?.incarnation || !isMemberLive(member)
}

function cancelsOnFailover({ options }: Consumer): boolean {
  const cancels = tableLookup(options.arguments, 'x-cancel-on-ha-failover')
  return cancels?.type === 'bool' && cancels.value
}
