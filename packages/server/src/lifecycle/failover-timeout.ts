/**
 * Chooses this node's failover timeout, from which its heartbeats and leases derive. The timeout follows the metadata,
 * because the number of replicated queues decides it. A longer timeout is stored before it applies,
 * and stays stored until its leases have ended, so that a restart cannot forget a lease (MIXED-3).
 */
import { LEASE_HEARTBEATS, type MetadataService, MISSED_HEARTBEATS_MAX } from '@warren/cluster'
import { DiskFullError, type Timer, type Timers } from '@warren/kernel'
import type { Metadata } from '@warren/model'

const DEFAULT_TIMEOUT_MS = 5_000
/** A node needs up to 3 s per 100,000 replicated queues to apply a node's failure, and its lease should outlast that. */
const QUEUES_PER_SECOND = 40_000
/** The most replicated queues that a cluster supports. */
const QUEUES_MAX = 500_000
/** The default falls only when the count is this far below a step, so that it does not alternate around the step. */
const FALL_MARGIN = 1.1

export interface FailoverSettings {
  /** `net_ticktime` */
  readonly ticktimeMs: number
  /** `failover_timeout`, if it is set. */
  readonly timeoutMs: number | undefined
}

export interface HeartbeatRecord {
  readonly storedHeartbeatMs: number | undefined
  storeHeartbeat(heartbeatMs: number): Promise<void>
}

interface FailoverOptions {
  readonly failover: FailoverSettings
  readonly startRecord: HeartbeatRecord
  /** Empty for a node that founds a cluster. */
  readonly contacts: readonly unknown[]
  readonly timers: Timers
  readonly onFailure: (error: Error) => void
}

type Cluster = Pick<MetadataService, 'current' | 'timing' | 'onEvents' | 'onRestored'>

/** A `net_ticktime` below the default is a request for a faster failover. */
function timeoutMsFor({ ticktimeMs, timeoutMs }: FailoverSettings, queueCount: number): number {
  if (timeoutMs !== undefined) return timeoutMs
  if (ticktimeMs < DEFAULT_TIMEOUT_MS) return ticktimeMs
  return Math.max(DEFAULT_TIMEOUT_MS, 1000 * Math.ceil(Math.min(queueCount, QUEUES_MAX) / QUEUES_PER_SECOND))
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(max, Math.max(min, value))
}

export class FailoverTimeout {
  /** The heartbeat interval in force. */
  heartbeatMs: number
  /** The interval of an earlier start, if it was longer. */
  readonly formerHeartbeatMs: number | undefined
  readonly #options: FailoverOptions
  #hasJustJoined: boolean
  #wantedMs: number
  /** The longest interval whose leases may not have ended. */
  #longestMs: number
  #leasesEnd: Timer | undefined = undefined
  #isStopped = false

  /**
   * Until the metadata is known, the interval is that of the last run, as far as the settings still allow it. The lowest
   * timeout of all nodes applies, so a node that has just joined starts with the highest that the metadata can ask for.
   */
  constructor(options: FailoverOptions) {
    const { failover, startRecord, contacts } = options
    const { storedHeartbeatMs: storedMs } = startRecord
    const [smallMs, largeMs] = [timeoutMsFor(failover, 0), timeoutMsFor(failover, QUEUES_MAX)]
    this.#hasJustJoined = storedMs === undefined && contacts.length > 0
    const firstMs = this.#hasJustJoined ? largeMs : smallMs
    const lastMs = storedMs === undefined ? firstMs : storedMs * MISSED_HEARTBEATS_MAX
    const timeoutMs = clamp(lastMs, smallMs, largeMs)
    this.#options = options
    this.heartbeatMs = timeoutMs / MISSED_HEARTBEATS_MAX
    this.#wantedMs = this.heartbeatMs
    this.formerHeartbeatMs = storedMs !== undefined && storedMs > this.heartbeatMs ? storedMs : undefined
    this.#longestMs = this.formerHeartbeatMs ?? this.heartbeatMs
  }

  /** Must complete before the metadata service starts. */
  async store(): Promise<void> {
    const { startRecord } = this.#options
    if (this.formerHeartbeatMs !== undefined) this.#storeAfterLeases(this.formerHeartbeatMs)
    else if (startRecord.storedHeartbeatMs !== this.heartbeatMs) await startRecord.storeHeartbeat(this.heartbeatMs)
  }

  /** Call once the replica has caught up. Earlier states of the metadata would change the whole cluster's timeout. */
  follow(cluster: Cluster): void {
    const update = (): void => this.#update(cluster)
    cluster.onEvents(update)
    cluster.onRestored(update)
    update()
    this.#hasJustJoined = false
  }

  stop(): void {
    this.#isStopped = true
    this.#leasesEnd?.cancel()
  }

  #timeoutMsIn({ queueCount, aloneCount }: Metadata): number {
    const { failover } = this.#options
    const count = queueCount - aloneCount // The queues that a node's failure must visit.
    const neededMs = timeoutMsFor(failover, count)
    const presentMs = this.#wantedMs * MISSED_HEARTBEATS_MAX
    return presentMs > neededMs && presentMs <= timeoutMsFor(failover, count * FALL_MARGIN) ? presentMs : neededMs
  }

  #update(cluster: Cluster): void {
    const wantedMs = this.#timeoutMsIn(cluster.current) / MISSED_HEARTBEATS_MAX
    if (this.#isStopped || wantedMs === this.#wantedMs) return
    this.#wantedMs = wantedMs
    this.#leasesEnd?.cancel()

    // The record must also cover an earlier, longer interval whose leases may not have ended.
    const longestMs = Math.max(this.#longestMs, wantedMs)
    this.#longestMs = longestMs
    const apply = (): void => {
      if (this.#isStopped || wantedMs !== this.#wantedMs) return
      this.heartbeatMs = wantedMs
      cluster.timing.setHeartbeatMs(wantedMs)
      if (longestMs <= wantedMs) return
      // The timeout of a node that has just joined may never have applied. Its record would delay a failover after a restart.
      const { leasesLeftMs } = cluster.timing.settings.report()
      if (this.#hasJustJoined && leasesLeftMs <= LEASE_HEARTBEATS * wantedMs) this.#storeCurrent()
      else this.#storeAfterLeases(longestMs)
    }
    if (wantedMs <= this.heartbeatMs) apply()
    else this.#options.startRecord.storeHeartbeat(longestMs).then(apply, (error) => this.#storeFailed(error))
  }

  #storeAfterLeases(longestMs: number): void {
    this.#leasesEnd?.cancel()
    this.#leasesEnd = this.#options.timers.after(LEASE_HEARTBEATS * longestMs, () => this.#storeCurrent())
  }

  #storeCurrent(): void {
    this.#longestMs = this.heartbeatMs
    this.#options.startRecord.storeHeartbeat(this.heartbeatMs).catch((error) => this.#storeFailed(error))
  }

  /** On a full disk the record stays at least as long as the interval in force, which is safe. */
  #storeFailed(error: Error): void {
    if (error instanceof DiskFullError)
      this.#wantedMs = this.heartbeatMs // The next change of the metadata retries.
    else this.#options.onFailure(error)
  }
}
