/**
 * Publishes a message whose targets include the queues of delayed exchanges. In those queues the delay is the message's
 * TTL. The other targets must not get that TTL, so the message is dispatched twice.
 */
import { type MessageRef, NO_TTL } from '@warren/kernel'
import { isDelayQueue } from '@warren/model'
import type { FlowGate } from '@warren/resources'
import { type ConfirmParts, SplitPublish } from '../confirm-parts.ts'
import type { MessageDispatcher, QueueHandle, RunSource } from '../queues/directory/message-dispatcher.ts'

/** Whether `publishDelayed` needs the message's delay (`MessageDispatcher.delayFor`). */
export function isAnyDelaying(targets: readonly QueueHandle[]): boolean {
  return targets.some(isDelaying)
}

/**
 * Hot. As `MessageDispatcher.publish`. `delayMs` applies to the queues of delayed exchanges, and is `NO_TTL` if there
 * are none.
 */
export function publishDelayed(
  dispatcher: MessageDispatcher,
  targets: readonly QueueHandle[],
  message: MessageRef,
  delayMs: number,
  tracker: ConfirmParts | undefined,
  seqNo: number,
  run?: RunSource,
): FlowGate | undefined {
  return delayMs === NO_TTL
    ? dispatcher.publish(targets, targets.length, message, tracker, seqNo, run)
    : publishTwice(dispatcher, targets, message, delayMs, tracker, seqNo)
}

function publishTwice(
  dispatcher: MessageDispatcher,
  targets: readonly QueueHandle[],
  message: MessageRef,
  delayMs: number,
  tracker: ConfirmParts | undefined,
  seqNo: number,
): FlowGate | undefined {
  const others = targets.filter((target) => !isDelaying(target))
  if (others.length === targets.length) return dispatcher.publish(targets, targets.length, message, tracker, seqNo)
  const isBoth = others.length > 0 && tracker !== undefined
  const halves = isBoth ? new SplitPublish(tracker, seqNo, 2) : undefined
  const gate =
    others.length === 0 ? undefined : dispatcher.publish(others, others.length, message, halves ?? tracker, 0)
  const delaying = targets.filter(isDelaying)
  message.limitTo(delayMs)
  return dispatcher.publish(delaying, delaying.length, message, halves ?? tracker, isBoth ? 1 : seqNo) ?? gate
}

function isDelaying({ record }: QueueHandle): boolean {
  return isDelayQueue(record.name)
}
