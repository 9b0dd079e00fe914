/**
 * Lets connections and channels in, as many as their vhosts and users may have in the whole cluster (RabbitMQ: per-vhost and per-user
 * limits). Each node knows its own; who comes where there is a limit asks the others how many they have, and waits for the answers.
 *
 * L1 There are never more than the limit says, but for those of nodes that do not answer. Of two that ask at the same time the one that
 *    came first goes first, and on two nodes the one on the node with the lower id: the other one counts it, and asks again when it was
 *    itself asked by that node meanwhile, as it may have been told too little.
 * L2 Nobody is refused because of somebody who is not let in either: it waits until that is known.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { NodeId, Timers } from '@warren/kernel'
import { answerMembers, askMembers } from './ask-members.ts'
import type { LimitOwner, LimitTable } from './limit-table.ts'

export interface Place extends LimitOwner {
  readonly what: 'connections' | 'channels'
}

/** A limit that is reached. */
export interface FullPlace {
  readonly place: Place
  readonly max: number
}

type Entered = (full: FullPlace | undefined) => void

interface ConnectionLimiterOptions {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly limits: LimitTable
  readonly timers: Timers
}

const REQUEST = 'limits.places'
const ATTEMPTS_MAX = 50
/** For those in front to be let in or refused: some milliseconds. */
const WAIT_MS = 5
const WAIT_MS_MAX = 100

/** Of one place, here. */
interface Taken {
  readonly place: Place
  held: number
  /** Those who have not been let in yet, first come first. */
  readonly asking: LimitSlot[]
}

/** What another node has of a place: let in, and asking. */
type Counts = readonly [held: number, asking: number]
type Answer = { readonly isBefore: boolean; readonly counts: readonly Counts[] }

export class ConnectionLimiter {
  readonly #options: ConnectionLimiterOptions
  readonly #taken = new Map<string, Taken>()

