/** This node's members and requests at the coordinator of one stream. All are sent again to each new coordinator. */

import type {
  CoordinatorLink,
  CoordinatorListener,
  CoordinatorMessage,
  CoordinatorNotice,
  GroupReply,
  GroupRequest,
  MemberMessage,
  MemberReport,
  NodeReport,
  Stream,
  StreamDone,
} from '@warren/broker'
import { fail, ok, type Timer, type Timers } from '@warren/kernel'

/** As long as a stream's other requests wait for a leader. */
const REQUEST_TIMEOUT_MS = 15_000
/**
 * A failed leader is replaced within this time, so a longer disconnection is a broken link between two nodes (GROUP-6).
 */
const DETACH_AFTER_MS = 7_000
/** A relayed report gets no answer, so it is repeated. */
const RELAY_INTERVAL_MS = 1_000

export interface LinkedMember {
  report(): MemberReport
  notified(notice: CoordinatorNotice): void
}

interface PendingRequest {
  readonly request: GroupRequest
  readonly timer: Timer
  readonly done: StreamDone<GroupReply>
}

interface GroupLinkOptions {
  readonly incarnation: number
  readonly timers: Timers
  nextSequence(): number
  /** `isDetached` has changed. */
  detachedChanged(): void
  /** The link has no members or requests left, and has closed. */
  closed(): void
}

export class GroupLink implements CoordinatorListener {
  /** Whether the leader has been unreachable for so long that the members give up the stream. */
  isDetached = false
  readonly #stream: Stream
  readonly #options: GroupLinkOptions
  readonly #link: CoordinatorLink
  readonly #members = new Map<number, LinkedMember>()
  readonly #requests = new Map<number, PendingRequest>()
  /** The coordinator ignores everything before `hello`. */
  #hasGreeted = false
  #detachTimer: Timer | undefined = undefined

  constructor(stream: Stream, options: GroupLinkOptions) {
    this.#stream = stream
    this.#options = options
    this.#link = stream.linkCoordinator(this)
    if (this.#link.isConnected) this.connected()
    else this.#detachAfter(DETACH_AFTER_MS)
  }

  /** Adds the member, or sends its changed report. */
  update(member: LinkedMember): void {
    const report = member.report()
    this.#members.set(report.id, member)
    this.#send({ kind: 'report', member: report })
    if (this.#stream.isDeleted) this.disconnected()
  }

  /** Sends the reports of the members that ask for a share of a super stream. */
  reportShares(): void {
    for (const member of this.#members.values()) if (member.report().share !== undefined) this.update(member)
  }

  request(id: number, request: GroupRequest, done: StreamDone<GroupReply>): void {
    const timeoutMs = this.#stream.isDeleted ? 0 : REQUEST_TIMEOUT_MS
    const timer = this.#options.timers.after(timeoutMs, () => this.#finish(id, undefined))
    this.#requests.set(id, { request, timer, done })
    this.#send({ kind: 'request', id, request })
  }

  connected(): void {
    this.#hasGreeted = true
    this.#detachTimer?.cancel()
    this.#setDetached(false)
    this.#send({ kind: 'hello', ...this.#nodeReport() })
    for (const [id, { request }] of this.#requests) this.#send({ kind: 'request', id, request })
  }

  /** The leader has ignored this node's reports during its absence. */
  greetAgain(): void {
    if (this.#hasGreeted) this.connected()
  }

  received(received: unknown): void {
    const message = received as CoordinatorMessage // Only `GroupCoordinator` sends these.
    if (message.incarnation !== this.#options.incarnation) return
    if (message.kind === 'reply') this.#finish(message.id, message.reply)
    else if (message.kind === 'forgotten') {
      this.#members.delete(message.id)
      this.#closeIfUnused()
    } else this.#members.get(message.id)?.notified(message)
  }

  disconnected(): void {
    this.#hasGreeted = false
    this.#detachAfter(DETACH_AFTER_MS)
    if (!this.#stream.isDeleted) return
    this.#members.clear()
    for (const id of [...this.#requests.keys()]) this.#finish(id, undefined)
    this.#closeIfUnused()
  }

  /** Abandons the requests, because the node is stopping. */
  close(): void {
    for (const { timer } of this.#requests.values()) timer.cancel()
    this.#detachTimer?.cancel()
    this.#link.close()
    this.#options.closed()
  }

  #nodeReport(): NodeReport {
    const members = Array.from(this.#members.values(), (member) => member.report())
    return { incarnation: this.#options.incarnation, sequence: this.#options.nextSequence(), members }
  }

  #detachAfter(delayMs: number): void {
    this.#detachTimer?.cancel()
    this.#detachTimer = this.#options.timers.after(delayMs, () => {
      this.#detachAfter(RELAY_INTERVAL_MS)
      if (this.#stream.isDeleted) this.disconnected()
      else if (!this.#stream.isDown) this.#detach()
    })
  }

  #detach(): void {
    this.#setDetached(true)
    for (const member of [...this.#members.values()]) {
      member.notified({ kind: 'revoke', generation: member.report().generation })
    }
    this.#link.relay({ kind: 'detached', ...this.#nodeReport() } satisfies MemberMessage)
  }

  #setDetached(isDetached: boolean): void {
    if (this.isDetached === isDetached) return
    this.isDetached = isDetached
    this.#options.detachedChanged()
  }

  #send(message: MemberMessage): void {
    if (this.#hasGreeted) this.#link.send(message)
  }

  #finish(id: number, reply: GroupReply | undefined): void {
    const pending = this.#requests.get(id)
    if (pending === undefined) return
    this.#requests.delete(id)
    pending.timer.cancel()
    pending.done(reply === undefined ? fail({ kind: this.#stream.isDeleted ? 'notFound' : 'timeout' }) : ok(reply))
    this.#closeIfUnused()
  }

  #closeIfUnused(): void {
    if (this.#members.size === 0 && this.#requests.size === 0) this.close()
  }
}
