/**
 * Carries the publishes without confirms between this node and one peer across a broken lane. A lane breaks only
 * seconds after a node has stalled, and loses what was sent meanwhile. So the sender keeps a copy of each such publish
 * until the receiver reports it, and sends the remaining copies again in the next session. It needs `warren_0.5.0`.
 *
 * Flow, in each session: numbering -> numberedPublish* -> received*.
 *
 * REPLAY-1 The copies are the first publishes of a session, so none is overtaken.
 * REPLAY-2 The receiver skips the numbers that it has had. After a restart it cannot know them, and skips all copies.
 * REPLAY-3 A node that was declared unreachable parks these publishes until it has returned, because its queues are down.
 *
 * The lane's limits bound the copies. They are dropped as in WAITING-3.
 */
import type { MetadataAccess } from '@warren/cluster'
import { readU32, readU64, writeU32, writeU64 } from '@warren/codec'
import { type MessageRef, type NodeId, NumberRing, type QueueUid } from '@warren/kernel'
import { hasCapability } from '@warren/model'
import { SUSPENDED_MS_MAX } from '../local/takeover/suspended-consumers.ts'
import {
  KIND_NUMBERED_PUBLISH,
  KIND_NUMBERING,
  KIND_RECEIVED,
  NUMBERING_BYTES,
  RECEIVED_BYTES,
} from '../wire/peer-codec.ts'
import type { PeerLane } from '../wire/peer-lane.ts'
import { writePublish } from '../wire/write-publish.ts'
import { type SlabPool, UnconfirmedPublishes } from './unconfirmed-publishes.ts'

/** A report costs a write, so it waits for this much or for the next tick. */
const REPORT_BYTES = 262_144
const REPORT_COUNT = 512
const TICK_MS = 1_000

interface ReplayOptions {
  readonly nodeId: NodeId
  readonly incarnation: number
  readonly metadata: Pick<MetadataAccess, 'metadata'>
  readonly lane: PeerLane
  /** Schedules the lane's flush for the end of the turn. */
  readonly mark: () => void
}

export class ReplaySender {
  readonly #options: ReplayOptions
  readonly #time: { readonly nowMs: number }
  readonly #copies: UnconfirmedPublishes
  /** For each copy, the number of its target queues and then their uids. */
  readonly #targets = new NumberRing()
  /** The peer's incarnation when the oldest copy was first sent, or an earlier one. */
  #peerIncarnation = 0
  /** The session has had its numbering record. */
  #isNumbering = false
  #disconnectedMs = 0

  constructor(options: ReplayOptions, slabs: SlabPool, time: { readonly nowMs: number }) {
    this.#options = options
    this.#time = time
    this.#copies = new UnconfirmedPublishes(slabs)
  }

  /** Hot. */
  get isEnabled(): boolean {
    return this.#isNumbering || hasCapability(this.#options.metadata.metadata.featureFlags, 'replaysPublishes')
  }

