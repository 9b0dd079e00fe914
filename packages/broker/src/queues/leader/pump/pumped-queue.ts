import type { Epoch, LogIndex, QueueUid } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { QueueMachine } from '@warren/queue'
import type { LocalRequest } from '../../../queue-operations.ts'
import type { MirrorLeader } from '../../mirror/mirror-leader.ts'
import type { StandbyWriter } from '../../mirror/mirrored-queue.ts'
import type { QueueNotes } from '../../records/notes/queue-notes.ts'

/** All that the parts in this folder know about the `LocalQueue` they belong to. */
export interface PumpedQueue {
  readonly uid: QueueUid
  readonly record: QueueRecord
  readonly epoch: Epoch
  readonly lastIndex: LogIndex
  readonly isDurable: boolean
  readonly machine: QueueMachine<LocalRequest>
  readonly mirrors: MirrorLeader | undefined
  readonly standby: StandbyWriter
  readonly isClosed: boolean
  readonly notes: QueueNotes
  /** Stores a note in the log and on the mirrors; an empty text deletes it. `index`: see `MirrorLeader.noted`. */
  note(key: string, text: string, index?: LogIndex): void
}
