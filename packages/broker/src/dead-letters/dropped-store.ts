/**
 * The retention queue, which stores the messages that another queue would drop: all of them with `retain-dropped`, and by
 * default those that are routed to no queue (`UnroutableBudget` limits these). It is declared on first use.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { ExchangeName, Log, Timers } from '@warren/kernel'
import {
  argumentsWithoutSource,
  declareDroppedQueue,
  droppedQueueName,
  EXPIRY_MS_MAX,
  isDelayQueue,
  isTransactionQueue,
  type KeepDroppedSettings,
  type Metadata,
  mayRetainUnroutable,
  type PolicyDefinition,
  type QueueRecord,
  roleOf,
  servedResource,
} from '@warren/model'
import type { DeadLetterSource } from './dead-letter.ts'

const RETRY_MS = 1_000
const WITHIN_NODE_LIMIT: KeepDroppedSettings = { ms: undefined, bytesMax: undefined }

type DroppingQueue = Pick<DeadLetterSource, 'record' | 'scheduleFlush'>

interface DroppedStoreDependencies {
  readonly metadata: MetadataAccess
  readonly timers: Timers
  readonly log: Log
  readonly unroutableBytesMax: number
}

export class DroppedStore {
  readonly #source: DroppingQueue
  readonly #dependencies: DroppedStoreDependencies
  #isDeclaring = false
  /** A declaration has failed after the source was deleted. No client or operator could end further attempts. */
  #isAbandoned = false

  constructor(source: DroppingQueue, dependencies: DroppedStoreDependencies) {
    this.#source = source
    this.#dependencies = dependencies
  }

  /** Those of `retain-dropped`. Undefined if the source has none, or was deleted. */
  get settings(): KeepDroppedSettings | undefined {
    const { current: metadata } = this.#dependencies.metadata
    const { record } = this.#source
    return this.#isSourceDeleted ? undefined : keepDroppedOf(metadata, record)
  }

  /** Those for a message that is routed to no queue. Undefined if it is dropped. */
  get unroutableSettings(): KeepDroppedSettings | undefined {
    const { settings } = this
    const { record } = this.#source
    if (settings !== undefined || this.#dependencies.unroutableBytesMax === 0 || !mayRetainUnroutable(record))
      return settings

    // A consumer's last rejection can still be under way when its cancellation deletes the queue (DROPPED-1).
    const mayOutlive = (record.autoDelete || record.settings.expiresMs !== undefined) && !this.#isAbandoned
    return mayOutlive || !this.#isSourceDeleted ? WITHIN_NODE_LIMIT : undefined
  }

  get #isSourceDeleted(): boolean {
    return this.#dependencies.metadata.current.queueByUid(this.#source.record.uid) === undefined
  }

  /** False while the queue is being declared; the source's flush is scheduled when it exists. */
  isReady(isUnroutable = false): boolean {
    const { record } = this.#source
    const { current: metadata } = this.#dependencies.metadata
    if (metadata.queue(record.vhost, droppedQueueName(record.name)) !== undefined) return true
    const settings = isUnroutable ? this.unroutableSettings : this.settings
    if (settings !== undefined && !this.#isDeclaring) this.#declare(withSizeLimit(record, metadata), settings)
    return settings === undefined
  }

  #declare(record: QueueRecord, settings: KeepDroppedSettings): void {
    const { metadata, timers, log } = this.#dependencies
    const { vhost, name: queue } = record
    const isSourceDeleted = this.#isSourceDeleted
    const command = declareDroppedQueue(record)
    const declared = isSourceDeleted ? argumentsWithoutSource(command.name, command.arguments) : command.arguments
    this.#isDeclaring = true
    const goOn = (): void => {
      this.#isDeclaring = false
      this.#source.scheduleFlush()
    }
    metadata.propose({ ...command, arguments: declared }, (outcome) => {
      if (outcome.ok && settings === WITHIN_NODE_LIMIT)
        log.warn('messages have no target queue: retaining them', { vhost, queue, retained_in: command.name })
      if (outcome.ok) {
        goOn()
        return
      }
      this.#isAbandoned = isSourceDeleted
      log.warn('cannot declare the queue for dropped messages: retrying', { vhost, queue, reason: outcome.error.kind })
      timers.after(RETRY_MS, goOn)
    })
  }
}

/**
 * Policies do not apply to the queue of a delayed or transactional exchange. It takes the retention keys from the
 * exchange's policy, or else from the queue policy that matches its own name.
 */
export function keepDroppedOf(metadata: Metadata, record: QueueRecord): KeepDroppedSettings | undefined {
  const { vhost, name, durable, settings } = record
  if (exchangeOf(record) === undefined) return durable && !roleOf(name).isInternal ? settings.keepDropped : undefined
  return (
    keepDroppedIn(exchangePolicy(metadata, record)) ??
    keepDroppedIn(metadata.matchPolicy(vhost, 'quorum', droppedQueueName(name))?.definition)
  )
}

function keepDroppedIn(definition: PolicyDefinition | undefined): KeepDroppedSettings | undefined {
  const { 'retain-dropped': ms, 'retain-dropped-bytes': bytesMax } = definition ?? {}
  if (ms === undefined && bytesMax === undefined) return undefined
  return { ms: ms === undefined ? undefined : Math.min(ms, EXPIRY_MS_MAX), bytesMax }
}

/** The delayed or transactional exchange whose messages the queue holds. */
function exchangeOf({ name }: QueueRecord): ExchangeName | undefined {
  const served = isDelayQueue(name) || isTransactionQueue(name) ? servedResource(name) : undefined
  return served?.name as ExchangeName | undefined // Only looked up.
}

function exchangePolicy(metadata: Metadata, record: QueueRecord): PolicyDefinition | undefined {
  const exchange = exchangeOf(record)
  return exchange === undefined ? undefined : metadata.matchPolicy(record.vhost, 'exchange', exchange)?.definition
}

/** An exchange's policy does not reach any queue, so its size limit becomes an argument of the new queue. */
function withSizeLimit(record: QueueRecord, metadata: Metadata): QueueRecord {
  const bytesMax = exchangePolicy(metadata, record)?.['retain-dropped-bytes']
  if (bytesMax === undefined) return record
  const limit = { name: 'x-retain-dropped-bytes', value: { type: 'long', value: bytesMax } } as const
  return { ...record, arguments: [...record.arguments, limit] }
}
