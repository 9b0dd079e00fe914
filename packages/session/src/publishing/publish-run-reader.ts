/**
 * Extends a channel's publish to a run: the messages that follow it in the same read, and that share its route, checks,
 * admission, charges and wait for the log (decision 0105).
 *
 * PUBLISHRUN-1 A run is read and dispatched in the call in which its first message has passed all checks. So no change of
 * permissions, routes or alarms falls inside a run.
 * PUBLISHRUN-2 A message joins a run only if each check of the session would give it the result of the first message. Any
 * other message stays unread, and is published next like any other.
 * PUBLISHRUN-3 Every queue would take each message of a run. `Admission.admitsRun` excludes or applies each rule that
 * reads a message's content, or counts messages.
 */

import type { RunSource } from '@warren/broker'
import {
  bytesEqual,
  FRAME_HEAD_BYTES,
  type FrameScanner,
  PropertyScan,
  publishExchangeOffset,
  readU32,
} from '@warren/codec'
import { type MessageRef, WORK } from '@warren/kernel'
import { isTransitFull } from '@warren/resources'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { sizeError } from './message-checks.ts'
import { needsExamination } from './special-message.ts'

/** The input of a protocol, directly after the content of a publish. */
export type FollowingInput = Pick<
  FrameScanner,
  'unreadBytes' | 'contentStart' | 'contentEnd' | 'takeRepeatedPublish' | 'putBackPublish'
>

export class PublishRunReader implements RunSource {
  readonly #scope: ChannelScope
  readonly #first: PropertyScan
  readonly #next = new PropertyScan()
  #input: FollowingInput

  /** `first` holds the properties of each run's first message. */
  constructor(scope: ChannelScope, first: PropertyScan, input: FollowingInput) {
    this.#scope = scope
    this.#first = first
    this.#input = input
  }

  /**
   * Hot. Prepares for the next run. Undefined while the node acts on each message by itself: for the firehose, for rate
   * limits, for storage limits, or because the publisher may have to wait (TRANSIT-2).
   */
  from(input: FollowingInput): RunSource | undefined {
    const { broker, host, tap } = this.#scope
    const isLimited = broker.meters.isOn || broker.directory.lengthLimits.isOn || isTransitFull(host.account)
    this.#input = input
    return tap.isOn || isLimited ? undefined : this
  }

  get unreadBytes(): number {
    return this.#input.unreadBytes
  }

  /** Hot. */
  extend(message: MessageRef, lengthMax: number, bytesMax: number): void {
    const { host, scheduler, isOpen } = this.#scope
    if (!isOpen) return // A full queue delivers when it is asked, and a delivery can close the connection.

    const input = this.#input
    const { source } = message
    const endMax = message.contentStart + bytesMax
    let frameStart = message.contentEnd
    while (message.runLength < lengthMax && input.takeRepeatedPublish()) {
      if (input.contentEnd > endMax || !this.#isLikeFirst(source, input.contentStart)) {
        input.putBackPublish()
        break
      }

      const { bodyBytes } = this.#next
      message.addToRun(publishExchangeOffset(frameStart + FRAME_HEAD_BYTES), input.contentEnd, bodyBytes)
      host.counters.messageBytes.add(bodyBytes)
      frameStart = input.contentEnd
    }
    scheduler.charge((message.runLength - 1) * WORK.publish)
  }

  /** PUBLISHRUN-2. The message's header frame is at `header`. Its address and its bits are those of the first message. */
  #isLikeFirst(source: Buffer, header: number): boolean {
    const first = this.#first
    const next = this.#next
    const payload = header + FRAME_HEAD_BYTES
    return (
      next.scan(source, payload, payload + readU32(source, header + 3)) &&
      next.isPersistent === first.isPersistent &&
      next.headPriority === first.headPriority &&
      isSameShortString(source, first.expirationStart, next.expirationStart) &&
      isSameShortString(source, first.userIdStart, next.userIdStart) &&
      sizeError(this.#scope.broker, next.bodyBytes) === undefined &&
      !needsExamination(next, source, undefined)
    )
  }
}

/** Each offset is that of a length, or -1 for an absent property. */
function isSameShortString(source: Buffer, left: number, right: number): boolean {
  if (left < 0 || right < 0) return left === right
  return bytesEqual(source, left, left + 1 + (source[left] as number), source, right) // The scan found it in the buffer.
}
