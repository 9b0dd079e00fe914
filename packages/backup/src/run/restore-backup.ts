/** Applies the records of a backup in their order. A dry run validates the same records, and changes nothing. */
import { readChunks, readEntries, type StreamWrite } from '@warren/broker'
import { chunkRecords, chunkTimeMs, decodeTable } from '@warren/codec'
import { assertNever, type Result } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { asResult, BackupError, queueLabel } from '../backup-error.ts'
import { type BackupRecord, type ByteSource, type RecordHead, RecordReader } from '../format/records.ts'
import type { BackupService } from '../node/backup-service.ts'
import type { Question, Questions } from '../node/questions.ts'
import { ClusterAccess, Setback } from './cluster-access.ts'
import { type BackedUpQueue, RestoreTargets } from './restore-targets.ts'

/** The list of queues stays in memory. This much is enough for half a million. */
const QUEUE_LIST_BYTES_MAX = 256 * 1024 ** 2
const QUEUE_BYTES_MIN = 400
const WARNINGS_MAX = 100

export interface DefinitionsTarget {
  /** Imports one document, or in a dry run validates it. Resolves to its warnings. */
  load(document: Buffer): Promise<Result<readonly string[], { readonly text: string; readonly mayPass: boolean }>>
}

interface RestoreOptions {
  readonly read: ByteSource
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
  readonly warnings: readonly string[]
}

export function restoreBackup(
  service: BackupService,
  options: RestoreOptions,
): Promise<Result<RestoreSummary, string>> {
  return asResult(restore(new ClusterAccess(service), options))
}

async function restore(cluster: ClusterAccess, options: RestoreOptions): Promise<RestoreSummary> {
  await cluster.requireFeatureFlags()
  const reader = new RecordReader(options.read, options.messageBytesMax)
  const { head: header } = await reader.next()
  if (header.kind !== 'header') throw reader.invalid('the header is missing')
  const queues: BackedUpQueue[] = []
  let record = await reader.next()
  for (let bytes = 0; record.head.kind === 'queue'; record = await reader.next()) {
    const table = decodeTable(record.data, 0, record.data.length)
    bytes += QUEUE_BYTES_MIN + record.data.length
    if (!table.ok) throw reader.invalid('the arguments of its queue are malformed')
    if (bytes > QUEUE_LIST_BYTES_MAX) throw reader.invalid('the backup has too many queues')
    queues.push({ ...record.head, arguments: table.value })
  }
  const restoreId = options.restoreId === undefined ? header.id : `${header.id}.${options.restoreId}`
  const writer = new RestoreWriter(cluster, reader, queues, { ...options, restoreId })
  const resumedQueues = await writer.targets.check(queues)
  while (record.head.kind !== 'end') {
    await writer.apply(record)
    record = await reader.next()
  }
  const { messages, skipped, warnings } = writer
  if (record.head.messages !== messages)
    throw reader.invalid(`it counts ${record.head.messages} of ${messages} messages`)
  const { id, createdMs } = header
  return { id, createdMs, queues: queues.length, messages, skipped, resumedQueues, warnings: [...warnings] }
}

/** The queue whose records are being applied. `record` is undefined in a dry run. */
interface Section {
  readonly number: number
  readonly queue: BackedUpQueue
  readonly record: QueueRecord | undefined
  entries: number
  bytes: number
}

class RestoreWriter {
  readonly targets: RestoreTargets
  readonly warnings = new Set<string>()
  messages = 0
  skipped = 0
  readonly #cluster: ClusterAccess
  readonly #reader: RecordReader
  readonly #queues: readonly BackedUpQueue[]
  readonly #options: RestoreOptions & { readonly restoreId: string }
  readonly #total: number
  #section: Section | undefined = undefined

