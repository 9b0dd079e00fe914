/**
 * The backlogs of one vhost, and the memory and the files that hold their messages. The queues of a fan-out share one
 * copy of a message in both.
 *
 * SPILL-1 The files are in the order of their messages. One disk operation runs at a time, so a file is read only after
 * it has been written.
 * SPILL-2 A message leaves its file before it is sent. So a crash loses the messages in memory, and repeats none.
 * SPILL-3 A stop writes the messages that are older than the files before them, and the recent ones behind them.
 * SPILL-4 A full disk loses nothing while the node runs: the content of the file stays in memory, and is charged.
 */
import type { Cause, Clock, Log, QueueUid, Refusals, VhostName } from '@warren/kernel'
import { type Account, FlowGate, type Lease } from '@warren/resources'
import { QueueBacklog, type WaitingMessage } from './queue-backlog.ts'
import { decodeEntries, decodeSummary, encodeFile, type FileEntry, TARGET_BYTES } from './waiting-file.ts'
import type { FoundFile, WaitingFolder } from './waiting-folder.ts'
import type { WaitingSpace } from './waiting-space.ts'

/** The heap memory of a message besides its record. */
const MESSAGE_BYTES = 384
/** The heap memory of an empty backlog. */
const BACKLOG_BYTES = 800
/** The memory budget of a vhost's recent messages. One file of this size is encoded in a few milliseconds. */
const FILE_BYTES_MAX = 4_194_304
/** While memory is scarce, files are smaller, but each still costs two syncs. */
const FILE_BYTES_MIN = 65_536
/** While the disk has no space, a vhost's messages wait in memory up to this size. */
const MEMORY_BYTES_MAX = 67_108_864
/** No further file is read while available queues have this much left to send. */
const LOADED_BYTES_MAX = 4 * FILE_BYTES_MAX
const FULL_RETRY_MS = 5_000

export interface BacklogHost {
  readonly account: Account
  readonly clock: Clock
  readonly log: Log
  readonly refusals: Refusals
  readonly space: WaitingSpace
  /** If absent, the messages wait only in memory. */
  readonly folder: WaitingFolder | undefined
  /** Messages were read back, so they can be sent. */
  loaded(): void
}

interface WaitingFile {
  readonly id: number
  /** The size on disk. */
  writtenBytes: number
  /** Defined until it has been written. */
  content: Buffer | undefined
  /** It may have messages of a backlog that was dropped. */
  hasGarbage: boolean
}

export type NewMessage = Omit<WaitingMessage, 'serial' | 'bytes' | 'targetCount'>

export class VhostBacklogs {
  readonly vhost: VhostName
  readonly backlogs = new Map<QueueUid, QueueBacklog>()
  readonly #host: BacklogHost
  readonly #account: Account
  readonly #lease: Lease
  readonly #backlogLease: Lease
  /** Shut while publishers are faster than the disk. */
  readonly #diskGate = new FlowGate()
  #files: WaitingFile[] = []
  #writtenBytes = 0
  #recentBytes = 0
  #loadedBytes = 0
  #serial = 0
  #fullUntilMs = Number.NEGATIVE_INFINITY
  #work: Promise<void> | undefined = undefined
  #isStopping = false

  constructor(vhost: VhostName, host: BacklogHost) {
    this.vhost = vhost
    this.#host = host
    this.#account = host.account.ofVhost(vhost)
    this.#lease = this.#account.lease('stalled')
    this.#backlogLease = this.#account.lease('remote')
  }

  get heldBytes(): number {
    return this.#lease.bytes + this.#writtenBytes
  }

  get isIdle(): boolean {
    return this.backlogs.size === 0 && this.#files.length === 0 && this.#work === undefined && this.#lease.bytes === 0
  }

