/**
 * A publish of which some queues are those of exchanges that delay it: there it waits for its time as others wait to expire (model's
 * names.ts). So its time to live is another there than in the queues that get it at once, and the message is handed on twice.
 */
import { type MessageRef, NO_TTL } from '@warren/kernel'
import { isDelayQueue } from '@warren/model'
import type { ConfirmParts } from '../confirm-parts.ts'
import type { FlowGate } from '../flow-gate.ts'
import type { MessageDispatcher, QueueHandle } from '../queues/message-dispatcher.ts'

/** Whether the `delayFor` its headers has to be found for `publishDelayed`. */
export function isAnyDelaying(targets: readonly QueueHandle[]): boolean {
  return targets.some(isDelaying)
}

/** Hot. As `MessageDispatcher.publish`, with `delayMs` for those queues that keep the message for so long: `NO_TTL` where none does. */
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

/** Of one publish that was handed on twice, under the numbers 0 and 1: each is one part of it. */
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
    const left = (this.#left[half] as number) - 1 // It is 0 or 1.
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
