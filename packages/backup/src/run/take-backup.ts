/** Writes the records of a backup, in the order in which a restore applies them. */

import { countOffsets } from '@warren/broker'
import { ByteWriter, encodeTable } from '@warren/codec'
import type { QueueUid, Result } from '@warren/kernel'
import {
  COMMIT_QUEUE,
  defaultPrioritiesOf,
  isDelayQueue,
  isMqttQueue,
  isRetaining,
  isStream,
  isTransactionQueue,
  MQTT_RETAINED_QUEUE,
  type QueueRecord,
  roleOf,
} from '@warren/model'
import { gapsOf } from '@warren/streams'
import { asResult, BackupError, queueLabel, UnavailableError } from '../backup-error.ts'
import { encodeHead, NO_DATA, type QueueHead, type RecordHead, type SkippedQueue } from '../format/records.ts'
import type { BackupService } from '../node/backup-service.ts'
import type { SealedStream } from '../queues/stream-backup.ts'
import { ClusterAccess, type Setback } from './cluster-access.ts'
import { ClusterSnapshot, SKIP_ADVICE, STREAM_TIMED_OUT } from './cluster-snapshot.ts'

/** Compaction runs at most once a minute, so a second or third pass over the newest messages finds no gap. */
const COMPACTED_PASSES_MAX = 16
/** Enough for a failover. A queue whose node is known to be down is skipped at once. */
const SKIP_AFTER_MS = 15_000

export interface DefinitionsPart {
  /** A definitions document. */
  readonly text: string
  /** Shovels and federation links start after the messages are restored. */
  readonly followsMessages: boolean
}

interface BackupOptions {
  /** Unique. It is the default id of the backup's restores. */
  readonly id: string
  isSelected(queue: QueueRecord): boolean
  /** An unavailable queue does not fail the backup. */
  readonly maySkip?: boolean
  /** Called once, right after the snapshot. */
  definitions(): Iterable<DefinitionsPart>
  /** Resolves to false if the receiver is gone. `bytes` may change afterwards. */
  write(bytes: Buffer): Promise<boolean>
  progress(messages: number, total: number): void
}

interface BackupSummary {
  readonly id: string
  readonly queues: number
  readonly messages: number
  /** The backup is complete only if this is empty. */
  readonly skipped: readonly SkippedQueue[]
  readonly warnings: readonly string[]
}

export function takeBackup(service: BackupService, options: BackupOptions): Promise<Result<BackupSummary, string>> {
  return asResult(new BackupWriter(new ClusterAccess(service), options).run())
}

class BackupWriter {
  readonly #cluster: ClusterAccess
  readonly #options: BackupOptions
  readonly #warnings: string[] = []
  #messages = 0
  #total = 0

  constructor(cluster: ClusterAccess, options: BackupOptions) {
    this.#cluster = cluster
    this.#options = options
  }

