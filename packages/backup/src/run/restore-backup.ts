/** Applies the records of a backup in their order. A dry run validates the same records, and changes nothing. */

import { chunkRecords, chunkTimeMs, decodeTable } from '@warren/codec'
import { assertNever, type Result } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { asResult, BackupError, queueLabel } from '../backup-error.ts'
import {
  type BackupRecord,
  type ByteSource,
  type QueueAddress,
  type RecordHead,
  RecordReader,
  type SkippedQueue,
} from '../format/records.ts'
import type { BackupService } from '../node/backup-service.ts'
import type { Question, Questions } from '../node/questions.ts'
import { readEntries } from '../queues/message-entry.ts'
import { readChunks, type StreamWrite } from '../queues/stream-restore.ts'
import { ClusterAccess, Setback } from './cluster-access.ts'
import { type BackedUpQueue, isCompacted, RestoreTargets } from './restore-targets.ts'

/** The list of queues and the definitions stay in memory. This much is enough for half a million bound queues. */
const OUTLINE_BYTES_MAX = 512 * 1024 ** 2
const RECORD_BYTES_MIN = 400
const WARNINGS_MAX = 100

export interface DefinitionsTarget {
  /** Resolves to the reason if the import of the documents, in their order, would fail. Nothing changes. */
  check(documents: readonly Buffer[]): Promise<string | undefined>
  /** Imports one of the checked documents, unless this is a dry run. Resolves to its warnings. */
  load(document: Buffer): Promise<Result<readonly string[], { readonly text: string; readonly mayPass: boolean }>>
}

/** The part of a backup that precedes its messages. */
export interface BackupOutline {
  /** The queues that have content, or were unavailable. */
  readonly queues: readonly QueueAddress[]
  readonly documents: readonly Buffer[]
  /** Whether an MQTT client has connected to the session that a queue of the running cluster belongs to. */
  hasSessionOwner(queue: QueueRecord): Promise<boolean>
}

export interface RestorePlan {
  /** Undefined for a queue that is not restored. */
  targetOf(queue: QueueAddress): QueueAddress | undefined
  /** Returns the part of a document that is to be imported, with the names of the targets. */
  filter(document: Buffer, warn: (text: string) => void): Promise<Result<Buffer, string>>
}

interface RestoreOptions {
  readonly read: ByteSource
  /** Called once, before the first change. */
  plan(outline: BackupOutline): Promise<Result<RestorePlan, string>>
  /** Undefined skips the definitions. */
  readonly definitions: DefinitionsTarget | undefined
  /** A restore continues an earlier one with the same id. The default is the id of the backup. */
  readonly restoreId: string | undefined
  readonly isDryRun: boolean
  readonly mayAppend: boolean
  readonly mayOverflow: boolean
  readonly messageBytesMax: number
  progress(messages: number, total: number): void
}

interface RestoreSummary {
  readonly id: string
  readonly createdMs: number
  readonly queues: number
  readonly messages: number
  /** The part of `messages` that an earlier attempt had restored. Always 0 in a dry run. */
  readonly skipped: number
  /** The queues in which an earlier attempt has begun. */
  readonly resumedQueues: number
  /** The selected queues that the backup has skipped. */
  readonly missing: readonly SkippedQueue[]
  readonly warnings: readonly string[]
}

export function restoreBackup(
  service: BackupService,
  options: RestoreOptions,
): Promise<Result<RestoreSummary, string>> {
  return asResult(restore(new ClusterAccess(service), options))
}

async function restore(cluster: ClusterAccess, options: RestoreOptions): Promise<RestoreSummary> {
  await cluster.persist(() => cluster.barrier())
  const reader = new RecordReader(options.read, options.messageBytesMax)
  const { head: header } = await reader.next()
  if (header.kind !== 'header') throw reader.invalid('the header is missing')
  const { queues, documents, next } = await readOutline(reader)
  const hasSessionOwner = async (queue: QueueRecord): Promise<boolean> => {
    const target = await cluster.askLeader(queue, 'inspect', { uid: queue.uid, restore: header.id })
    return target?.value.hasSessionOwner === true
  }
  const plan = unwrap(
    await options.plan({ queues: [...queues, ...(header.skipped ?? [])], documents, hasSessionOwner }),
  )
  const restoreId = options.restoreId === undefined ? header.id : `${header.id}.${options.restoreId}`
  const targets = queues.map((queue, number) => {
    const target = plan.targetOf(queue)
    const isMoved = target?.vhost !== queue.vhost || target.name !== queue.name
    // One target can receive several queues of a backup, each with a progress of its own.
    return target && { ...queue, ...target, restoreId: isMoved ? `${restoreId}#${number}` : restoreId }
  })
  const writer = new RestoreWriter(cluster, reader, targets, { ...options, plan })
  const resumedQueues = await writer.targets.check(writer.selected)
  await writer.importDefinitions(documents.splice(0))
  let record = next
  for (; record.head.kind !== 'end'; record = await reader.next()) await writer.apply(record)
  const { messages, skipped, read } = writer
  const isWhole = writer.selected.length === queues.length
  if (isWhole && record.head.messages !== read)
    throw reader.invalid(`it counts ${record.head.messages} of ${read} messages`)
  const missing = [...(header.skipped ?? []), ...(record.head.skipped ?? [])].filter((queue) => plan.targetOf(queue))
  const { id, createdMs } = header
  const counts = { queues: writer.selected.length, messages, skipped, resumedQueues }
  return { id, createdMs, ...counts, missing, warnings: writer.warnings() }
}

