/**
 * Saves the end of a log to files before the log loses it (DIVERGED-2 in diverged-streams.ts).
 *
 * TAIL-1 Chunks are discarded only with a `Discardable`. A save yields one only if every readable chunk is in a file.
 * TAIL-2 If the disk has no space for a second copy, the chunks of a diverged log are moved: its last part is saved and
 * cut off, which frees the space for the part before it. No file is republished until the first part is saved too.
 */
import { chunkFirstIndex, chunkFirstOffset, envelopeChecksum } from '@warren/codec'
import { type Brand, DiskFullError } from '@warren/kernel'
import type { StreamLog } from '@warren/storage'
import type { StreamName } from '../salvage/diverged-streams.ts'
import type { SavedStream } from '../salvage/saved-sets.ts'
import { scanRange } from './read-range.ts'
import type { StreamNode } from './stream-node.ts'

/** TAIL-1. The log may lose its chunks from `index` on. */
export type Discardable = Brand<{ readonly index: number }, 'Discardable'>

/** For chunks that were never confirmed, that the leader has had, or whose stream was deleted. */
export function needsNoSaving(index: number): Discardable {
  return { index } as Discardable
}

interface Tail {
  readonly log: StreamLog
  readonly stream: StreamName
  /** The end of the part that the surviving log shares. Retention or compaction may have removed the chunk there. */
  readonly index: number
  /** The logs may already differ before `index`, so the surviving log may have copies of these chunks at any offset. */
  readonly mayForkEarlier?: boolean
  /** TAIL-2. Rejects if the log must stay as it is. */
  cutOff(saved: Discardable): Promise<void>
}

type SavingNode = Pick<StreamNode, 'diverged' | 'crc32' | 'incarnation' | 'log'>

/** Rejects unless all readable chunks are saved. */
export async function saveTail(node: SavingNode, tail: Tail): Promise<Discardable> {
  const { log, stream, index } = tail
  if (Math.max(index, log.firstIndex) >= log.endIndex) return needsNoSaving(index)

  const saver = new TailSaver(node, tail)
  await node.diverged.whileSaving(stream.uid, () => saver.saveAll())

  const fields = { vhost: stream.vhost, stream: stream.name }
  node.log.warn('salvage: saved stream messages that the surviving history lacks, for republishing', fields)
  if (saver.hasFoundDamage) node.log.error('salvage: stream messages are damaged on disk, and were not saved', fields)
  return { index } as Discardable
}

class TailSaver {
  hasFoundDamage = false
  readonly #node: SavingNode
  readonly #tail: Tail
  /** The first attempt sets it, because that attempt starts at the fork. */
  #fork: SavedStream['fork'] = undefined

  constructor(node: SavingNode, tail: Tail) {
    this.#node = node
    this.#tail = tail
  }

  async saveAll(): Promise<void> {
    const { diverged } = this.#node
    const { log, stream, index, cutOff } = this.#tail
    const firstIndex = Math.max(index, log.firstIndex)

    for (let partIndexes = log.endIndex - firstIndex; log.endIndex > firstIndex;) {
      const from = Math.max(firstIndex, log.endIndex - partIndexes)
      try {
        await this.#saveFrom(from)
      } catch (error) {
        if (!(error instanceof DiskFullError) || partIndexes === 1 || !diverged.has(stream.uid)) throw error
        partIndexes = Math.ceil(partIndexes / 2) // Cutting a part off frees the space for the one before it.
        continue
      }
      if (from === firstIndex) return
      await cutOff({ index: from } as Discardable)
    }
  }

  /** A failed attempt removes its files, so that it does not leave the disk full. */
  async #saveFrom(from: number): Promise<void> {
    const { diverged } = this.#node
    const { log, stream, index } = this.#tail
    const isLaterPart = from > Math.max(index, log.firstIndex)
    if (isLaterPart) await diverged.beginMove(stream.uid)

    const files: string[] = []
    let resumedAt = isLaterPart ? from : undefined // The parts before this one may turn out to be damaged.
    const saveBatch = async (chunks: Buffer, followsDamage: boolean): Promise<void> => {
      this.#fork ??= this.#forkAt(chunks)
      if (followsDamage) resumedAt = chunkFirstIndex(chunks)
      files.push(
        await diverged.save(stream, resumedAt === undefined ? this.#fork : { ...this.#fork, resumedAt }, chunks),
      )
    }
    try {
      const outcome = await scanRange(log, from, log.endIndex, saveBatch)
      if (outcome === 'interrupted') throw new Error('the log has changed while it was being saved')
      this.hasFoundDamage ||= outcome === 'damaged'
    } catch (error) {
      for (const file of files.toReversed()) await diverged.withdraw(file)
      throw error
    }
  }

  #forkAt(chunks: Buffer): NonNullable<SavedStream['fork']> {
    const { index, mayForkEarlier = false } = this.#tail
    const isRemoved = chunkFirstIndex(chunks) > index
    const offset = isRemoved ? 0 : chunkFirstOffset(chunks)
    return {
      offset,
      index,
      isRemoved,
      ...(mayForkEarlier && { mayForkEarlier }),
      incarnation: this.#node.incarnation,
      checksum: envelopeChecksum(chunks, 0, this.#node.crc32),
    }
  }
}
