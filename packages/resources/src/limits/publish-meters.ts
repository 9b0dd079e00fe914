/**
 * Divides the publish rates of vhosts and users among the nodes. A node with limited publishers asks the others for
 * their usage once a second. Nodes that throttle no publisher keep what they use, and the remainder is divided evenly
 * among the others.
 *
 * RATESHARE-1 A node whose publishers start has an even share of the rate. It asks as soon as that share is too small, and
 * the nodes that it asks then ask in turn. So publishers that start on several nodes do not each get the whole rate.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Clock, NodeId, Timer, Timers } from '@warren/kernel'
import { isSet, type LimitOwner, type LimitTable, limitReachedText } from './limit-table.ts'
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
  readonly key: string
  readonly meter: PublishMeter
  /** The meter's totals at the last sample. */
  messages: number
  bytes: number
  /** The usage in the second before the last sample. */
  used: MeterRates
  wasThrottled: boolean
  /** The other nodes whose publishers the meter's share allows for. Undefined while the meter has an even share. */
  sharedWith: Set<NodeId> | undefined
}

export class PublishMeters {
  readonly #options: PublishMetersOptions
  readonly #metered = new Map<string, Metered>()
  #sharing: Timer | undefined = undefined

  constructor(options: PublishMetersOptions) {
    this.#options = options
    options.limits.onChange(() => this.#begin())
    answerUsage(options.metadata, REQUEST, (key, from) => this.#answer(key, from))
  }

  /** Hot. Whether any rate limit is set. */
  get isOn(): boolean {
    return this.#options.limits.hasRates
  }

  /**
   * The meters that count a user's publishes in a vhost. They are valid until `generation` changes. The user's is first,
   * so that a user above its own limit does not take the vhost's tokens while it waits.
   */
  of(vhost: string, user: string): readonly PublishMeter[] {
    const owners: readonly LimitOwner[] = [
      { kind: 'user', name: user },
      { kind: 'vhost', name: vhost },
    ]
    return owners.flatMap((owner) => this.#meterOf(owner) ?? [])
  }

  /** Counts a publish that never waits, such as an MQTT will. */
  countForced(vhost: string, user: string, bytes: number): void {
    for (const meter of this.of(vhost, user)) meter.countForced(bytes)
  }

  /** METER-3. The text of the limit that the forced publishes exceed, if there is one. */
  checkForced(vhost: string, user: string): string | undefined {
    for (const meter of this.of(vhost, user)) {
      const limit = meter.checkForced()
      if (limit !== undefined) return limitReachedText(meter.owner, ...limit, vhost)
    }
    return undefined
  }

  /** Hot. */
  get generation(): number {
    return this.#options.limits.generation
  }

  /** The usage on this node in the last second, for each vhost and user with a rate limit. */
  used(): Iterable<{ readonly owner: LimitOwner; readonly used: MeterRates }> {
    return Array.from(this.#metered.values(), ({ meter, used }) => ({ owner: meter.owner, used }))
  }

  /** The limit table was read again. A meter whose own limits are unchanged keeps its share of them. */
  #begin(): void {
    for (const [key, metered] of this.#metered) {
      const { meter } = metered
      const limits = this.#limitsOf(meter.owner) ?? UNLIMITED
      const { messagesPerSecond, bytesPerSecond } = meter.limits
      if (limits.messagesPerSecond === messagesPerSecond && limits.bytesPerSecond === bytesPerSecond) continue
      if (limits === UNLIMITED) this.#metered.delete(key)
      meter.limits = limits
      this.#shareEvenly(metered)
    }
  }

  #meterOf(owner: LimitOwner): PublishMeter | undefined {
    const limits = this.#limitsOf(owner)
    if (limits === undefined) return undefined
    const key = `${owner.kind}/${owner.name}`
    const known = this.#metered.get(key)
    if (known !== undefined) return known.meter

    const { clock, timers } = this.#options
    const throttled = (): void => {
      if (metered.sharedWith === undefined) this.#ask([metered]) // An even share of the rate is too small.
    }
    const meter = new PublishMeter(owner, limits, this.#evenShareOf(limits), { clock, timers, throttled })
    const used = { messagesPerSecond: 0, bytesPerSecond: 0 }
    const metered: Metered = { key, meter, messages: 0, bytes: 0, used, wasThrottled: false, sharedWith: undefined }
    this.#metered.set(key, metered)
    this.#shareLater()
    return meter
  }

  #limitsOf(owner: LimitOwner): MeterRates | undefined {
    const limits = this.#options.limits.of(owner)
    return limits !== undefined && (isSet(limits.messagesPerSecond) || isSet(limits.bytesPerSecond))
      ? limits
      : undefined
  }

  #evenShareOf({ messagesPerSecond, bytesPerSecond }: MeterRates): MeterRates {
    const nodes = Math.max(1, [...this.#options.metadata.current.members()].filter(({ running }) => running).length)
    return { messagesPerSecond: messagesPerSecond / nodes, bytesPerSecond: bytesPerSecond / nodes }
  }

  #shareEvenly(metered: Metered): void {
    metered.sharedWith = undefined
    metered.meter.setRates(this.#evenShareOf(metered.meter.limits))
  }

  #shareLater(): void {
    this.#sharing ??= this.#options.timers.after(SHARE_MS, () => {
      this.#sharing = undefined
      this.#share()
    })
  }