/** Reads the records that precede the messages. `next` is the record after them. */
async function readOutline(reader: RecordReader) {
  const queues: Omit<BackedUpQueue, 'restoreId'>[] = []
  const documents: Buffer[] = []
  for (let bytes = 0; bytes <= OUTLINE_BYTES_MAX;) {
    const next = await reader.next()
    const { head, data } = next
    if (head.kind === 'queue' && documents.length === 0) {
      const table = decodeTable(data, 0, data.length)
      if (!table.ok) throw reader.invalid('the arguments of its queue are malformed')
      queues.push({ ...head, arguments: table.value })
    } else if (head.kind === 'definitions') documents.push(data)
    else return { queues, documents, next }
    bytes += RECORD_BYTES_MIN + data.length
  }
  throw reader.invalid('the backup has too many queues and definitions')
}

function unwrap<Value>(result: Result<Value, string>): Value {
  if (result.ok) return result.value
  throw new BackupError(result.error)
}

type WriterOptions = Omit<RestoreOptions, 'plan'> & { readonly plan: RestorePlan }

/** The queue whose records are being applied. `record` is undefined if they are only validated. */
interface Section {
  readonly number: number
  readonly queue: BackedUpQueue
  readonly record: QueueRecord | undefined
  entries: number
  bytes: number
}

class RestoreWriter {
  readonly targets: RestoreTargets
  readonly selected: readonly BackedUpQueue[]
  /** The messages of the selected queues so far, and the part of them that is not outdated. */
  read = 0
  messages = 0
  skipped = 0
  readonly #cluster: ClusterAccess
  readonly #reader: RecordReader
  /** By their numbers in the backup. */
  readonly #queues: readonly (BackedUpQueue | undefined)[]
  readonly #options: WriterOptions
  readonly #warnings = new Set<string>()
  /** By vhost: the retained MQTT messages whose topics have newer ones. */
  readonly #outdated = new Map<string, number>()
  readonly #total: number
  #section: Section | undefined = undefined

  constructor(
    cluster: ClusterAccess,
    reader: RecordReader,
    queues: readonly (BackedUpQueue | undefined)[],
    options: WriterOptions,
  ) {
    this.#cluster = cluster
    this.#reader = reader
    this.#queues = queues
    this.#options = options
    this.targets = new RestoreTargets(cluster, { ...options, importsDefinitions: options.definitions !== undefined })
    this.selected = queues.filter((queue) => queue !== undefined)
    this.#total = this.selected.reduce((sum, { messages }) => sum + messages, 0)
  }