  hasCapacity(recordBytes: number): boolean {
    const bytes = recordBytes + MESSAGE_BYTES
    if (this.#fitsOnDisk(bytes)) return true
    return this.heldBytes + bytes <= MEMORY_BYTES_MAX && bytes <= this.#account.freeBytes('stalled')
  }

  #fitsOnDisk(moreBytes: number): boolean {
    const { folder, space, clock } = this.#host
    if (folder === undefined || clock.nowMs() < this.#fullUntilMs) return false
    return space.fits(this.heldBytes, moreBytes, this.#account.node.vhostCount)
  }

  createBacklog(uid: QueueUid, queue: QueueBacklog['queue'], sinceMs: number, nextFileId?: number): QueueBacklog {
    const backlog = new QueueBacklog(uid, queue, nextFileId ?? this.#host.folder?.nextId ?? 0, sinceMs)
    this.backlogs.set(uid, backlog)
    this.#backlogLease.resizeAdmitted(this.backlogs.size * BACKLOG_BYTES) // The queue was admitted when it was declared.
    return backlog
  }

  /** Takes over a file of an earlier run. The caller counts its messages in their backlogs. */
  adopt({ id, bytes }: FoundFile): void {
    const file = { id, writtenBytes: 0, content: undefined, hasGarbage: false }
    this.#files.push(file)
    this.#setWritten(file, bytes)
  }

  /** The caller has admitted the message. Returns a gate if the publisher must wait for the disk. */
  add(backlogs: readonly QueueBacklog[], content: NewMessage): FlowGate | undefined {
    const message = this.#hold(content, backlogs.length)
    this.#recentBytes += message.bytes
    for (const backlog of backlogs) {
      backlog.recent.push(message)
      backlog.bytes += message.record.length
    }
    if (!this.#mustSpill) return undefined

    this.maintain()
    if (!this.#mustSpill) return undefined
    this.#diskGate.shut()
    return this.#diskGate
  }

  /** Removes the oldest message in memory. Only a backlog that has ended may have stored messages before it. */
  shift(backlog: QueueBacklog): WaitingMessage | undefined {
    const isLoaded = backlog.loaded.size > 0
    const message = (isLoaded ? backlog.loaded : backlog.recent).shift()
    if (message === undefined) return undefined
    backlog.bytes -= message.record.length
    message.targetCount -= 1
    if (message.targetCount > 0) return message

    if (isLoaded) this.#loadedBytes -= message.bytes
    else this.#recentBytes -= message.bytes
    this.#charge(-message.bytes)
    return message
  }

  /** Ends a backlog. Its stored messages are dropped, or purged without a `cause`, and the caller shifts the others. */
  remove(backlog: QueueBacklog, cause: Cause | undefined): void {
    backlog.hasEnded = true
    this.backlogs.delete(backlog.uid)
    this.#backlogLease.resizeAdmitted(this.backlogs.size * BACKLOG_BYTES)
    if (backlog.storedCount > 0) for (const file of this.#files) file.hasGarbage ||= file.id >= backlog.nextFileId
    this.#dropStored(backlog, cause)
  }

  /** Starts the disk operations that are due. */
  maintain(): void {
    const { folder } = this.#host
    if (folder === undefined || this.#work !== undefined || this.#isStopping) return
    if (this.#files.length === 0 && !this.#mustSpill && !this.backlogs.values().some(({ needsFile }) => needsFile)) {
      this.#diskGate.open()
      return
    }
    this.#work = this.#runDueWork(folder)
      .catch(folder.onFailure)
      .then(() => {
        this.#work = undefined
        this.#diskGate.open()
      })
  }

  /** SPILL-3. `inFlight` are older than all backlogs. No other method may be called afterwards. */
  async save(inFlight: readonly FileEntry[]): Promise<void> {
    const { folder, space } = this.#host
    this.#isStopping = true
    await this.#work
    const parts = [
      ['first', [...inFlight, ...this.#takeEntries('loaded')]],
      ['last', this.#takeEntries('recent')],
    ] as const
    if (folder === undefined) {
      for (const [, entries] of parts) for (const { targets } of entries) this.#dropAtStop(targets, 1, 'maintenance')
      return
    }

    await this.#sweep(folder)
    for (const [place, entries] of parts) if (entries.length > 0) this.#addFile(folder, place, entries)
    let spareBytes = space.spareDiskBytes()
    for (const file of this.#files) {
      const { content } = file
      if (content === undefined) continue
      spareBytes -= content.length
      if (spareBytes >= 0) await this.#write(folder, file)
      if (file.content === undefined) continue
      for (const [uid, count] of decodeSummary(content, folder.crc32)?.queues ?? [])
        this.#dropAtStop([uid], count, 'diskFull')
    }
  }

  #dropAtStop(uids: readonly QueueUid[], count: number, cause: Cause): void {
    for (const uid of uids)
      this.#host.refusals.record({ cause, outcome: 'drop', queue: this.backlogs.get(uid)?.queue, count })
  }

  get #mustSpill(): boolean {
    if (this.#recentBytes < FILE_BYTES_MIN) return false
    const budgetBytes = Math.min(FILE_BYTES_MAX, (this.#recentBytes + this.#account.freeBytes('stalled')) / 4)
    return this.#recentBytes >= budgetBytes && this.#fitsOnDisk(0)
  }

  /** SPILL-1. Writes and reads alternate, so that neither starves the other. */
  async #runDueWork(folder: WaitingFolder): Promise<void> {
    for (let hasWorked = true; hasWorked && !this.#isStopping;) {
      // Messages of a backlog that has just ended can still count as recent, although no backlog has them.
      const entries = this.#mustSpill ? this.#takeEntries('recent') : []
      if (entries.length > 0) this.#addFile(folder, 'last', entries)
      const mayWrite = this.#host.clock.nowMs() >= this.#fullUntilMs
      const unwritten = mayWrite ? this.#files.find(({ content }) => content !== undefined) : undefined
      if (unwritten !== undefined) await this.#write(folder, unwritten)
      if (!this.#mustSpill) this.#diskGate.open()

      const hasLoaded = await this.#loadNext(folder)
      hasWorked = (await this.#sweep(folder, 1)) || hasLoaded || unwritten !== undefined
    }
  }

  /** Empties this part of all backlogs, whose messages then count as stored. */
  #takeEntries(part: 'loaded' | 'recent'): FileEntry[] {
    const { clock, refusals, folder } = this.#host
    const targets = new Map<WaitingMessage, QueueUid[]>()
    for (const backlog of this.backlogs.values()) {
      if (backlog.storedCount === 0) backlog.nextFileId = folder?.nextId ?? 0
      for (let message = backlog[part].shift(); message !== undefined; message = backlog[part].shift()) {
        targets.getOrInsertComputed(message, () => []).push(backlog.uid)
        backlog.storedCount += 1
        backlog.storedBytes += message.record.length
        if (message.deferred !== undefined) backlog.deferToFiles(message.deferred, refusals)
        message.targetCount -= 1
        if (message.targetCount > 0) continue
        if (part === 'loaded') this.#loadedBytes -= message.bytes
        else this.#recentBytes -= message.bytes
        this.#charge(-message.bytes)
      }
    }

    const wallOffsetMs = clock.wallMs() - clock.nowMs()
    return [...targets]
      .sort(([left], [right]) => left.serial - right.serial)
      .map(([{ record, isChunk, sentAs, sinceMs }, uids]) => ({
        record,
        isChunk,
        sentAs,
        wallMs: sinceMs + wallOffsetMs,
        targets: uids,
      }))
  }

  #addFile(folder: WaitingFolder, place: 'first' | 'last', entries: readonly FileEntry[]): void {
    const file = { id: folder.takeId(place), writtenBytes: 0, content: undefined, hasGarbage: false }
    this.#setContent(file, encodeFile(this.vhost, entries, folder.crc32))
    if (place === 'first') this.#files.unshift(file)
    else this.#files.push(file)
  }

  /** Writes the file's content, or removes the file if it has none. */
  async #write(folder: WaitingFolder, file: WaitingFile): Promise<void> {
    const { content } = file
    if (content !== undefined && (await folder.write(file.id, content))) {
      this.#setContent(file, undefined)
      this.#setWritten(file, content.length)
      return
    }

    // SPILL-2 and SPILL-4: an earlier version of the file has messages that are about to be sent.
    if (content !== undefined) this.#fullUntilMs = this.#host.clock.nowMs() + FULL_RETRY_MS
    if (file.writtenBytes > 0) await folder.remove(file.id)
    this.#setWritten(file, 0)
    if (content === undefined) this.#files = this.#files.filter((other) => other !== file)
  }

  /** Reads the oldest file that an available queue needs. Returns false if there is none. */
  async #loadNext(folder: WaitingFolder): Promise<boolean> {
    const all = [...this.backlogs.values()]
    const needy = all.filter(({ needsFile }) => needsFile)
    const isAhead = this.#loadedBytes > LOADED_BYTES_MAX && all.some((each) => each.isDraining && each.loaded.size > 0)
    if (needy.length === 0 || isAhead || this.#isStopping) return false

    const firstId = needy.reduce((id, { nextFileId }) => Math.min(id, nextFileId), Number.POSITIVE_INFINITY)
    const file = this.#files.find(({ id }) => id >= firstId)
    if (file !== undefined) await this.#take(folder, file, new Set(needy.filter((each) => each.nextFileId <= file.id)))
    // The messages that are still counted were in a damaged file.
    else for (const each of needy) this.#dropStored(each, 'messageDamaged')
    this.#host.loaded()
    return true
  }

  /** Removes the messages of dropped backlogs from up to `filesMax` files. Returns false if no file had any. */
  async #sweep(folder: WaitingFolder, filesMax = Number.POSITIVE_INFINITY): Promise<boolean> {
    const files = this.#files.filter(({ hasGarbage }) => hasGarbage).slice(0, filesMax)
    for (const file of files) await this.#take(folder, file, new Set())
    return files.length > 0
  }

  /** Moves the file's messages for `takers` to memory, and leaves only those for the other backlogs in the file. */
  async #take(folder: WaitingFolder, file: WaitingFile, takers: ReadonlySet<QueueBacklog>): Promise<void> {
    const isNeeded = this.backlogs.values().some((each) => each.storedCount > 0 && each.nextFileId <= file.id)
    const entries = isNeeded ? await this.#read(folder, file) : []
    file.hasGarbage = false

    const left: FileEntry[] = []
    const taken: (readonly [FileEntry, QueueBacklog[]])[] = []
    let isChanged = entries.length === 0
    for (const entry of entries) {
      const backlogs = entry.targets.flatMap((uid) => this.backlogs.get(uid) ?? [])
      const waiting = backlogs.filter(({ nextFileId }) => nextFileId <= file.id)
      const taking = waiting.filter((backlog) => takers.has(backlog))
      const targets = waiting.filter((backlog) => !takers.has(backlog)).map(({ uid }) => uid)
      if (taking.length > 0) taken.push([entry, taking])
      if (targets.length > 0) left.push({ ...entry, targets })
      isChanged ||= targets.length < entry.targets.length
    }

    if (isChanged) {
      this.#setContent(file, left.length === 0 ? undefined : encodeFile(this.vhost, left, folder.crc32))
      await this.#write(folder, file)
    }
    for (const backlog of takers) backlog.nextFileId = file.id + 1
    for (const [entry, backlogs] of taken) this.#load(entry, backlogs)
  }

  async #read(folder: WaitingFolder, { id, content }: WaitingFile): Promise<readonly FileEntry[]> {
    const bytes = content ?? (await folder.read(id))
    const entries = bytes && decodeEntries(bytes, folder.crc32)
    if (entries === undefined)
      this.#host.log.error('file of waiting publishes is damaged: its messages are lost', { vhost: this.vhost })
    return entries ?? []
  }

  #load({ record, isChunk, sentAs, wallMs }: FileEntry, targets: readonly QueueBacklog[]): void {
    const { clock } = this.#host
    const backlogs = targets.filter(({ hasEnded }) => !hasEnded) // One may have been dropped during the write.
    if (backlogs.length === 0) return
    const sinceMs = clock.nowMs() - Math.max(0, clock.wallMs() - wallMs)
    // A view would keep the whole file in memory.
    const content = {
      record: Buffer.from(record),
      isChunk,
      sentAs,
      sinceMs,
      pendingReturn: undefined,
      deferred: undefined,
    }
    const message = this.#hold(content, backlogs.length)
    this.#loadedBytes += message.bytes
    for (const backlog of backlogs) {
      backlog.loaded.push(message)
      backlog.storedCount -= 1
      backlog.storedBytes -= record.length
    }
  }

  #dropStored(backlog: QueueBacklog, cause: Cause | undefined): void {
    const { queue, storedCount: count } = backlog
    if (cause !== undefined && count + backlog.loaded.size > 0) backlog.failStored({ cause, queue })
    if (cause !== undefined && count > 0) this.#host.refusals.record({ cause, outcome: 'drop', queue, count })
    backlog.bytes -= backlog.storedBytes
    backlog.storedCount = 0
    backlog.storedBytes = 0
    backlog.settleStored()
  }

  #hold(content: NewMessage, targetCount: number): WaitingMessage {
    const { record, isChunk, sentAs, sinceMs, pendingReturn, deferred } = content
    const bytes = record.length + MESSAGE_BYTES + targetCount * 2 * TARGET_BYTES
    this.#serial += 1
    this.#charge(bytes)
    return { serial: this.#serial, record, isChunk, sentAs, sinceMs, bytes, pendingReturn, deferred, targetCount }
  }

  #setContent(file: WaitingFile, content: Buffer | undefined): void {
    this.#charge((content?.length ?? 0) - (file.content?.length ?? 0))
    file.content = content
  }

  #setWritten(file: WaitingFile, bytes: number): void {
    const { space } = this.#host
    const change = bytes - file.writtenBytes
    file.writtenBytes = bytes
    this.#writtenBytes += change
    space.writtenBytes += change
    space.heldBytes += change
  }

  #charge(bytes: number): void {
    this.#lease.resizeAdmitted(this.#lease.bytes + bytes) // Each message was admitted when it began to wait.
    this.#host.space.heldBytes += bytes
  }
}