  #share(): void {
    const active: Metered[] = []
    for (const metered of this.#metered.values()) {
      if (sample(metered)) active.push(metered)
      else if (metered.sharedWith !== undefined) this.#shareEvenly(metered)
    }
    if (this.#metered.size > 0) this.#shareLater()
    for (const { sharedWith } of active) sharedWith?.clear()
    if (active.length > 0) this.#ask(active)
  }

  /** A node asks only while it has publishers. */
  #answer(key: string, from: NodeId): readonly number[] {
    const metered = this.#metered.get(key)
    if (metered === undefined) return [0, 0, 0]

    const { meter, used, wasThrottled, sharedWith } = metered
    if (sharedWith !== undefined && !sharedWith.has(from)) {
      sharedWith.add(from)
      this.#options.timers.soon(() => this.#ask([metered]))
    }
    return [used.messagesPerSecond, used.bytesPerSecond, wasThrottled || meter.hasThrottled ? 1 : 0]
  }

  #ask(active: readonly Metered[]): void {
    for (const metered of active) metered.sharedWith ??= new Set()
    const keys = active.map(({ key }) => key)
    askUsage(this.#options, REQUEST, keys, (answers) => {
      for (const [i, metered] of active.entries()) if (metered.sharedWith !== undefined) divide(metered, answers, i)
    })
  }
}

function divide({ meter, sharedWith }: Metered, answers: readonly MemberAnswer[], at: number): void {
  let messages = 0
  let bytes = 0
  let throttledNodes = 1
  for (const { node, list } of answers) {
    const [theirMessages = 0, theirBytes = 0, isThrottled = 0] = list[at] ?? []
    if (isThrottled === 1) sharedWith?.add(node)
    if (isThrottled === 1) throttledNodes += 1
    else {
      messages += theirMessages
      bytes += theirBytes
    }
  }

  const share = (rate: number, used: number): number => Math.max((rate - used) / throttledNodes, rate * SHARE_MIN)
  meter.setRates({
    messagesPerSecond: share(meter.limits.messagesPerSecond, messages),
    bytesPerSecond: share(meter.limits.bytesPerSecond, bytes),
  })
}

/** Samples the usage. Returns whether the meter was active in this interval or the previous one. */
function sample(metered: Metered): boolean {
  const { meter, used } = metered
  const wasActive = used.messagesPerSecond > 0
  metered.used = { messagesPerSecond: meter.messages - metered.messages, bytesPerSecond: meter.bytes - metered.bytes }
  metered.messages = meter.messages
  metered.bytes = meter.bytes
  metered.wasThrottled = meter.hasThrottled
  meter.hasThrottled = meter.hasWaiters
  return wasActive || metered.used.messagesPerSecond > 0 || metered.wasThrottled
}