  async apply({ head, data }: BackupRecord): Promise<void> {
    switch (head.kind) {
      case 'definitions':
        return this.importDefinitions([data])
      case 'messages': {
        const section = await this.#enter(head.queue)
        if (section === undefined) return
        await (section.queue.isStream ? this.#writeChunks(section, data) : this.#writeEntries(section, data))
        return this.#options.progress(this.read, Math.max(this.read, this.#total))
      }
      case 'streamEnd': {
        const section = await this.#enter(head.queue)
        return section && this.#finishStream(section, head)
      }
      case 'header':
      case 'queue':
      case 'end':
        throw this.#reader.invalid('it is out of order')
      default:
        assertNever(head)
    }
  }

  /** All documents are compared with the cluster and checked before the first is imported, as in a dry run. */
  async importDefinitions(documents: readonly Buffer[]): Promise<void> {
    const { definitions, plan } = this.#options
    if (definitions === undefined) return
    const filtered: Buffer[] = []
    for (const document of documents) filtered.push(unwrap(await plan.filter(document, (text) => this.#warn(text))))
    const problem = await definitions.check(filtered)
    if (problem !== undefined) throw new BackupError(`the definitions cannot be imported: ${problem}`)
    for (const document of filtered) await this.#load(definitions, document)
  }

  warnings(): readonly string[] {
    const retained = Array.from(
      this.#outdated,
      ([vhost, count]) =>
        `${count} retained MQTT messages in vhost '${vhost}' were skipped, because their topics already have a retained message`,
    )
    return [...retained, ...this.#warnings]
  }

  async #load(definitions: DefinitionsTarget, document: Buffer): Promise<void> {
    const warnings = await this.#cluster.persist(async () => {
      const loaded = await definitions.load(document)
      if (loaded.ok) return loaded.value
      if (loaded.error.mayPass) return new Setback(loaded.error.text)
      throw new BackupError(`the definitions cannot be imported: ${loaded.error.text}`)
    })
    for (const warning of warnings) this.#warn(warning)
  }

  /** Resolves to undefined for a queue that is not selected. */
  async #enter(number: number): Promise<Section | undefined> {
    if (this.#section?.number === number) return this.#section
    const queue = this.#queues[number]
    if (number >= this.#queues.length || number < (this.#section?.number ?? 0))
      throw this.#reader.invalid('it is out of order')
    if (queue === undefined) return undefined
    const { isDryRun } = this.#options
    if (this.#section === undefined && !isDryRun) await this.targets.reserve(this.selected)
    const isOutdated = this.targets.outdated.has(queue)
    if (isOutdated) this.#warn(`${queueLabel(queue)} is skipped, because its exchange has a newer history`)
    this.#section = {
      number,
      queue,
      record: isDryRun || isOutdated ? undefined : await this.targets.declare(queue),
      entries: 0,
      bytes: 0,
    }
    return this.#section
  }

  async #writeEntries(section: Section, data: Buffer): Promise<void> {
    const entries = readEntries(data)
    if (entries === undefined) throw this.#reader.invalid('a message is malformed')
    const written = await this.#write(section, 'write', { first: section.entries }, data)
    section.entries += entries.length
    const { queue } = section
    const count = entries.filter(({ record }) => record !== undefined).length
    const { skipped = 0, outdated = 0 } = written ?? {}
    this.read += count
    this.messages += this.targets.outdated.has(queue) ? 0 : count - outdated
    this.skipped += skipped
    if (outdated > 0) this.#outdated.set(queue.vhost, (this.#outdated.get(queue.vhost) ?? 0) + outdated)
  }

  async #writeChunks(section: Section, data: Buffer): Promise<void> {
    const { broker, clock } = this.#cluster.service.dependencies
    const chunks = readChunks(data, broker.directory.streams.crc32)
    if (chunks?.[0] === undefined) throw this.#reader.invalid('a chunk is malformed')
    const { ageMsMax = Number.POSITIVE_INFINITY, bytesMax = Number.POSITIVE_INFINITY } =
      section.record?.settings.stream ?? {}
    section.bytes += data.length
    if (clock.wallMs() - chunkTimeMs(chunks[0]) > ageMsMax) {
      this.#warn(`${queueLabel(section.queue)} has messages older than its max-age, which retention will remove`)
    }
    if (section.bytes > bytesMax) {
      this.#warn(
        `${queueLabel(section.queue)} exceeds its max-length-bytes, so retention may remove its oldest messages`,
      )
    }
    const mayAppend = this.#options.mayAppend && section.record !== undefined && !isCompacted(section.record)
    const written = await this.#write(section, 'writeStream', { mayAppend }, data)
    this.#streamWritten(section, written)
    if (written?.isMoved === true && Number.isFinite(bytesMax)) {
      this.#warn(`${queueLabel(section.queue)} has a max-length-bytes, so retention may remove its own messages first`)
    }
    const count = chunks.reduce((sum, chunk) => sum + chunkRecords(chunk), 0)
    this.read += count
    this.messages += count
  }

  async #finishStream(section: Section, { state }: Extract<RecordHead, { kind: 'streamEnd' }>): Promise<void> {
    if (!section.queue.isStream) throw this.#reader.invalid('its queue is not a stream')
    const written = await this.#write(section, 'finishStream', { state })
    this.#streamWritten(section, written)
    const outdated = written?.outdated ?? 0
    if (outdated === 0) return
    const label = queueLabel(section.queue)
    this.#warn(`${label} keeps ${outdated} offsets or sequences that clients have stored since the backup`)
  }

  #streamWritten({ queue }: Section, written: StreamWrite | undefined): void {
    this.skipped += written?.skipped ?? 0
    if (written?.isMoved !== true) return
    this.#warn(
      `${queueLabel(queue)} has other messages: the restored ones have new offsets, and stored offsets are skipped`,
    )
  }

  /** Resolves to undefined if the section is only validated. */
  async #write<Kind extends 'write' | 'writeStream' | 'finishStream'>(
    { queue, record }: Section,
    kind: Kind,
    fields: Omit<Question<Kind>, 'uid' | 'restore'>,
    data?: Buffer,
  ): Promise<Questions[Kind][1] | undefined> {
    if (record === undefined) return undefined
    const cluster = this.#cluster
    const { broker } = cluster.service.dependencies
    await cluster.persist(
      async () => broker.isBlocked(record.vhost) && new Setback('a memory or disk alarm blocks publishing'),
    )
    const question = { ...fields, uid: record.uid, restore: queue.restoreId } as Question<Kind> // Now complete.
    const answer = await cluster.askLeader(record, kind, question, data)
    if (answer === undefined) throw new BackupError(`${queueLabel(queue)} was deleted during the restore`)
    return answer.value
  }

  #warn(text: string): void {
    this.#warnings.add(this.#warnings.size < WARNINGS_MAX ? text : 'further warnings are not shown')
  }
}
