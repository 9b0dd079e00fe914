/**
 * Divides the publish rates of vhosts and users among the nodes. A node with limited publishers asks the others for
 * their usage once a second. Nodes that throttle no publisher keep what they use, and the remainder is divided evenly
 * among the others. So the rates hold for the cluster, except in the second in which publishers start.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Clock, NodeId, Timer, Timers } from '@warren/kernel'
import { isSet, type LimitOwner, type LimitTable } from './limit-table.ts'
import { type MeterRates, PublishMeter } from './publish-meter.ts'
import { answerUsage, askUsage, type MemberAnswer } from './usage-requests.ts'

interface PublishMetersOptions {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly limits: LimitTable
  readonly clock: Clock
  readonly timers: Timers
}

const REQUEST = 'limits.rates'
const SHARE_MS = 1_000
/** Every node gets at least this fraction of a rate, so that a new publisher can start. */
const SHARE_MIN = 0.05

const UNLIMITED: MeterRates = {
  messagesPerSecond: Number.POSITIVE_INFINITY,
  bytesPerSecond: Number.POSITIVE_INFINITY,
}

interface Metered {
  readonly owner: LimitOwner
  readonly meter: PublishMeter
  /** The cluster-wide rates of which `meter` has this node's share. */
  limits: MeterRates
  /** The meter's totals at the last sample. */
  messages: number
  bytes: number
  /** The usage in the second before the last sample. */
  used: MeterRates
  wasThrottled: boolean
}

export class PublishMeters {
  readonly #options: PublishMetersOptions
  readonly #metered = new Map<string, Metered>()
  #sharing: Timer | undefined = undefined

  constructor(options: PublishMetersOptions) {
    this.#options = options
    options.limits.onChange(() => this.#begin())
    answerUsage(options.metadata, REQUEST, (key) => {
      const metered = this.#metered.get(key)
      if (metered === undefined) return [0, 0, 0]
      const { used, wasThrottled } = metered
      return [used.messagesPerSecond, used.bytesPerSecond, wasThrottled ? 1 : 0]
    })
  }

  /** Hot. Whether any rate limit is set. */
  get isOn(): boolean {
    return this.#options.limits.hasRates
  }

  /** The meters that count a user's publishes in a vhost. They are valid until `generation` changes. */
  of(vhost: string, user: string): readonly PublishMeter[] {
    const owners: readonly LimitOwner[] = [
      { kind: 'vhost', name: vhost },
      { kind: 'user', name: user },
    ]
    return owners.flatMap((owner) => this.#meterOf(owner) ?? [])
  }

  /** Hot. */
  get generation(): number {
    return this.#options.limits.generation
  }

  /** The usage on this node in the last second, for each vhost and user with a rate limit. */
  used(): Iterable<{ readonly owner: LimitOwner; readonly used: MeterRates }> {
    return this.#metered.values()
  }

  /** The limit table was read again. A meter whose own limits are unchanged keeps its share of them. */
  #begin(): void {
    for (const [key, metered] of this.#metered) {
      const limits = this.#limitsOf(metered.owner) ?? UNLIMITED
      const { messagesPerSecond, bytesPerSecond } = metered.limits
      if (limits.messagesPerSecond === messagesPerSecond && limits.bytesPerSecond === bytesPerSecond) continue
      if (limits === UNLIMITED) this.#metered.delete(key)
      metered.limits = limits
      metered.meter.setRates(limits)
    }
  }

  #meterOf(owner: LimitOwner): PublishMeter | undefined {
    const limits = this.#limitsOf(owner)
    if (limits === undefined) return undefined
    const key = `${owner.kind}/${owner.name}`
    const known = this.#metered.get(key)
    if (known !== undefined) return known.meter
    const meter = new PublishMeter(limits, this.#options.clock, this.#options.timers)
    const used = { messagesPerSecond: 0, bytesPerSecond: 0 }
    this.#metered.set(key, { owner, meter, limits, messages: 0, bytes: 0, used, wasThrottled: false })
    this.#shareLater()
    return meter
  }

  #limitsOf(owner: LimitOwner): MeterRates | undefined {
    const limits = this.#options.limits.of(owner)
    return limits !== undefined && (isSet(limits.messagesPerSecond) || isSet(limits.bytesPerSecond))
      ? limits
      : undefined
  }

  #shareLater(): void {
    this.#sharing ??= this.#options.timers.after(SHARE_MS, () => {
      this.#sharing = undefined
      this.#share()
    })
  }

  #share(): void {
    const active: string[] = []
    for (const [key, metered] of this.#metered) if (sample(metered)) active.push(key)
    if (this.#metered.size > 0) this.#shareLater()
    if (active.length === 0) return
    askUsage(this.#options, REQUEST, active, (answers) => {
      for (const [i, key] of active.entries()) this.#divide(key, answers, i)
    })
  }

  #divide(key: string, answers: readonly MemberAnswer[], at: number): void {
    const metered = this.#metered.get(key)
    const limits = metered === undefined ? undefined : this.#limitsOf(metered.owner)
    if (metered === undefined || limits === undefined) return
    let messages = 0
    let bytes = 0
    let throttledNodes = 1
    for (const { list } of answers) {
      const [theirMessages = 0, theirBytes = 0, isThrottled = 0] = list[at] ?? []
      if (isThrottled === 1) throttledNodes += 1
      else {
        messages += theirMessages
        bytes += theirBytes
      }
    }
    const share = (rate: number, used: number): number => Math.max((rate - used) / throttledNodes, rate * SHARE_MIN)
    metered.meter.setRates({
      messagesPerSecond: share(limits.messagesPerSecond, messages),
      bytesPerSecond: share(limits.bytesPerSecond, bytes),
    })
  }
}

/** Samples the usage. Returns whether the meter was active in this interval or the previous one. */
function sample(metered: Metered): boolean {
  const { meter, used } = metered
  const wasActive = used.messagesPerSecond > 0
  metered.used = { messagesPerSecond: meter.messages - metered.messages, bytesPerSecond: meter.bytes - metered.bytes }
  metered.messages = meter.messages
  metered.bytes = meter.bytes
  metered.wasThrottled = meter.hasThrottled
  meter.hasThrottled = false
  return wasActive || metered.used.messagesPerSecond > 0 || metered.wasThrottled
}