  constructor(
    cluster: ClusterAccess,
    reader: RecordReader,
    queues: readonly BackedUpQueue[],
    options: RestoreOptions & { readonly restoreId: string },
  ) {
    this.#cluster = cluster
    this.#reader = reader
    this.#queues = queues
    this.#options = options
    this.targets = new RestoreTargets(cluster, { ...options, importsDefinitions: options.definitions !== undefined })
    this.#total = queues.reduce((sum, { messages }) => sum + messages, 0)
  }

  async apply({ head, data }: BackupRecord): Promise<void> {
    switch (head.kind) {
      case 'definitions':
        return this.#loadDefinitions(data)
      case 'messages': {
        const section = await this.#enter(head.queue)
        await (section.queue.isStream ? this.#writeChunks(section, data) : this.#writeEntries(section, data))
        return this.#options.progress(this.messages, Math.max(this.messages, this.#total))
      }
      case 'streamEnd':
        return this.#finishStream(await this.#enter(head.queue), head)
      case 'header':
      case 'queue':
      case 'end':
        throw this.#reader.invalid('it is out of order')
      default:
        assertNever(head)
    }
  }

  async #loadDefinitions(document: Buffer): Promise<void> {
    const { definitions } = this.#options
    if (definitions === undefined) return
    const warnings = await this.#cluster.persist(async () => {
      const loaded = await definitions.load(document)
      if (loaded.ok) return loaded.value
      if (loaded.error.mayPass) return new Setback(loaded.error.text)
      throw new BackupError(`the definitions cannot be imported: ${loaded.error.text}`)
    })
    for (const warning of warnings) this.#warn(warning)
  }

  async #enter(number: number): Promise<Section> {
    if (this.#section?.number === number) return this.#section
    const queue = this.#queues[number]
    if (queue === undefined || number < (this.#section?.number ?? 0)) throw this.#reader.invalid('it is out of order')
    const { isDryRun } = this.#options
    if (this.#section === undefined && !isDryRun) await this.targets.reserve(this.#queues)
    this.#section = {
      number,
      queue,
      record: isDryRun ? undefined : await this.targets.declare(queue),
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
    this.messages += entries.filter(({ record }) => record !== undefined).length
    this.skipped += written?.skipped ?? 0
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
    this.#streamWritten(
      section,
      await this.#write(section, 'writeStream', { mayAppend: this.#options.mayAppend }, data),
    )
    this.messages += chunks.reduce((sum, chunk) => sum + chunkRecords(chunk), 0)
  }

  async #finishStream(section: Section, { state }: Extract<RecordHead, { kind: 'streamEnd' }>): Promise<void> {
    if (!section.queue.isStream) throw this.#reader.invalid('its queue is not a stream')
    this.#streamWritten(section, await this.#write(section, 'finishStream', { state }))
  }

  #streamWritten({ queue }: Section, written: StreamWrite | undefined): void {
    this.skipped += written?.skipped ?? 0
    if (written?.isMoved !== true) return
    this.#warn(
      `${queueLabel(queue)} has other messages: the restored ones have new offsets, and stored offsets are skipped`,
    )
  }

  /** Resolves to undefined in a dry run. */
  async #write<Kind extends 'write' | 'writeStream' | 'finishStream'>(
    { queue, record }: Section,
    kind: Kind,
    fields: Omit<Question<Kind>, 'uid' | 'restore'>,
    data?: Buffer,
  ): Promise<Questions[Kind][1] | undefined> {
    if (record === undefined) return undefined
    const cluster = this.#cluster
    const { broker } = cluster.service.dependencies
    await cluster.persist(async () => broker.isBlocked && new Setback('a memory or disk alarm blocks publishing'))
    const question = { ...fields, uid: record.uid, restore: this.#options.restoreId } as Question<Kind> // Now complete.
    const answer = await cluster.askLeader(record, kind, question, data)
    if (answer === undefined) throw new BackupError(`${queueLabel(queue)} was deleted during the restore`)
    return answer.value
  }

  #warn(text: string): void {
    this.warnings.add(this.warnings.size < WARNINGS_MAX ? text : 'further warnings are not shown')
  }
}
