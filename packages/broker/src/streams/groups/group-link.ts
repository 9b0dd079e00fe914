/** This node's members and requests at the coordinator of one stream. All are sent again to each new coordinator. */
import { fail, ok, type Timer, type Timers } from '@warren/kernel'
import type { CoordinatorLink, CoordinatorListener, Stream, StreamDone } from '../../stream-operations.ts'
import type {
  CoordinatorMessage,
  CoordinatorNotice,
  GroupReply,
  GroupRequest,
  MemberMessage,
  MemberReport,
} from './group-messages.ts'

/** As long as a stream's other requests wait for a leader. */
const REQUEST_TIMEOUT_MS = 15_000

export interface LinkedMember {
  report(): MemberReport
  notified(notice: CoordinatorNotice): void
}

interface PendingRequest {
  readonly request: GroupRequest
  readonly timer: Timer
  readonly done: StreamDone<GroupReply>
}

export interface GroupLinkOptions {
  readonly incarnation: number
  readonly timers: Timers
  /** The link has no members or requests left, and has closed. */
  closed(): void
}

export class GroupLink implements CoordinatorListener {
  readonly #stream: Stream
  readonly #options: GroupLinkOptions
  readonly #link: CoordinatorLink
  readonly #members = new Map<number, LinkedMember>()
  readonly #requests = new Map<number, PendingRequest>()
  /** The coordinator ignores everything before `hello`. */
  #hasGreeted = false

  constructor(stream: Stream, options: GroupLinkOptions) {
    this.#stream = stream
    this.#options = options
    this.#link = stream.linkCoordinator(this)
    if (this.#link.isConnected) this.connected()
  }

  /** Adds the member, or sends its changed report. */
  update(member: LinkedMember): void {
    const report = member.report()
    this.#members.set(report.id, member)
    this.#send({ kind: 'report', member: report })
    if (this.#stream.isDeleted) this.disconnected()
  }

  request(id: number, request: GroupRequest, done: StreamDone<GroupReply>): void {
    const timeoutMs = this.#stream.isDeleted ? 0 : REQUEST_TIMEOUT_MS
    const timer = this.#options.timers.after(timeoutMs, () => this.#finish(id, undefined))
    this.#requests.set(id, { request, timer, done })
    this.#send({ kind: 'request', id, request })
  }

  connected(): void {
    this.#hasGreeted = true
    const members = Array.from(this.#members.values(), (member) => member.report())
    this.#send({ kind: 'hello', incarnation: this.#options.incarnation, members })
    for (const [id, { request }] of this.#requests) this.#send({ kind: 'request', id, request })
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
    if (!this.#stream.isDeleted) return
    this.#members.clear()
    for (const id of [...this.#requests.keys()]) this.#finish(id, undefined)
    this.#closeIfUnused()
  }

  /** Abandons the requests, because the node is stopping. */
  close(): void {
    for (const { timer } of this.#requests.values()) timer.cancel()
    this.#link.close()
    this.#options.closed()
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
