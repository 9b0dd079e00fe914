/**
 * Enforces `max-length-bytes` of vhosts and users on the sum of all nodes' totals (stored-totals.ts). At the limit,
 * publishes are refused as with `reject-publish`.
 *
 * QUOTA-1 A message is admitted only if it fits together with everything that is stored, or admitted and about to be
 * written.
 * QUOTA-2 Messages in transit do not count against a message that is in transit itself, which would otherwise wait for
 * the space that it takes. A message in transit can have grown beyond the limit itself, as by `x-death`, so it is always
 * admitted if nothing else is stored.
 * QUOTA-3 A node asks the others for their totals every second, and sooner after it has refused a message. A node that
 * has admitted a sixteenth of a limit makes the others ask at once.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Log, NodeId, Timer, Timers } from '@warren/kernel'
import { isStream, type QueueRecord } from '@warren/model'
import { isSet, type LimitOwner, type LimitTable, limitReachedText } from './limit-table.ts'
import type { OwnerTotals, StoredTotals } from './stored-totals.ts'
import { answerUsage, askUsage } from './usage-requests.ts'

interface StorageQuotasOptions {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly limits: LimitTable
  readonly stored: StoredTotals
  readonly timers: Timers
  readonly log: Log
}

const REQUESTS = {
  vhost: { totals: 'limits.lengths', grown: 'limits.lengths-grown' },
  user: { totals: 'limits.user-lengths', grown: 'limits.user-lengths-grown' },
} as const
const POLL_MS = 1_000
/** Long enough for a stream's leader to append the messages that were admitted before. */
const REFRESH_MS = 10
/** A node that refuses messages asks this often whether the other nodes have freed space. */
const REFUSING_REFRESH_MS = 100
const REFUSAL_LOG_MS = 60_000
/** A node that has admitted this part of a limit makes the others ask for its totals at once. */
const REPORTED_FRACTION = 1 / 16

/** Bytes that this node has sent on, and that appear in the totals only later. */
interface SentBytes {
  toStreams: number
  /** The queue's leader decides about these, so they serve only to name the limit in a refusal. */
  toOtherNodes: number
}

/** A target of a publish. */
interface Target {
  readonly kind: string
  readonly record: QueueRecord
}

/** The limit of one vhost or user, and this node's knowledge of its use. */
interface Quota {
  maxBytes: number
  readonly here: OwnerTotals
  elsewhereBytes: number
  elsewhereInTransitBytes: number
  /** The totals since the start, and the part of them that the nodes' totals are known to include. */
  readonly sent: SentBytes
  readonly measured: SentBytes
  /** For `predictRefusal`: the bytes of the current message in the queues seen so far. */
  predictedBytes: number
  hasLoggedRefusal: boolean
  /** The bytes admitted since the other nodes were last made to ask. */
  unreportedBytes: number
  /** The timer of a refresh ahead of the next poll. */
  refresh: { readonly timer: Timer; readonly delayMs: number } | undefined
}

function freeBytes(quota: Quota, isInTransit: boolean): number {
  const { maxBytes, here, elsewhereBytes, elsewhereInTransitBytes, sent, measured } = quota
  const usedBytes = here.bytes + here.admittedBytes + elsewhereBytes + sent.toStreams - measured.toStreams
  // A message in transit must not wait for the space that it takes itself.
  return maxBytes - usedBytes + (isInTransit ? here.inTransitBytes + elsewhereInTransitBytes : 0)
}

function fits(quota: Quota, bytes: number, isInTransit: boolean): boolean {
  // A message in transit can have grown beyond the limit, as by `x-death`.
  const neededBytes = isInTransit ? Math.min(bytes, quota.maxBytes) : bytes
  return neededBytes <= freeBytes(quota, isInTransit)
}

export class StorageQuotas {
  /** Hot. Whether any vhost or user has the limit. */
  isOn = false
  readonly #options: StorageQuotasOptions
  readonly #quotas = { vhost: new Map<string, Quota>(), user: new Map<string, Quota>() }
  /** The quotas that have admitted a message in this turn. */
  readonly #admitting = new Set<Quota>()
  #poll: Timer | undefined = undefined
  #isRunning = false

  constructor(options: StorageQuotasOptions) {
    this.#options = options
  }