  async run(): Promise<BackupSummary> {
    const cluster = this.#cluster
    await cluster.persist(() => cluster.barrier())
    const { clock } = cluster.service.dependencies
    const skipsAtMs = clock.nowMs() + SKIP_AFTER_MS
    const maySkip = (queue: QueueRecord): boolean => {
      if (cluster.metadata.unfinished !== undefined) return false // A later slice may give the queue a new leader.
      const { leader } = cluster.metadata.queueByUid(queue.uid) ?? queue // It may have failed over just now.
      return cluster.metadata.member(leader)?.running !== true || clock.nowMs() >= skipsAtMs
    }
    const isSelected = (queue: QueueRecord): boolean => isBackedUp(queue) && this.#options.isSelected(queue)
    let attempt = 0
    let snapshot: ClusterSnapshot | undefined
    const timedOutStreams = new Set<QueueUid>()
    const take = async (): Promise<ClusterSnapshot | Setback> => {
      snapshot?.close()
      attempt += 1
      snapshot = new ClusterSnapshot(cluster, `${this.#options.id} ${attempt}`, timedOutStreams)
      const setback = await snapshot.take(isSelected, this.#options.maySkip === true ? maySkip : undefined)
      // The wait for the stream may have used up the time that `persist` allows.
      return setback === STREAM_TIMED_OUT ? take() : (setback ?? snapshot)
    }
    try {
      return await this.#writeAll(await cluster.persist(take))
    } finally {
      snapshot?.close()
    }
  }

  async #writeAll(snapshot: ClusterSnapshot): Promise<BackupSummary> {
    const { id } = this.#options
    const definitions = this.#options.definitions()
    for (const queue of snapshot.unreleased.filter((commits) => !this.#options.isSelected(commits))) {
      this.#warnings.push(
        `the backup may have a commit's acknowledgements without its messages, because ${queueLabel(queue)} is not selected and may still hold them. Repeat the backup, or back up the whole vhost.`,
      )
    }
    const all = [...snapshot.streams.values(), ...snapshot.queues.values()]
    all.sort(({ record: one }, { record: other }) => rankOf(one) - rankOf(other) || one.uid - other.uid)
    const createdMs = Math.floor(this.#cluster.service.dependencies.clock.wallMs())
    const skipped = Array.from(snapshot.unavailable, ([{ vhost, name }, reason]) => ({ vhost, name, reason }))
    await this.#write({ kind: 'header', id, createdMs, ...skippedField(skipped) })
    for (const { record, sealed } of all) {
      const head = queueHead(record, 'state' in sealed ? streamSize(sealed) : sealed)
      const table = new ByteWriter()
      encodeTable(record.arguments, table)
      this.#total += head.messages
      await this.#write(head, table.view())
    }
    const late: string[] = []
    for (const { text, followsMessages } of definitions) {
      if (followsMessages) late.push(text)
      else await this.#write({ kind: 'definitions' }, Buffer.from(text))
    }
    const unfinished: SkippedQueue[] = []
    for (const [number, { record, sealed }] of all.entries()) {
      try {
        if ('state' in sealed) await this.#writeStream(snapshot, record, number, sealed)
        else await this.#writeQueue(snapshot, record, number, sealed.messages)
      } catch (error) {
        if (!(error instanceof UnavailableError)) throw error
        if (this.#options.maySkip !== true) throw new BackupError(`${error.message}\n${SKIP_ADVICE}`)
        unfinished.push({ vhost: record.vhost, name: record.name, reason: error.message })
      }
    }
    for (const text of late) await this.#write({ kind: 'definitions' }, Buffer.from(text))
    await this.#write({ kind: 'end', messages: this.#messages, ...skippedField(unfinished) })
    const counts = { queues: all.length, messages: this.#messages }
    return { id, ...counts, skipped: [...skipped, ...unfinished], warnings: this.#warnings }
  }

  /** `count` is the number of messages that the snapshot had when it was sealed. */
  async #writeQueue(snapshot: ClusterSnapshot, queue: QueueRecord, number: number, count: number): Promise<void> {
    const cluster = this.#cluster
    const { uid, leader, name } = queue
    const received = isTransactionQueue(name) ? snapshot.received : {}
    let missing = count
    for (let after: number | undefined = 0; after !== undefined;) {
      const question = { backup: snapshot.id, uid, after, received }
      const { value, data } = await cluster.persist(async () => {
        const answer = await cluster.service.ask(leader, 'read', question)
        const node = cluster.nodeName(leader)
        if (answer.kind === 'refused')
          throw new UnavailableError(`${queueLabel(queue)} on node ${node}: ${answer.text}`)
        if (answer.kind === 'unavailable' && cluster.metadata.member(leader)?.running !== true) {
          throw new UnavailableError(`node ${node} went down before ${queueLabel(queue)} was read`)
        }
        return cluster.outcomeOf<'read'>(queue, leader, answer)
      })
      missing -= value.messages + value.omitted
      this.#total -= value.omitted
      await this.#writeMessages(number, data, value.messages)
      after = value.last as number | undefined
    }
    if (missing > 0) throw new BackupError(`${missing} messages of ${queueLabel(queue)} could not be read`)
  }

  /** Compaction may replace a message by one beyond the sealed end, so the end of a stream with new gaps moves on. */
  async #writeStream(
    snapshot: ClusterSnapshot,
    stream: QueueRecord,
    number: number,
    first: SealedStream,
  ): Promise<void> {
    let [sealed, offset] = [first, first.state.firstOffset]
    for (let pass = 1; ; pass += 1) {
      const [from, before] = [offset, this.#messages]
      offset = await this.#writeChunks(stream, number, offset, sealed)
      const hasGaps = this.#messages - before < offset - from
      const isCompacted = this.#cluster.metadata.queueByUid(stream.uid)?.settings.stream?.compactionKey !== undefined
      if (hasGaps && isCompacted && pass === COMPACTED_PASSES_MAX) {
        throw new BackupError(`${queueLabel(stream)} is compacted faster than it is read`)
      }
      const next = hasGaps && isCompacted ? await snapshot.sealStream(stream) : undefined
      if (next === undefined) break
      sealed = next
    }
    await this.#write({ kind: 'streamEnd', queue: number, state: sealed.state })
  }

  /** Resolves to the offset at which a further pass would start. */
  async #writeChunks(
    stream: QueueRecord,
    number: number,
    from: number,
    { state, endIndex }: SealedStream,
  ): Promise<number> {
    for (let offset = from; offset < state.endOffset;) {
      const page = await this.#cluster.askLeader(stream, 'readStream', { uid: stream.uid, offset, endIndex })
      if (page === undefined) this.#warnings.push(`${queueLabel(stream)} was deleted during the backup`)
      if (page === undefined || page.data.length === 0) break
      await this.#writeMessages(number, page.data, page.value.messages)
      offset = page.value.nextOffset
    }
    return state.endOffset
  }

  async #writeMessages(queue: number, data: Buffer, count: number): Promise<void> {
    if (data.length > 0) await this.#write({ kind: 'messages', queue }, data)
    this.#messages += count
    this.#options.progress(this.#messages, Math.max(this.#messages, this.#total))
  }

  async #write(head: RecordHead, data = NO_DATA): Promise<void> {
    const { write } = this.#options
    const isWritten = (await write(encodeHead(head, data.length))) && (data.length === 0 || (await write(data)))
    if (!isWritten) throw new BackupError('ctl has disconnected')
  }
}

