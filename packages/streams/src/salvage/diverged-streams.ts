/**
 * The stream data of a node that was on the losing side of a partition, or that returns after a `force_boot`
 * (decision 0032). Its logs may hold confirmed messages that the surviving history lacks.
 *
 * DIVERGED-1 Every log is recorded as diverged on disk before the lost history is forgotten. The record stays until the
 * surviving history has committed all that remains of the log.
 * DIVERGED-2 The chunks that a diverged log loses are saved to files first.
 * DIVERGED-3 A file is removed only once its messages are committed again, at new offsets.
 * DIVERGED-4 A forced start can give one uid, and so one first epoch, to two streams (decision 0010). A log that is
 * recorded as the other stream is saved, emptied and released before any use.
 * DIVERGED-6 Diverged histories of one lineage can give one id to two epochs. So the chunks of the epochs that began after
 * the divergence are saved and removed before any use of the log.
 */

import { type ChunkCrc32, checkChunk, chunkBytes, chunkEpoch, chunkFirstIndex } from '@warren/codec'
import type { Disk, QueueName, QueueUid, VhostName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { QueueIdentity } from '@warren/salvage'
import { isContents, isDeclaredAfterFork, parseObject, readLostHistory } from '@warren/salvage'
import { SavedSets, type SavedStream, summaryOf } from './saved-sets.ts'

const DIRECTORY = 'kept-aside-streams'
const DIVERGED_LOGS_FILE = 'marks.json'
const FORMAT_VERSION = 1
const SUFFIX = '.chunks'
const LINE_FEED = 0x0a
/** A start reads only this much of a file, unless its header is longer or has no summary. */
const HEADER_BYTES = 8_192

export type StreamName = QueueIdentity & Pick<SavedStream, 'hadTarget'>

/** The name is absent if the lost history did not have the stream. `isMoving`: see `beginMove`. */
type DivergedLog = Pick<StreamName, 'uid'> &
  Partial<Omit<SavedStream, 'fork' | 'summary'>> & {
    isMoving?: boolean
    /** As in `LostHistory`, until DIVERGED-6 has been carried out. */
    divergedAt?: number | undefined
    /** The lost history is incomplete, so the absence of a name does not prove that the stream was deleted. */
    mayBeOmitted?: boolean
  }

export class DivergedStreams {
  readonly sets = new SavedSets()
  readonly #disk: Disk
  readonly #logs = new Map<QueueUid, DivergedLog>()
  readonly #files = new Set<string>()
  /** The diverged logs that have been compared with a leader's since the start. */
  readonly #compared = new Set<QueueUid>()
  readonly #saving = new Set<QueueUid>()
  #lastWrite: Promise<unknown> = Promise.resolve()

  private constructor(disk: Disk) {
    this.#disk = disk
  }

  /** Call it before `saveForSalvage`, which forgets the lost history. `uids` are the streams that have logs here. */
  static async open(data: Disk, uids: readonly QueueUid[], crc32: ChunkCrc32): Promise<DivergedStreams> {
    const diverged = new DivergedStreams(await data.subdirectory(DIRECTORY))
    await diverged.#load(crc32)
    const history = await readLostHistory(data)
    if (history === undefined || history.hasNotForked === true || uids.length === 0) return diverged
    const end = { lineage: history.lineage, index: history.appliedIndex ?? 0 }
    const lost = new Map(
      history.queues.map(({ uid, vhost, name, isUnchanged, limits, declaration }) => [
        uid,
        { uid, vhost, name, isUnchanged, lost: { end, limits }, declaration },
      ]),
    )
    const { promotions, wasStandby, divergedAt } = history
    const outdated = new Set(history.queues.flatMap(({ uid, isOutdated }) => (isOutdated === true ? uid : [])))
    for (const uid of uids) {
      if (outdated.has(uid)) continue
      // A log that is still diverged has the chunks of the earlier history, which may need an operator (DIVERGED-5).
      const earlier = diverged.#logs.get(uid)
      if (earlier?.isMoving === true) continue // The rest of the log belongs to the files of that history.
      const sites = earlier?.sites ?? { promotions, wasStandby }
      const unnamed = history.isComplete ? { uid } : { uid, mayBeOmitted: true }
      diverged.#logs.set(uid, {
        ...(lost.get(uid) ?? earlier ?? unnamed),
        sites,
        divergedAt: divergedAt ?? earlier?.divergedAt,
      })
    }
    await diverged.#writeLogs() // The record must be on disk before the lost history is forgotten.
    return diverged
  }

  has(uid: QueueUid): boolean {
    return this.#logs.has(uid)
  }

  /** DIVERGED-6. `cut` gets the Raft index of the divergence, unless the log has been cut already. */
  async cutOnce(uid: QueueUid, cut: (divergedAt: number) => Promise<void>): Promise<void> {
    const entry = this.#logs.get(uid)
    if (entry?.divergedAt === undefined) return
    await cut(entry.divergedAt)
    this.#logs.set(uid, { ...entry, divergedAt: undefined })
    await this.#writeLogs().catch((error: unknown) => {
      this.#logs.set(uid, entry)
      throw error
    })
  }

  /** The name that a diverged stream had in the lost history. */
  nameOf(uid: QueueUid): StreamName | undefined {
    const { vhost, name, isUnchanged } = this.#logs.get(uid) ?? {}
    return vhost === undefined || name === undefined ? undefined : { uid, vhost, name, isUnchanged }
  }

  /** The empty name under which a log is saved if neither history can name its stream, and it may be the last copy. */
  placeholderFor(uid: QueueUid, winner: Metadata): StreamName | undefined {
    const mayBeLastCopy = this.#logs.get(uid)?.mayBeOmitted === true && isDeclaredAfterFork(winner, uid)
    return mayBeLastCopy ? { uid, vhost: '' as VhostName, name: '' as QueueName } : undefined
  }

  /** The diverged logs of known streams whose lost chunks may not have been saved yet. */
  uncompared(): readonly SavedStream[] {
    return [...this.#logs.values()].flatMap(({ uid, lost }) => {
      const name = this.#compared.has(uid) ? undefined : this.nameOf(uid)
      return name === undefined ? [] : { ...name, lost }
    })
  }

  /** Called when a diverged log has become a prefix of its leader's. */
  compared(uid: QueueUid): void {
    this.#compared.add(uid)
    this.#endMove(uid)
  }

  isSaving(uid: QueueUid): boolean {
    return this.#saving.has(uid) || this.#logs.get(uid)?.isMoving === true
  }

  /** TAIL-2. The log counts as being saved, also after a restart, until it has been saved or compared. */
  async beginMove(uid: QueueUid): Promise<void> {
    const entry = this.#logs.get(uid)
    if (entry !== undefined) entry.isMoving = true
    await this.#writeLogs()
  }

  #endMove(uid: QueueUid): void {
    const entry = this.#logs.get(uid)
    if (entry?.isMoving === true) entry.isMoving = false
  }

  /** No file of the stream is discarded or republished while `save` runs, because its files are only complete together. */
  async whileSaving<Value>(uid: QueueUid, save: () => Promise<Value>): Promise<Value> {
    this.#saving.add(uid)
    const value = await save().finally(() => this.#saving.delete(uid))
    this.#endMove(uid)
    return value
  }

  /**
   * The record stays if the write fails. Otherwise the log could get new chunks that DIVERGED-4 removes after a
   * restart.
   */
  async release(uid: QueueUid): Promise<void> {
    const entry = this.#logs.get(uid)
    if (entry === undefined) return
    this.#logs.delete(uid)
    await this.#writeLogs().catch((error: unknown) => {
      this.#logs.set(uid, entry)
      throw error
    })
  }

  /** The saved files. Those of one stream are in the order of its log. */
  files(): readonly string[] {
    return [...this.#files].sort()
  }

  /** DIVERGED-2. A file is one line of JSON that names the stream, followed by chunks. Returns its name. */
  async save(
    { uid, vhost, name, isUnchanged, hadTarget }: StreamName,
    fork: SavedStream['fork'],
    chunks: Buffer,
  ): Promise<string> {
    const index = String(chunkFirstIndex(chunks)).padStart(16, '0')
    const file = `${uid}-${index}-${chunkEpoch(chunks)}${SUFFIX}`
    const { lost, sites, declaration } = this.#logs.get(uid) ?? {}
    const summary = summaryOf(chunks)
    const saved: SavedStream = {
      uid,
      vhost,
      name,
      isUnchanged,
      hadTarget,
      ...(fork && { fork }),
      lost,
      sites,
      declaration,
      summary,
    }
    const header = Buffer.from(`${JSON.stringify({ formatVersion: FORMAT_VERSION, ...saved })}\n`)
    await this.#disk.replaceFile(file, header, chunks)
    this.#files.add(file)
    this.sets.add(file, saved, summary)
    return file
  }

  /** Removes a file of a save that has failed. Its chunks are still in the log. */
  async withdraw(file: string): Promise<void> {
    this.sets.setOf(file)?.withdraw(file)
    await this.remove(file)
  }

  async read(file: string): Promise<{ readonly stream: SavedStream; readonly chunks: Buffer }> {
    const read = (await this.#disk.readFile(file)) ?? new Uint8Array()
    const bytes = Buffer.from(read.buffer, read.byteOffset, read.length)
    const lineEnd = bytes.indexOf(LINE_FEED)
    const stream = versioned(file, bytes.subarray(0, Math.max(0, lineEnd))) as unknown as SavedStream // Written by `save`.
    const named = stream.name === '' ? this.sets.setOf(file)?.stream : undefined
    return { stream: { ...stream, ...named, summary: stream.summary }, chunks: bytes.subarray(lineEnd + 1) }
  }

  async remove(file: string): Promise<void> {
    if (!this.#files.has(file)) return // An operator has discarded it while it was being republished.
    await this.#disk.remove(file)
    await this.#disk.syncDirectory()
    this.#files.delete(file)
    this.sets.remove(file)
  }

  async #load(crc32: ChunkCrc32): Promise<void> {
    for (const file of await this.#disk.list()) if (file.endsWith(SUFFIX)) this.#files.add(file)
    for (const file of this.files()) {
      // The attempt to republish an unreadable file logs the cause.
      const isIndexed = await this.#index(file, crc32).catch(() => false)
      this.sets.hasUnreadable ||= !isIndexed
    }

    const bytes = await this.#disk.readFile(DIVERGED_LOGS_FILE)
    const logs = bytes === undefined ? [] : (versioned(DIVERGED_LOGS_FILE, bytes)['marks'] as readonly DivergedLog[])
    for (const entry of logs) this.#logs.set(entry.uid, entry)
  }

  async #index(file: string, crc32: ChunkCrc32): Promise<boolean> {
    const opened = await this.#disk.open(file, 'existing')
    const start = new Uint8Array(HEADER_BYTES)
    await opened.read(start, 0).finally(() => opened.close())
    const lineEnd = start.indexOf(LINE_FEED)
    const header = lineEnd < 0 ? undefined : (versioned(file, start.subarray(0, lineEnd)) as unknown as SavedStream)
    if (header?.summary !== undefined && isContents(header.summary.contents)) {
      this.sets.add(file, header, header.summary)
      return true
    }

    const { stream, chunks } = await this.read(file)
    for (let at = 0; at < chunks.length; at += chunkBytes(chunks, at)) {
      if (checkChunk(chunks, at, chunks.length, crc32) !== 'valid') return false
    }
    this.sets.add(file, stream, summaryOf(chunks))
    return true
  }

  /** Writes run one at a time, because they share a temporary file. */
  #writeLogs(): Promise<void> {
    const write = async (): Promise<void> => {
      const json = JSON.stringify({ formatVersion: FORMAT_VERSION, marks: [...this.#logs.values()] })
      await this.#disk.replaceFile(DIVERGED_LOGS_FILE, Buffer.from(json))
    }
    const written = this.#lastWrite.then(write, write)
    this.#lastWrite = written
    return written
  }
}

function versioned(file: string, bytes: Uint8Array): Record<string, unknown> {
  const json = parseObject(bytes)
  if (json?.['formatVersion'] === FORMAT_VERSION) return json
  throw new Error(`${DIRECTORY}/${file} is damaged, or was written by a newer version`)
}
