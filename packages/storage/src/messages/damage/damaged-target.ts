import { type Epoch, type LogIndex, MESSAGE_HEAD_BYTES_MIN, type QueueUid } from '@warren/kernel'
import { ENTRY_COUNT, ENTRY_KIND, getNumber, KIND_MESSAGE, MESSAGE_TARGETS, TARGET_BYTES } from '../entries/entry.ts'

export interface DamagedTarget {
  readonly uid: QueueUid
  readonly index: LogIndex
  readonly epoch: Epoch
}

/** Reads the plausible targets of the damaged message between `at` and `end`. They may still be wrong. */
export function targetsAt(view: DataView, at: number, end: number): readonly DamagedTarget[] {
  const targets: DamagedTarget[] = []
  const isMessage = at + MESSAGE_TARGETS <= end && view.getUint8(at + ENTRY_KIND) === KIND_MESSAGE
  const count = isMessage ? view.getUint16(at + ENTRY_COUNT) : 0
  for (let i = 0; i < count && at + MESSAGE_TARGETS + (i + 1) * TARGET_BYTES <= end; i += 1) {
    const target = at + MESSAGE_TARGETS + i * TARGET_BYTES
    const uid = getNumber(view, target)
    const epoch = view.getUint32(target + 8)
    const index = getNumber(view, target + 12)
    const isPossible = uid > 0 && Number.isSafeInteger(uid) && index > 0 && Number.isSafeInteger(index)
    if (!isPossible) break
    targets.push({ uid: uid as QueueUid, index: index as LogIndex, epoch: epoch as Epoch })
  }
  return targets
}

/** Whether a message's head follows `targets`. It begins with its length, whereas a further target begins with a zero. */
export function hasAllTargets(view: DataView, at: number, end: number, targets: readonly DamagedTarget[]): boolean {
  const headAt = at + MESSAGE_TARGETS + targets.length * TARGET_BYTES
  if (headAt >= end || targets.length !== view.getUint16(at + ENTRY_COUNT)) return false
  return view.getUint8(headAt) >= MESSAGE_HEAD_BYTES_MIN
}