function skippedField(skipped: SkippedQueue[]): { skipped?: SkippedQueue[] } {
  return skipped.length === 0 ? {} : { skipped }
}

/** An exclusive queue ends with its connection, and the other MQTT queues serve the connected clients of one node. */
function isBackedUp({ exclusiveOwner, name }: QueueRecord): boolean {
  return exclusiveOwner === undefined && (!isMqttQueue(name) || name === MQTT_RETAINED_QUEUE)
}

/** A queue that passes messages on is restored after its possible targets, so that their own messages stay first. */
function rankOf(queue: QueueRecord): number {
  if (isStream(queue)) return 0
  if (isTransactionQueue(queue.name)) return queue.name === COMMIT_QUEUE ? 5 : 4
  if (isDelayQueue(queue.name)) return 3
  return queue.settings.deadLetterExchange !== undefined || isRetaining(queue) ? 2 : 1
}

type QueueSize = Pick<QueueHead, 'messages' | 'ready' | 'readyBytes'>

function streamSize({ state }: SealedStream): QueueSize {
  const gaps = gapsOf({ states: new Map(state.states) })
  return { messages: countOffsets(state.firstOffset, state.endOffset, gaps), ready: 0, readyBytes: 0 }
}

function queueHead(record: QueueRecord, { messages, ready, readyBytes }: QueueSize): QueueHead {
  const { vhost, name, durable, autoDelete } = record
  const size = { messages, ready, readyBytes }
  const defaultPriorities = defaultPrioritiesOf(record)
  return {
    kind: 'queue',
    vhost,
    name,
    durable,
    autoDelete,
    isStream: isStream(record),
    ...(defaultPriorities === undefined ? {} : { defaultPriorities }),
    ...size,
    ...dropLimitsOf(record),
  }
}

/** The limits above which a queue drops messages. Those of an internal queue matter only for messages of its own. */
export function dropLimitsOf(
  { name, settings }: QueueRecord,
  hasMessages = false,
): Pick<QueueHead, 'messagesMax' | 'bytesMax'> {
  if (settings.overflow !== 'drop-head' || (roleOf(name).isInternal && !hasMessages)) return {}
  const finite = (limit: number | undefined): number | undefined => (Number.isSafeInteger(limit) ? limit : undefined)
  return { messagesMax: finite(settings.messagesMax), bytesMax: finite(settings.messageBytesMax) }
}
