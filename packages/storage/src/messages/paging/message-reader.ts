/**
 * Reads single messages of paged-out pages without paging them in, for callers that need few messages of each page.
 * Read errors and damage are left to `PageReader`.
 */
import { contentStartOf, type Position, UnreadableError } from '@warren/kernel'
import { STEP_BYTES } from '../../pause.ts'
import {
  ENTRY_COUNT,
  ENTRY_KIND,
  isEntryIntact,
  KIND_MESSAGE,
  MESSAGE_TARGETS,
  TARGET_BYTES,
  viewOf,
} from '../entries/entry.ts'
import type { LocatedMessage, MessageMemory } from '../segments/message-memory.ts'
import type { PageReader } from './page-reader.ts'

/** Most messages are smaller than this. A larger one needs a second read. */
const FIRST_BYTES = 4096

export class StoredMessageReader {
  readonly #memory: MessageMemory
  readonly #reader: PageReader

  constructor(memory: MessageMemory, reader: PageReader) {
    this.#memory = memory
    this.#reader = reader
  }

  /** The message must stay live until the read ends. On undefined, the caller should use `fetch`. */
  async read(position: Position): Promise<LocatedMessage | undefined> {
    const extent = this.#memory.extentOnDisk(position)
    if (extent === undefined) return undefined
    const { file, offset, bytesMax, seed } = extent
    try {
      const entry = await this.#reader.use(file, async (handle) => {
        const first = Buffer.allocUnsafe(Math.min(FIRST_BYTES, bytesMax))
        const read = await handle.read(first, offset)
        const bytes = read < 4 ? 0 : first.readUInt32BE()
        if (bytes <= read || bytes > bytesMax) return first.subarray(0, Math.min(bytes, read))
        if (bytes > STEP_BYTES) return undefined // `fetch` verifies a huge message in steps.
        const whole = Buffer.allocUnsafe(bytes)
        return (await handle.read(whole, offset)) === bytes ? whole : undefined
      })
      return entry === undefined ? undefined : locateIn(entry, seed)
    } catch (error) {
      if (error instanceof UnreadableError) return undefined // The `fetch` that follows handles the error.
      throw error
    }
  }
}

function locateIn(entry: Buffer, seed: number): LocatedMessage | undefined {
  const view = viewOf(entry)
  const isWhole = entry.length > MESSAGE_TARGETS && view.getUint8(ENTRY_KIND) === KIND_MESSAGE
  if (!isWhole || !isEntryIntact(view, 0, entry.length, seed)) return undefined
  const recordStart = MESSAGE_TARGETS + view.getUint16(ENTRY_COUNT) * TARGET_BYTES
  return { buffer: entry, recordStart, contentStart: contentStartOf(entry, recordStart), contentEnd: entry.length }
}
