/**
 * Enforces `max-length-bytes` of vhosts and users: the body bytes in all queues of a vhost, or in all queues that a
 * user has declared, across the cluster. At the limit, publishes are refused as with `reject-publish`. A queue does not
 * know who published a message, so its messages count against the user who declared it.
 *
 * Only incoming messages are counted. When that count reaches the limit, it is replaced by the real size of the local
 * queues. The sizes on other nodes are up to a second old.
 *
 * Messages that wait for their dead-letter target count too, but not against a dead-lettered message, which would
 * otherwise wait for the space that it takes itself.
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
  /** The body bytes of the messages that wait for their dead-letter target. */
  readonly deadLetterBytes?: number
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
  /** The last measured sizes of the messages that wait for their dead-letter target. */
  deadHere: number
  deadElsewhere: number
  fullUntilMs: number
  isAsked: boolean
}

function usedBytes({ here, elsewhere, deadHere, deadElsewhere }: Length, isDeadLetter: boolean): number {
  return here + elsewhere + (isDeadLetter ? 0 : deadHere + deadElsewhere)
}

class OwnerLengths {
  readonly #options: OwnerLengthsOptions
  readonly #lengths = new Map<string, Length>()
  #asking: Timer | undefined = undefined

  constructor(options: OwnerLengthsOptions) {
    this.#options = options
    options.limits.onChange(() => this.#lengths.clear())
    answerUsage(options.metadata, REQUESTS[options.kind], (name) => this.#count(name))
  }

  /** Counts a message that is about to be accepted. Returns false if it would exceed the limit of `name`. */
  takes(name: string, bodyBytes: number, isDeadLetter: boolean): boolean {
    const { kind, limits } = this.#options
    const max = limits.of({ kind, name })?.lengthBytes ?? Number.POSITIVE_INFINITY
    if (!isSet(max)) return true
    const length = this.#lengthOf(name)
    length.isAsked = true
    this.#askLater()
    const free = max - bodyBytes
    if (usedBytes(length, isDeadLetter) > free && !this.#hasCapacity(name, length, free, isDeadLetter)) return false
    length.here += bodyBytes
    return true
  }

  #hasCapacity(name: string, length: Length, max: number, isDeadLetter: boolean): boolean {
    const nowMs = this.#options.clock.nowMs()
    if (nowMs < length.fullUntilMs) return false
    ;[length.here, length.deadHere] = this.#count(name)
    if (usedBytes(length, isDeadLetter) <= max) return true
    length.fullUntilMs = nowMs + RECOUNT_MS
    return false
  }

  #lengthOf(name: string): Length {
    let length = this.#lengths.get(name)
    if (length === undefined) {
      const [here, deadHere] = this.#count(name)
      length = { here, elsewhere: 0, deadHere, deadElsewhere: 0, fullUntilMs: 0, isAsked: true }
      this.#lengths.set(name, length)
      this.#ask()
    }
    return length
  }

  /** O(queues). Staged messages must not take the space that they wait for. */
  #count(name: string): [stored: number, deadLetters: number] {
    const isOfVhost = this.#options.kind === 'vhost'
    let [stored, deadLetters] = [0, 0]
    for (const { record, storedBytes, deadLetterBytes = 0 } of this.#options.queues()) {
      if ((isOfVhost ? record.vhost : record.declaredBy) !== name || record.name === COMMIT_QUEUE) continue
      stored += storedBytes
      deadLetters += deadLetterBytes
    }
    return [stored, deadLetters]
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
        length.deadElsewhere = answers.reduce((sum, { list }) => sum + (list[i]?.[1] ?? 0), 0)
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
  takes(vhost: string, declaredBy: string | undefined, bodyBytes: number, isDeadLetter = false): boolean {
    if (!this.#vhosts.takes(vhost, bodyBytes, isDeadLetter)) return false
    return declaredBy === undefined || this.#users.takes(declaredBy, bodyBytes, isDeadLetter)
  }
}
