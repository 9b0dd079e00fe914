/**
 * Answers the rounds of a standby site for the streams that this node leads (decision 0069). A mark sends no message,
 * because the standby replicas acknowledge their syncs anyway. It visits only the streams that have changed since their
 * last release, so idle streams cost nothing.
 *
 * STANDBY-STREAM-4 A mark is clean only when the standby replica of every covered stream that this node leads has synced
 * all that was confirmed when the mark was asked, and has stored the released index.
 * STANDBY-STREAM-5 A stream is marked only after the commit parts that were prepared at that moment have ended.
 * STANDBY-STREAM-6 A standby replica is sent its log's index at a mark only when that mark's round has been released.
 * STANDBY-STREAM-7 It is a gap when a session ends, when a replica starts over, and when this node begins or ceases to
 * lead a covered stream. Declaring or deleting one is no gap, so that short-lived streams do not stop the rounds.
 */
import type { Mark, MarkReport, StandbySource } from '@warren/broker'
import type { NodeId, QueueUid } from '@warren/kernel'
import type { StreamNode } from '../replica/stream-node.ts'
import type { PreparedParts } from './prepared-parts.ts'
import { StandbyWindow } from './standby-window.ts'

export interface MarkedStream {
  readonly uid: QueueUid
  /** The member that has the standby replica. */
  readonly to: NodeId
  readonly preparedParts: PreparedParts
  readonly pendingBytes: number
  /** Whether everything in the stream is synced on the standby replica, and released. */
  readonly isSettled: boolean
  /** Whether the standby replica has synced the log below `index`, and has stored the released index. */
  hasStored(index: number): boolean
  /** Records the round's mark, and returns the index that the standby replica must sync for it. */
  mark(round: number): number
  releaseMarks(releasedRound: number): void
}

interface OpenMark {
  /** The index that each stream must still reach. It is infinite while the stream waits for prepared parts. */
  readonly awaited: Map<MarkedStream, number>
  readonly done: (report: MarkReport) => void
}

export class StandbyMarks implements StandbySource {
  writeCount = 0
  readonly #windows = new Map<NodeId, StandbyWindow>()
  /** The covered streams that this node leads, even if their logs are not open, each with its standby members. */
  readonly #led = new Map<QueueUid, readonly NodeId[]>()
  /** For each of them that has any, the standby members that have had no session since a gap. */
  readonly #disconnected = new Map<QueueUid, readonly NodeId[]>()
  readonly #unsettled = new Set<MarkedStream>()
  #open: OpenMark | undefined = undefined
  #gaps = 0
  #lastRound = 0
  #releasedRound = 0

  mark({ round, releasedRound }: Mark, done: (report: MarkReport) => void): void {
    const open: OpenMark = { awaited: new Map(), done }
    this.#open = undefined
    this.#lastRound = round
    if (releasedRound > 0) this.#releasedRound = releasedRound

    for (const stream of this.#unsettled) {
      stream.releaseMarks(releasedRound)
      if (stream.isSettled) this.#unsettled.delete(stream)
      else this.#markStream(stream, round, open)
    }

    this.#open = open
    this.#answerIfDecided()
  }

  reportNow(): MarkReport {
    return this.#report(false)
  }

  /** As in `Streams`. */
  watchRelease(): () => boolean {
    const roundBefore = this.#lastRound
    return () => this.#releasedRound > roundBefore
  }

  windowOf(node: StreamNode, member: NodeId): StandbyWindow {
    const window = this.#windows.get(member) ?? new StandbyWindow(node, member)
    this.#windows.set(member, window)
    return window
  }

  /** Records the standby members of a stream that this node leads. Any other stream has none. */
  setLed(uid: QueueUid, members: readonly NodeId[], cause: 'declared' | 'deleted' | 'changed'): void {
    const before = this.#led.get(uid) ?? []
    const added = members.filter((node) => !before.includes(node))
    if (added.length === 0 && members.length === before.length) return
    if (members.length > 0) this.#led.set(uid, members)
    else this.#led.delete(uid)

    const remaining = this.#disconnected.get(uid)?.filter((node) => members.includes(node)) ?? []
    this.#setDisconnected(uid, cause === 'changed' ? [...remaining, ...added] : [])
    if (cause === 'changed') this.#countGap()
  }

  /** The stream has new committed chunks. */
  changed(stream: MarkedStream): void {
    this.writeCount += 1
    this.#unsettled.add(stream)
  }

  connected(stream: MarkedStream): void {
    this.#setDisconnected(stream.uid, this.#disconnected.get(stream.uid)?.filter((node) => node !== stream.to) ?? [])
    this.#unsettled.add(stream) // The replica may have lost chunks since its last session.
  }

  disconnected({ uid, to }: MarkedStream): void {
    const others = this.#disconnected.get(uid) ?? []
    if (this.#led.get(uid)?.includes(to) !== true || others.includes(to)) return
    this.#setDisconnected(uid, [...others, to])
    this.#countGap()
  }

  /** The standby replica has synced more chunks, or has stored a released index. */
  advanced(stream: MarkedStream): void {
    const open = this.#open
    const index = open?.awaited.get(stream)
    if (index === undefined || !stream.hasStored(index)) return
    open?.awaited.delete(stream)
    this.#answerIfDecided()
  }

  closed(stream: MarkedStream): void {
    this.disconnected(stream)
    this.#unsettled.delete(stream)
    if (this.#open?.awaited.delete(stream) === true) this.#answerIfDecided() // The stream was deleted.
  }

  #setDisconnected(uid: QueueUid, members: readonly NodeId[]): void {
    if (members.length > 0) this.#disconnected.set(uid, members)
    else this.#disconnected.delete(uid)
  }

  /** A gap keeps the current round from being clean. */
  #countGap(): void {
    this.#gaps += 1
    this.#answer(false)
  }

  #markStream(stream: MarkedStream, round: number, open: OpenMark): void {
    const markNow = (): void => {
      const index = stream.mark(round)
      if (!stream.hasStored(index)) open.awaited.set(stream, index)
      else open.awaited.delete(stream)
      if (open === this.#open) this.#answerIfDecided()
    }

    open.awaited.set(stream, Number.POSITIVE_INFINITY)
    stream.preparedParts.whenEnded(markNow) // The mark waits for the commit parts that are prepared now.
  }

  #answerIfDecided(): void {
    if (this.#disconnected.size > 0) this.#answer(false)
    else if (this.#open?.awaited.size === 0) this.#answer(true)
  }

  #answer(isClean: boolean): void {
    const open = this.#open
    this.#open = undefined
    open?.done(this.#report(isClean))
  }

  #report(isClean: boolean): MarkReport {
    let pendingBytes = 0
    for (const stream of this.#unsettled) pendingBytes += stream.pendingBytes

    const late = [...(this.#open?.awaited.keys() ?? [])].filter(({ uid }) => !this.#disconnected.has(uid))
    return { isClean, gaps: this.#gaps, behindCount: this.#disconnected.size + late.length, pendingBytes }
  }
}