  constructor(options: ConnectionLimiterOptions) {
    this.#options = options
    answerMembers(options.metadata, REQUEST, (key, from) => this.#tell(key, from < options.nodeId))
  }

  /** One more in each of `places`, which counts until `LimitSlot.leave`. */
  arrive(places: readonly Place[]): LimitSlot {
    return new LimitSlot(this, places)
  }

  /** Who has been let in here, by place. */
  held(): Iterable<{ readonly place: Place; readonly held: number }> {
    return this.#taken.values()
  }

  /** For `LimitSlot`. */
  enterFreely({ places }: LimitSlot): boolean {
    if (this.#limited(places).length > 0) return false
    for (const place of places) this.#at(place).held += 1
    return true
  }

  /** For `LimitSlot`. */
  enter(slot: LimitSlot, done: Entered): void {
    for (const place of slot.places) this.#at(place).asking.push(slot)
    this.#ask(slot, done, 1)
  }

  /** For `LimitSlot`. */
  release(slot: LimitSlot): void {
    for (const place of slot.places) {
      const taken = this.#at(place)
      if (slot.isHeld) taken.held -= 1
      else withdraw(taken, slot)
      if (taken.held === 0 && taken.asking.length === 0) this.#taken.delete(keyOf(place))
    }
  }

  #ask(slot: LimitSlot, done: Entered, attempt: number): void {
    const limited = this.#limited(slot.places)
    slot.isOvertaken = false
    this.#askOthers(limited, (answers) => {
      if (slot.hasEnded) return
      const full = slot.isOvertaken ? undefined : this.#firstFull(slot, limited, answers)
      if (!slot.isOvertaken && full === undefined) {
        this.#letIn(slot)
        done(undefined)
      } else if (full !== undefined && (full.isForGood || attempt >= ATTEMPTS_MAX)) {
        slot.leave()
        done(full)
      } else {
        const waitMs = slot.isOvertaken ? 0 : Math.min(WAIT_MS * attempt, WAIT_MS_MAX)
        this.#options.timers.after(waitMs, () => {
          if (!slot.hasEnded) this.#ask(slot, done, attempt + 1)
        })
      }
    })
  }

  /** `isForGood`: also without those who ask. */
  #firstFull(
    slot: LimitSlot,
    limited: readonly Place[],
    answers: readonly Answer[],
  ): (FullPlace & { readonly isForGood: boolean }) | undefined {
    let first: (FullPlace & { readonly isForGood: boolean }) | undefined
    limited.forEach((place, i) => {
      const { held, asking } = this.#at(place)
      let inside = held
      let before = asking.indexOf(slot)
      for (const { isBefore, counts } of answers) {
        const [theirs = 0, theirAsking = 0] = counts[i] ?? []
        inside += theirs
        if (isBefore) before += theirAsking
      }
      const max = this.#max(place)
      if (inside + before < max) return
      const isForGood = inside >= max
      if (first === undefined || (isForGood && !first.isForGood)) first = { place, max, isForGood }
    })
    return first
  }

  #letIn(slot: LimitSlot): void {
    for (const place of slot.places) {
      const taken = this.#at(place)
      withdraw(taken, slot)
      taken.held += 1
    }
    slot.isHeld = true
  }

  /** L1 */
  #tell(key: string, isBefore: boolean): Counts {
    const taken = this.#taken.get(key)
    if (taken === undefined) return [0, 0]
    if (isBefore) for (const slot of taken.asking) slot.isOvertaken = true
    return [taken.held, taken.asking.length]
  }

  #askOthers(places: readonly Place[], done: (answers: readonly Answer[]) => void): void {
    const { nodeId } = this.#options
    askMembers(this.#options, REQUEST, places.map(keyOf), (answers) => {
      done(answers.map(({ node, list }) => ({ isBefore: node < nodeId, counts: list as readonly Counts[] }))) // As `#tell` has them.
    })
  }

  #limited(places: readonly Place[]): readonly Place[] {
    return places.filter((place) => this.#max(place) < Number.POSITIVE_INFINITY)
  }

  #max(place: Place): number {
    return this.#options.limits.of(place)?.[place.what] ?? Number.POSITIVE_INFINITY
  }

  #at(place: Place): Taken {
    const key = keyOf(place)
    let taken = this.#taken.get(key)
    if (taken === undefined) {
      taken = { place, held: 0, asking: [] }
      this.#taken.set(key, taken)
    }
    return taken
  }
}

function keyOf({ what, kind, name }: Place): string {
  return `${what}/${kind}/${name}`
}

function withdraw({ asking }: Taken, slot: LimitSlot): void {
  const at = asking.indexOf(slot)
  if (at >= 0) asking.splice(at, 1)
}

/** One connection, or one channel, where it counts: for its vhost, for its user. */
export class LimitSlot {
  readonly places: readonly Place[]
  /** For the limiter: the slot has been granted. */
  isHeld = false
  /** For the limiter: somebody who goes first has come since the other nodes were asked. */
  isOvertaken = false
  readonly #connectionLimiter: ConnectionLimiter
  #hasEnded = false

  constructor(connectionLimiter: ConnectionLimiter, places: readonly Place[]) {
    this.#connectionLimiter = connectionLimiter
    this.places = places
  }

  get hasEnded(): boolean {
    return this.#hasEnded
  }

  /** Goes in if none of the places is limited; else `enter` has to ask. */
  enterFreely(): boolean {
    this.isHeld = this.#connectionLimiter.enterFreely(this)
    return this.isHeld
  }

  /** `done` is called once, perhaps during the call, unless `leave` comes before: with the limit that is in the way, if there is one. */
  enter(done: Entered): void {
    this.#connectionLimiter.enter(this, done)
  }

  /** Idempotent. */
  leave(): void {
    if (this.#hasEnded) return
    this.#hasEnded = true
    this.#connectionLimiter.release(this)
  }
}
