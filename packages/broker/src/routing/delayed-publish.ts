/**
 * Publishes a message whose targets include the queues of delayed exchanges. In those queues the delay is the message's
 * TTL. The other targets must not get that TTL, so the message is dispatched twice.
 */
import { type MessageRef, NO_TTL } from '@warren/kernel'
import { isDelayQueue } from '@warren/model'
import type { ConfirmParts } from '../confirm-parts.ts'
import type { FlowGate } from '../flow-gate.ts'
import type { MessageDispatcher, QueueHandle } from '../queues/message-dispatcher.ts'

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
): FlowGate | undefined {
  return delayMs === NO_TTL
    ? dispatcher.publish(targets, targets.length, message, tracker, seqNo)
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
  const isBoth = others.length > 0 && tracker !== undefined
  const halves = isBoth ? new Halves(tracker, seqNo) : undefined
  const gate =
    others.length === 0 ? undefined : dispatcher.publish(others, others.length, message, halves ?? tracker, 0)
  const delaying = targets.filter(isDelaying)
  message.limitTo(delayMs)
  return dispatcher.publish(delaying, delaying.length, message, halves ?? tracker, isBoth ? 1 : seqNo) ?? gate
}

function isDelaying({ record }: QueueHandle): boolean {
  return isDelayQueue(record.name)
}

/** Tracks the two dispatches of one publish under the numbers 0 and 1, and reports each as one part. */
class Halves implements ConfirmParts {
  readonly #tracker: ConfirmParts
  readonly #seqNo: number
  readonly #left = [0, 0]
  readonly #hasFailed = [false, false]

  constructor(tracker: ConfirmParts, seqNo: number) {
    this.#tracker = tracker
    this.#seqNo = seqNo
    tracker.expect(seqNo, 2)
  }

  expect(half: number, parts: number): void {
    this.#left[half] = Math.max(parts, 1)
    if (parts === 0) this.partDone(half)
  }

  partDone(half: number): void {
    const left = (this.#left[half] as number) - 1 // `half` is 0 or 1.
    this.#left[half] = left
    if (left > 0) return
    if (this.#hasFailed[half] === true) this.#tracker.partFailed(this.#seqNo)
    else this.#tracker.partDone(this.#seqNo)
  }

  partFailed(half: number): void {
    this.#hasFailed[half] = true
    this.partDone(half)
  }
}