  /** Hot. As `writePublish`. The session must be open. */
  publish(sequence: number, targets: readonly QueueUid[], count: number, message: MessageRef): void {
    const { lane, metadata } = this.#options
    if (this.#copies.isEmpty) this.#peerIncarnation = metadata.metadata.member(lane.peer)?.incarnation ?? 0
    if (!this.#isNumbering) this.#writeNumbering()
    writePublish(lane.writer, KIND_NUMBERED_PUBLISH, sequence, targets, count, message)

    this.#copies.add(message, 0, undefined, 0, this.#time.nowMs)
    this.#targets.push(count)
    for (let i = 0; i < count; i += 1) this.#targets.push(targets[i] as QueueUid) // i < count.
  }

  /** REPLAY-1 */
  opened(): void {
    const copies = this.#copies
    this.#isNumbering = false
    this.#disconnectedMs = 0
    if (copies.isEmpty) return

    this.#writeNumbering()
    let at = 0
    for (let number = copies.oldest; copies.find(number, this.#time.nowMs); number += 1) {
      const count = this.#targets.at(at)
      const targets = Array.from({ length: count }, (_, i) => this.#targets.at(at + 1 + i) as QueueUid) // As pushed.
      writePublish(this.#options.lane.writer, KIND_NUMBERED_PUBLISH, 0, targets, count, copies.found)
      at += 1 + count
    }
    this.#options.mark()
  }

  /** Releases the copies up to this number. */
  received(number: number): void {
    const copies = this.#copies
    while (!copies.isEmpty && copies.oldest <= number) {
      copies.take(copies.oldest)
      for (let left = this.#targets.shift(); left > 0; left -= 1) this.#targets.shift()
    }
  }

  tick(): void {
    const { lane, metadata } = this.#options
    if (lane.isOpen) return
    const member = metadata.metadata.member(lane.peer)
    this.#disconnectedMs = member?.mayReturn === true ? 0 : this.#disconnectedMs + TICK_MS
    const isGone = member === undefined || !(member.running || member.mayReturn)
    if (isGone || this.#disconnectedMs > SUSPENDED_MS_MAX) this.drop()
  }

  /** The session must be closed. */
  drop(): void {
    this.received(Number.POSITIVE_INFINITY)
  }

  #writeNumbering(): void {
    const { writer } = this.#options.lane
    this.#isNumbering = true
    writer.begin(KIND_NUMBERING, NUMBERING_BYTES)
    writeU32(writer.buffer, writer.offset, this.#options.incarnation)
    writeU32(writer.buffer, writer.offset + 4, this.#peerIncarnation)
    writeU64(writer.buffer, writer.offset + 8, this.#copies.oldest)
    writeU64(writer.buffer, writer.offset + 16, this.#copies.next)
    writer.end()
  }
}

export class ReplayReceiver {
  readonly #options: ReplayOptions
  /** The incarnation of the peer to which the numbers belong. */
  #peerIncarnation: number | undefined = undefined
  /** The number of the session's next publish. */
  #next = 1
  /** Lower numbers are repetitions. */
  #firstNew = 1
  #unreportedBytes = 0
  #unreportedCount = 0

  constructor(options: ReplayOptions) {
    this.#options = options
  }

  /** Hot. REPLAY-2 */
  get isRepeated(): boolean {
    return this.#next < this.#firstNew
  }

  /** Hot. REPLAY-3 */
  get mustPark(): boolean {
    const { metadata, nodeId } = this.#options
    return metadata.metadata.member(nodeId)?.mayReturn === true
  }

  /** Handles a numbering record. */
  numbering(buffer: Buffer, start: number): void {
    const peerIncarnation = readU32(buffer, start)
    const hasRestarted = readU32(buffer, start + 4) !== this.#options.incarnation
    const firstUnsent = readU64(buffer, start + 16)
    this.#next = readU64(buffer, start + 8)
    if (peerIncarnation !== this.#peerIncarnation) this.#firstNew = hasRestarted ? firstUnsent : this.#next
    // A peer that has forgotten this node, in another lineage, begins its numbers again.
    else this.#firstNew = Math.min(this.#firstNew, firstUnsent)
    this.#peerIncarnation = peerIncarnation
  }

  /** Hot. The session's next publish was handled or skipped. */
  advance(bytes: number): void {
    this.#next += 1
    if (this.#next > this.#firstNew) this.#firstNew = this.#next
    this.#unreportedBytes += bytes
    this.#unreportedCount += 1
    if (this.#unreportedBytes >= REPORT_BYTES || this.#unreportedCount >= REPORT_COUNT) this.report()
  }

  /** The next session may be with another incarnation, to which a report would not apply. */
  closed(): void {
    this.#unreportedBytes = 0
    this.#unreportedCount = 0
  }

  report(): void {
    const { lane, mark } = this.#options
    if (this.#unreportedCount === 0 || !lane.isOpen) return
    this.#unreportedBytes = 0
    this.#unreportedCount = 0
    lane.writer.begin(KIND_RECEIVED, RECEIVED_BYTES)
    writeU64(lane.writer.buffer, lane.writer.offset, this.#next - 1)
    lane.writer.end()
    mark()
  }
}
