/**
 * What this node knows about the recent connections of MQTT clients, so that its queues discard a will that arrives after
 * a later connection of its client was accepted. A connection is identified by its `connectedMs`.
 *
 * A takeover publishes the earlier will before the new connection is accepted, so a takeover alone raises no fence. The
 * new connection raises it if some node did not confirm the takeover: by a request before CONNACK, and by the origin in its
 * own messages if the request did not reach every node. A connection that ends without being accepted withdraws its fence,
 * because the earlier connection may still be open on a node that the takeover has missed.
 *
 * Two connections on different sides of a partition can be ordered only by time, and the wall clocks of nodes may differ.
 * So `connectedMs` is in cluster time: each takeover advances the nodes' time to that of the node that is furthest ahead.
 */

import type { ExtensionListener } from '@warren/broker'
import { readMqttOrigin } from '@warren/codec'
import type { Clock, MessageRef } from '@warren/kernel'
import type { Account, Lease } from '@warren/resources'

/** An entry lasts for one to two periods. A will is sent for at most 20 s, and then waits in a buffer for at most 15 s. */
export const WILL_FENCE_MS = 60_000
/** A period ends early once its entries take this part of the share. */
const SHARE_PART_MAX = 0.125
const ENTRY_BYTES = 128

interface Entry {
  /** The latest connection that has begun its takeover. */
  latestMs: number
  /** The wills of earlier connections are discarded. */
  fenceMs: number
  /** The value of `fenceMs` before it was last raised. */
  formerFenceMs: number
}

/** Client ids are unique within a vhost. */
export function mqttClientKey(vhost: string, clientId: string): string {
  return `${vhost.length}:${vhost}${clientId}`
}

export class WillFences implements ExtensionListener {
  readonly #account: Account
  /** Pays for the entries of both periods. */
  readonly #lease: Lease
  readonly #clock: Clock
  #current = { entries: new Map<string, Entry>(), bytes: 0 }
  #previous = { entries: new Map<string, Entry>(), bytes: 0 }
  #periodEndMs = 0
  /** The cluster time minus this node's monotonic time. It never decreases. */
  #offsetMs: number

  constructor(account: Account, clock: Clock) {
    this.#account = account
    this.#lease = account.lease('deduplication')
    this.#clock = clock
    this.#offsetMs = clock.wallMs() - clock.nowMs()
  }

  get chargedBytes(): number {
    return this.#lease.bytes
  }

  /** The cluster time at the given monotonic time of this node. */
  clusterMs(atMs: number = this.#clock.nowMs()): number {
    return Math.floor(atMs + this.#offsetMs)
  }

  /** The cluster time of another node has reached this value. */
  advanceTo(clusterMs: number): void {
    this.#offsetMs = Math.max(this.#offsetMs, clusterMs - this.#clock.nowMs())
  }

  /** 0 if the client has not connected lately. */
  latestMs(key: string): number {
    return this.#find(key)?.latestMs ?? 0
  }

  /** The wills of the client's connections before this time are discarded. 0 without a fence. */
  fenceMs(key: string): number {
    return this.#find(key)?.fenceMs ?? 0
  }

  connecting(key: string, connectedMs: number): void {
    this.advanceTo(connectedMs)
    const entry = this.#renew(key)
    entry.latestMs = Math.max(entry.latestMs, connectedMs)
  }

  raise(key: string, connectedMs: number): void {
    this.advanceTo(connectedMs)
    const entry = this.#renew(key)
    entry.latestMs = Math.max(entry.latestMs, connectedMs)
    if (connectedMs <= entry.fenceMs) return
    entry.formerFenceMs = entry.fenceMs
    entry.fenceMs = connectedMs
  }

  /** Undoes `raise`, unless a later connection has raised the fence since. */
  withdraw(key: string, connectedMs: number): void {
    const entry = this.#find(key)
    if (entry?.fenceMs === connectedMs) entry.fenceMs = entry.formerFenceMs
  }

  /** Hot. Whether the message is a will that comes too late. A dead-lettered will was in time for its first queue. */
  discards(vhost: string, message: MessageRef): boolean {
    const origin = readMqttOrigin(message.source, message.contentEnd)
    if (origin === undefined || message.isDeadLetter) return false
    const key = mqttClientKey(vhost, origin.clientId)
    if (origin.isWill) return origin.connectedMs < (this.#find(key)?.fenceMs ?? 0)
    this.raise(key, origin.connectedMs)
    return false
  }

  /** Hot. A mirror has received the content that ends at `end`. It needs the leader's fence in case it is promoted. */
  mirrored(vhost: string, source: Buffer, end: number): void {
    const origin = readMqttOrigin(source, end)
    if (origin?.isWill === false) this.raise(mqttClientKey(vhost, origin.clientId), origin.connectedMs)
  }

  /** Called every second. */
  tick(): void {
    if (this.#clock.nowMs() >= this.#periodEndMs) this.#endPeriod()
  }

  #find(key: string): Entry | undefined {
    return this.#current.entries.get(key) ?? this.#previous.entries.get(key)
  }

  #renew(key: string): Entry {
    const entry = this.#find(key) ?? { latestMs: 0, fenceMs: 0, formerFenceMs: 0 }
    if (this.#current.entries.has(key)) return entry
    const bytes = ENTRY_BYTES + 2 * key.length
    if (this.#current.bytes > SHARE_PART_MAX * this.#account.node.shares.deduplication.limitBytes) this.#endPeriod()
    this.#current.entries.set(key, entry)
    this.#current.bytes += bytes
    this.#lease.resizeAdmitted(this.#lease.bytes + bytes) // `SHARE_PART_MAX` has admitted the entry.
    return entry
  }

  #endPeriod(): void {
    this.#lease.shrink(this.#previous.bytes)
    this.#previous = this.#current
    this.#current = { entries: new Map(), bytes: 0 }
    this.#periodEndMs = this.#clock.nowMs() + WILL_FENCE_MS
  }
}
