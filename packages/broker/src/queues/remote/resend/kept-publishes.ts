/** RESEND-8. The publishes of a resend buffer that stay while their queue is unavailable. */
import type { MessageRef } from '@warren/kernel'
import { PRODUCE_HAD, PRODUCE_REDELIVERED } from '../../records/wire/resend-codec.ts'
import type { UnconfirmedPublishes } from '../peers/unconfirmed-publishes.ts'
import type { SentToMirrors } from '../waiting/sent-copies.ts'

/** A flag of a buffered publish, beyond the byte that is sent. */
export const MAY_WAIT = 0x100

/** Defers the trackers of the publishes that may wait, and returns their size. `reject` must settle each of the others. */
export function keepWaiting(unconfirmed: UnconfirmedPublishes, reject: (sequence: number) => void): number {
  let bytes = 0
  for (let sequence = unconfirmed.oldest; sequence < unconfirmed.next; sequence += 1) {
    if ((unconfirmed.flagsOf(sequence) & MAY_WAIT) === 0) {
      reject(sequence)
      continue
    }
    unconfirmed.deferTracker(sequence)
    if (!unconfirmed.isPagedOut(sequence) && unconfirmed.find(sequence, 0)) bytes += unconfirmed.found.recordBytes
  }
  return bytes
}

/** The publishes that may wait. Each message is valid until the next one is asked for. */
export function* eachWaiting(
  unconfirmed: UnconfirmedPublishes,
  nowMs: number,
): Iterable<readonly [sequence: number, message: MessageRef, sentAs: SentToMirrors | undefined]> {
  for (let sequence = unconfirmed.oldest; sequence < unconfirmed.next; sequence += 1) {
    const isWaiting = (unconfirmed.flagsOf(sequence) & MAY_WAIT) !== 0 && !unconfirmed.isPagedOut(sequence)
    if (!isWaiting || !unconfirmed.find(sequence, nowMs)) continue

    // A forwarded message keeps its former index, by which the leader recognises it (FORWARD-8).
    const { found, foundFlags, foundOrigin: index } = unconfirmed
    const wasDelivered = (foundFlags & PRODUCE_REDELIVERED) !== 0
    const isForwarded = (foundFlags & PRODUCE_HAD) !== 0
    yield [
      sequence,
      found,
      isForwarded ? { epoch: unconfirmed.firstEpochOf(sequence), index, wasDelivered } : undefined,
    ]
  }
}
