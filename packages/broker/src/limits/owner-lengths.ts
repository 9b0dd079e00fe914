/**
 * Enforces `max-length-bytes` of vhosts and users: the body bytes in all queues of a vhost, or in all queues that a
 * user has declared, across the cluster. At the limit, publishes are refused as with `reject-publish`. A queue does not
 * know who published a message, so its messages count against the user who declared it.
 *
 * Only incoming messages are counted. When that count reaches the limit, it is replaced by the real size of the local
 * queues. The sizes on other nodes are up to a second old.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Clock, NodeId, Timer, Timers } from '@warren/kernel'
import { COMMIT_QUEUE, type QueueRecord } from '@warren/model'
import { isSet, type LimitOwner, type LimitTable } from './limit-table.ts'
import { answerUsage, askUsage } from './usage-requests.ts'

/** A queue that this node leads. */
export interface HoldingQueue {
  readonly record: QueueRecord
  /** The body bytes of ready, delayed and unacknowledged messages. */
  readonly storedBytes: number
}

interface OwnerLengthsOptions {
  readonly kind: LimitOwner['kind']
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly limits: LimitTable
  readonly queues: () => Iterable<HoldingQueue>
  readonly clock: Clock
  readonly timers: Timers
}

const REQUESTS = { vhost: 'limits.lengths', user: 'limits.user-lengths' } as const
const ASK_MS = 1_000
/** At the limit, the local queues are measured at most this often. */
const RECOUNT_MS = 20

interface Length {
  /** The last measured local size, plus the bytes accepted since. */
  here: number
  elsewhere: number
  fullUntilMs: number
  isAsked: boolean
}

class OwnerLengths {
  readonly #options: OwnerLengthsOptions
  readonly #lengths = new Map<string, Length>()
  #asking: Timer | undefined = undefined

  constructor(options: OwnerLengthsOptions) {
    this.#options = options
    options.limits.onChange(() => this.#lengths.clear())
    answerUsage(options.metadata, REQUESTS[options.kind], (name) => [this.#count(name)])
  }

  /** Counts a message that is about to be accepted. Returns false if it would exceed the limit of `name`. */
  takes(name: string, bodyBytes: number): boolean {
    const { kind, limits } = this.#options
    const max = limits.of({ kind, name })?.lengthBytes ?? Number.POSITIVE_INFINITY
    if (!isSet(max)) return true
    const length = this.#lengthOf(name)
    length.isAsked = true
    this.#askLater()
    if (length.here + length.elsewhere + bodyBytes > max && !this.#hasCapacity(name, length, max - bodyBytes))
      return false
    length.here += bodyBytes
    return true
  }

  #hasCapacity(name: string, length: Length, max: number): boolean {
    const nowMs = this.#options.clock.nowMs()
    if (nowMs < length.fullUntilMs) return false
    length.here = this.#count(name)
    if (length.here + length.elsewhere <= max) return true
    length.fullUntilMs = nowMs + RECOUNT_MS
    return false
  }

  #lengthOf(name: string): Length {
    let length = this.#lengths.get(name)
    if (length === undefined) {
      length = { here: this.#count(name), elsewhere: 0, fullUntilMs: 0, isAsked: true }
      this.#lengths.set(name, length)
      this.#ask()
    }
    return length
  }

  /** O(queues). Staged messages must not take the space that they wait for. */
  #count(name: string): number {
    const isOfVhost = this.#options.kind === 'vhost'
    let bytes = 0
    for (const { record, storedBytes } of this.#options.queues())
      if ((isOfVhost ? record.vhost : record.declaredBy) === name && record.name !== COMMIT_QUEUE) bytes += storedBytes
    return bytes
  }

  #askLater(): void {
    this.#asking ??= this.#options.timers.after(ASK_MS, () => {
      this.#asking = undefined
      this.#ask()
    })
  }

  /** Asks the other nodes, but only about the vhosts or users that have had publishes since the last answer. */
  #ask(): void {
    const names = [...this.#lengths].filter(([, { isAsked }]) => isAsked).map(([name]) => name)
    if (names.length === 0) return
    askUsage(this.#options, REQUESTS[this.#options.kind], names, (answers) => {
      names.forEach((name, i) => {
        const length = this.#lengths.get(name)
        if (length === undefined) return
        length.isAsked = false
        length.elsewhere = answers.reduce((sum, { list }) => sum + (list[i]?.[0] ?? 0), 0)
      })
    })
  }
}

/** The length limits of a queue's vhost, and of the user who declared the queue. */
export class LengthLimits {
  readonly #limits: OwnerLengthsOptions['limits']
  readonly #vhosts: OwnerLengths
  readonly #users: OwnerLengths

  constructor(options: Omit<OwnerLengthsOptions, 'kind'>) {
    this.#limits = options.limits
    this.#vhosts = new OwnerLengths({ ...options, kind: 'vhost' })
    this.#users = new OwnerLengths({ ...options, kind: 'user' })
  }

  /** Hot. Whether any length limit is set. */
  get isOn(): boolean {
    return this.#limits.hasLengths
  }

  /** Counts a message that is about to be accepted. Returns false if it would exceed a limit. */
  takes(vhost: string, declaredBy: string | undefined, bodyBytes: number): boolean {
    if (!this.#vhosts.takes(vhost, bodyBytes)) return false
    return declaredBy === undefined || this.#users.takes(declaredBy, bodyBytes)
  }
}