  start(): void {
    const { metadata, limits, stored } = this.#options
    this.#isRunning = true
    for (const kind of ['vhost', 'user'] as const) {
      const totalsOf = (name: string): readonly number[] => {
        const { bytes = 0, inTransitBytes = 0 } = stored.of({ kind, name }) ?? {}
        return [Math.max(0, bytes - inTransitBytes), inTransitBytes]
      }
      answerUsage(metadata, REQUESTS[kind].totals, totalsOf, () => stored.measureStreams())
      answerUsage(metadata, REQUESTS[kind].grown, (name) => {
        const quota = this.#quotas[kind].get(name)
        if (quota !== undefined) this.#refresh(kind, [quota])
        return []
      })
    }
    limits.onChange(() => this.#readLimits())
    this.#readLimits()
  }

  stop(): void {
    this.#isRunning = false
    this.#poll?.cancel()
  }

  /** Hot. Admits `bytes` for a queue or stream, unless they would exceed a limit (QUOTA-1). */
  takes(target: QueueRecord, bytes: number, isInTransit = false): boolean {
    const ofVhost = this.#quotas.vhost.get(target.vhost)
    const ofUser = this.#userQuotaOf(target)
    const isRefused =
      this.#refuses(ofVhost, target, bytes, isInTransit) || this.#refuses(ofUser, target, bytes, isInTransit)
    if (isRefused) return false

    if (ofVhost !== undefined) this.#admit(ofVhost, target, bytes)
    if (ofUser !== undefined) this.#admit(ofUser, target, bytes)
    return true
  }

  /** The text of the limit, if any, that `bytes` of a client's publish would exceed. Nothing is admitted. */
  exceededLimit(target: QueueRecord, bytes: number): string | undefined {
    const ofVhost = this.#quotas.vhost.get(target.vhost)
    if (ofVhost !== undefined && !fits(ofVhost, bytes, false)) return reachedText(ofVhost, target)

    const ofUser = this.#userQuotaOf(target)
    return ofUser !== undefined && !fits(ofUser, bytes, false) ? reachedText(ofUser, target) : undefined
  }

  /**
   * Hot. Call it on the publisher's node before a message is sent to its targets. Streams and commits
   * refuse without a reason, so this names the limit that the message will probably exceed. It decides nothing.
   */
  predictRefusal(targets: readonly Target[], bytes: number): string | undefined {
    const isUnlimited = this.#quotas.user.size === 0 && !this.#quotas.vhost.has(targets[0]?.record.vhost ?? '')
    if (isUnlimited) return undefined

    let reason: string | undefined
    for (const target of targets) {
      reason ??= this.#predict(this.#quotas.vhost.get(target.record.vhost), target, bytes)
      reason ??= this.#predict(this.#userQuotaOf(target.record), target, bytes)
    }

    for (const { record } of targets) {
      forgetPrediction(this.#quotas.vhost.get(record.vhost))
      forgetPrediction(this.#userQuotaOf(record))
    }
    return reason
  }

  #predict(quota: Quota | undefined, { kind, record }: Target, bytes: number): string | undefined {
    if (quota === undefined) return undefined
    const { sent, measured } = quota
    const unmeasuredBytes = sent.toOtherNodes - measured.toOtherNodes
    if (bytes + quota.predictedBytes + unmeasuredBytes > freeBytes(quota, false)) {
      this.#refreshAfter(quota, REFUSING_REFRESH_MS)
      return reachedText(quota, record)
    }

    if (kind === 'remote') sent.toOtherNodes += bytes
    else quota.predictedBytes += bytes
    if (unmeasuredBytes >= quota.maxBytes * REPORTED_FRACTION) this.#refreshAfter(quota, REFRESH_MS)
    return undefined
  }

  /** The first target at which these writes together would exceed a limit, and that limit. Nothing is admitted. */
  firstRefusing(
    writes: readonly (readonly [target: QueueRecord, bytes: number])[],
  ): { readonly target: QueueRecord; readonly reason: string } | undefined {
    const sums = new Map<Quota, number>()
    for (const [target, bytes] of writes) {
      for (const quota of [this.#quotas.vhost.get(target.vhost), this.#userQuotaOf(target)]) {
        if (quota === undefined) continue
        const sum = (sums.get(quota) ?? 0) + bytes
        if (this.#refuses(quota, target, sum, false)) return { target, reason: reachedText(quota, target) }
        sums.set(quota, sum)
      }
    }
    return undefined
  }

  /** The user's limit, if it is used up. No publish is refused for an MQTT client's backlog, which has no queue of the user. */
  exhaustedLimitOf(user: string): number | undefined {
    const quota = this.#quotas.user.get(user)
    return quota !== undefined && freeBytes(quota, false) <= 0 ? quota.maxBytes : undefined
  }

  #userQuotaOf({ declaredBy }: QueueRecord): Quota | undefined {
    return declaredBy === undefined ? undefined : this.#quotas.user.get(declaredBy)
  }

  #refuses(quota: Quota | undefined, target: QueueRecord, bytes: number, isInTransit: boolean): boolean {
    if (quota === undefined || fits(quota, bytes, isInTransit)) return false
    this.#refreshAfter(quota, REFUSING_REFRESH_MS)
    if (!quota.hasLoggedRefusal) this.#logRefusal(quota, target)
    return true
  }

  /** A nack has no text, so the log is the only place where a publisher's operator finds the reason. */
  #logRefusal(quota: Quota, target: QueueRecord): void {
    const { log, timers } = this.#options
    const fields = { vhost: target.vhost, queue: target.name, reason: reachedText(quota, target) }
    log.warn('storage limit reached: rejecting publishes', fields)

    quota.hasLoggedRefusal = true
    timers.after(REFUSAL_LOG_MS, () => {
      quota.hasLoggedRefusal = false
    })
  }

  #admit(quota: Quota, target: QueueRecord, bytes: number): void {
    if (isStream(target)) quota.sent.toStreams += bytes
    else this.#awaitWrite(quota, bytes)

    quota.unreportedBytes += bytes
    if (quota.unreportedBytes >= quota.maxBytes * REPORTED_FRACTION) this.#refreshAfter(quota, REFRESH_MS)
  }

