/** Reads the records that follow the start of a replication session, and applies them to the replica. */
import { readU32, readU64 } from '@warren/codec'
import { contentStartOf, type LogIndex } from '@warren/kernel'
import type { ExtensionHook } from '../deduplication/extension-hook.ts'
import {
  KIND_MIRROR_MESSAGE,
  KIND_MIRROR_NOTE,
  KIND_MIRROR_SETTLE,
  KIND_MIRROR_SLEEP,
  KIND_MIRROR_SLICE_END,
  MIRROR_FILL,
  MIRROR_HEADER_BYTES,
  MIRROR_MESSAGE_HEADER_BYTES,
  MIRROR_NUMBER_BYTES,
  MIRROR_NUMBERED,
  MIRROR_REFERENCE,
  MIRROR_REFERENCE_BYTES,
  readMirrorNote,
  readMirrorSettle,
} from '../records/wire/mirror-codec.ts'
import type { MessageReferences } from './message-references.ts'
import type { Replica } from './replica.ts'

interface SessionRecordsOptions {
  readonly references: MessageReferences
  readonly extensionHook: ExtensionHook
  /** Asks the leader for a new session, because a record refers to a publish that this node no longer has. */
  readonly askForRestart: (replica: Replica) => void
  readonly dormancyAnnounced: (replica: Replica) => void
}

export class SessionRecords {
  readonly #options: SessionRecordsOptions

  constructor(options: SessionRecordsOptions) {
    this.#options = options
  }

  /** Hot. The range from `body` to `end` has no header. */
  apply(replica: Replica, kind: number, buffer: Buffer, body: number, end: number): void {
    if (kind === KIND_MIRROR_MESSAGE) {
      this.#takeMessage(replica, buffer, body, end)
    } else if (kind === KIND_MIRROR_SETTLE) {
      readMirrorSettle(buffer, body, replica)
    } else if (kind === KIND_MIRROR_SLICE_END) {
      replica.sliceEnded(buffer[body] === 1)
    } else if (kind === KIND_MIRROR_NOTE) {
      replica.note(...readMirrorNote(buffer, body, end))
    } else if (kind === KIND_MIRROR_SLEEP) {
      this.#options.dormancyAnnounced(replica)
    }
  }

  /** Hot. */
  #takeMessage(replica: Replica, buffer: Buffer, body: number, end: number): void {
    const index = readU64(buffer, body) as LogIndex
    const flags = buffer[body + 8] as number // `isWellFormed` has checked the length.
    let record = body - MIRROR_HEADER_BYTES + MIRROR_MESSAGE_HEADER_BYTES
    if ((flags & MIRROR_REFERENCE) !== 0) {
      this.#takeReference(replica, index, buffer, record)
      return
    }

    if ((flags & MIRROR_NUMBERED) !== 0) {
      replica.numbered(readU32(buffer, record), readU64(buffer, record + 4))
      record += MIRROR_NUMBER_BYTES
    }
    replica.message(index, (flags & MIRROR_FILL) !== 0, buffer, record, end)
    this.#options.extensionHook.mirrored(replica.vhost, buffer, end)
  }

  /** Hot. `numbers` is the offset of the producer's number. */
  #takeReference(replica: Replica, index: LogIndex, buffer: Buffer, numbers: number): void {
    const sequence = readU64(buffer, numbers + 4)
    const published = this.#options.references.resolve(
      replica.uid,
      sequence,
      readU32(buffer, numbers + MIRROR_NUMBER_BYTES),
    )
    if (published === undefined) {
      this.#options.askForRestart(replica)
      replica.sessionEnded() // No later index may be acknowledged without the missing message.
      return
    }

    const head = numbers + MIRROR_NUMBER_BYTES + MIRROR_REFERENCE_BYTES
    replica.numbered(readU32(buffer, numbers), sequence)
    replica.message(index, false, buffer, head, contentStartOf(buffer, head), published)
    this.#options.extensionHook.mirrored(replica.vhost, published.source, published.contentEnd)
  }
}
