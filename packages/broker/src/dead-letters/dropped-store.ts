/**
 * The retention queue, which stores the messages that another queue would drop (`retain-dropped`). It is declared on
 * first use.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { ExchangeName, Log, Timers } from '@warren/kernel'
import {
  declareDroppedQueue,
  droppedQueueName,
  EXPIRY_MS_MAX,
  isDelayQueue,
  isTransactionQueue,
  type KeepDroppedSettings,
  type Metadata,
  type PolicyDefinition,
  type QueueRecord,
  roleOf,
  servedResource,
} from '@warren/model'
import type { DeadLetterSource } from './dead-letter.ts'

const RETRY_MS = 1_000

type DroppingQueue = Pick<DeadLetterSource, 'record' | 'scheduleFlush'>

interface DroppedStoreDependencies {
  readonly metadata: MetadataAccess
  readonly timers: Timers
  readonly log: Log
}

export class DroppedStore {
  readonly #source: DroppingQueue
  readonly #dependencies: DroppedStoreDependencies
  #isDeclaring = false

  constructor(source: DroppingQueue, dependencies: DroppedStoreDependencies) {
    this.#source = source
    this.#dependencies = dependencies
  }

  /** Undefined if the source retains nothing or was deleted. */
  get settings(): KeepDroppedSettings | undefined {
    const { current: metadata } = this.#dependencies.metadata
    const { record } = this.#source
    return metadata.queueByUid(record.uid) === undefined ? undefined : keepDroppedOf(metadata, record)
  }

  /** False while the queue is being declared; the source's flush is scheduled when it exists. */
  isReady(): boolean {
    const { record } = this.#source
    const { current: metadata } = this.#dependencies.metadata
    if (metadata.queue(record.vhost, droppedQueueName(record.name)) !== undefined) return true
    const { settings } = this
    if (settings !== undefined && !this.#isDeclaring) this.#declare(withSizeLimit(record, metadata))
    return settings === undefined
  }

  #declare(record: QueueRecord): void {
    const { metadata, timers, log } = this.#dependencies
    this.#isDeclaring = true
    const goOn = (): void => {
      this.#isDeclaring = false
      this.#source.scheduleFlush()
    }
    metadata.propose(declareDroppedQueue(record), (outcome) => {
      if (outcome.ok) {
        goOn()
        return
      }
      const { vhost, name: queue } = record
      log.warn('cannot declare the queue for dropped messages: retrying', { vhost, queue, reason: outcome.error.kind })
      timers.after(RETRY_MS, goOn)
    })
  }
}

/**
 * Policies do not apply to the queue of a delayed or transactional exchange. It takes the retention keys from the
 * exchange's policy, or else from the queue policy that matches its own name.
 */
function keepDroppedOf(metadata: Metadata, record: QueueRecord): KeepDroppedSettings | undefined {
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