  /** All queues of a publish or commit are asked before any is written. If one refuses a commit, no write follows. */
  #awaitWrite(quota: Quota, bytes: number): void {
    quota.here.admittedBytes += bytes
    if (this.#admitting.size === 0) this.#options.timers.soon(() => this.#forgetAdmitted())
    this.#admitting.add(quota)
  }

  #forgetAdmitted(): void {
    for (const { here } of this.#admitting) here.admittedBytes = 0
    this.#admitting.clear()
  }

  #readLimits(): void {
    const { limits, stored } = this.#options
    for (const kind of ['vhost', 'user'] as const) {
      const quotas = this.#quotas[kind]
      for (const [name, quota] of quotas) {
        quota.maxBytes = limits.of({ kind, name })?.lengthBytes ?? Number.POSITIVE_INFINITY
        if (isSet(quota.maxBytes)) continue
        quotas.delete(name)
        stored.release(quota.here)
      }

      const added: Quota[] = []
      for (const [name, { lengthBytes }] of limits.all(kind)) {
        if (!isSet(lengthBytes) || quotas.has(name)) continue
        const quota = newQuota(lengthBytes, stored.retain({ kind, name }))
        quotas.set(name, quota)
        added.push(quota)
      }
      this.#refresh(kind, added)
    }

    this.isOn = this.#quotas.vhost.size + this.#quotas.user.size > 0
    this.#pollLater()
  }

  #pollLater(): void {
    if (!this.isOn || !this.#isRunning) return
    this.#poll ??= this.#options.timers.after(POLL_MS, () => {
      this.#poll = undefined
      for (const kind of ['vhost', 'user'] as const) this.#refresh(kind, [...this.#quotas[kind].values()])
      this.#pollLater()
    })
  }

  #refreshAfter(quota: Quota, delayMs: number): void {
    if (quota.refresh !== undefined && quota.refresh.delayMs <= delayMs) return
    quota.refresh?.timer.cancel()

    const sent = { ...quota.sent }
    const timer = this.#options.timers.after(delayMs, () => {
      quota.refresh = undefined
      this.#refresh(quota.here.kind, [quota], [sent])
      this.#reportGrowth(quota)
    })
    quota.refresh = { timer, delayMs }
  }

  #reportGrowth(quota: Quota): void {
    if (!this.#isRunning || quota.unreportedBytes < quota.maxBytes * REPORTED_FRACTION) return
    quota.unreportedBytes = 0
    askUsage(this.#options, REQUESTS[quota.here.kind].grown, [quota.here.name], () => {})
  }

  /** Asks the other nodes for their totals. `arrived` has the part of each quota's `sent` that the answers will include. */
  #refresh(
    kind: LimitOwner['kind'],
    quotas: readonly Quota[],
    arrived: readonly SentBytes[] = quotas.map(({ sent }) => ({ ...sent })),
  ): void {
    if (quotas.length === 0 || !this.#isRunning) return
    const names = quotas.map(({ here }) => here.name)
    askUsage(this.#options, REQUESTS[kind].totals, names, (answers) => {
      this.#options.stored.measureStreams()
      for (const [i, quota] of quotas.entries()) {
        const sumOf = (column: number): number => answers.reduce((sum, { list }) => sum + (list[i]?.[column] ?? 0), 0)
        quota.elsewhereInTransitBytes = sumOf(1)
        quota.elsewhereBytes = sumOf(0) + sumOf(1)

        const { measured } = quota
        measured.toStreams = Math.max(measured.toStreams, arrived[i]?.toStreams ?? 0)
        measured.toOtherNodes = Math.max(measured.toOtherNodes, arrived[i]?.toOtherNodes ?? 0)
      }
    })
  }
}

function newQuota(maxBytes: number, here: OwnerTotals): Quota {
  return {
    maxBytes,
    here,
    elsewhereBytes: 0,
    elsewhereInTransitBytes: 0,
    sent: { toStreams: 0, toOtherNodes: 0 },
    measured: { toStreams: 0, toOtherNodes: 0 },
    predictedBytes: 0,
    hasLoggedRefusal: false,
    unreportedBytes: 0,
    refresh: undefined,
  }
}

function forgetPrediction(quota: Quota | undefined): void {
  if (quota !== undefined) quota.predictedBytes = 0
}

function reachedText({ here, maxBytes }: Quota, { vhost }: QueueRecord): string {
  return limitReachedText(here, 'max-length-bytes', maxBytes, vhost)
}
