/**
 * The offsets and the consumer positions of one stream.
 *
 * SIM-STANDBY-7 An offset never names two messages, also if only the lost site had one. A switchover keeps every offset.
 * SIM-STANDBY-8 A stored position survives a switchover, and a promotion if it is older than the lag.
 */
import type { World } from '../../world/world.ts'
import {
  holdsIn,
  type Moment,
  type Promotion,
  promotionsBetween,
  type SiteHistory,
  type Tenure,
} from '../scenario/site-history.ts'
import type { WorkQueue } from '../scenario/work-plan.ts'
import type { WorkMessage } from './work-ledger.ts'

/** The stream as it is from one promotion to the next. */
interface Branch {
  /** The lowest offset of a message that was published after the promotion. */
  firstOwnOffset: number
}

export class OffsetCheck {
  readonly counts = { inheritedOffsets: 0 }
  readonly #world: World
  readonly #history: SiteHistory
  readonly #stream: WorkQueue
  readonly #messages = new Map<number, WorkMessage>()
  readonly #branches: Branch[] = []
  /** The positions that the stream has reported, each higher than the one before in its tenure. */
  readonly #positions: (Moment & { readonly offset: number })[] = []

  constructor(world: World, history: SiteHistory, stream: WorkQueue) {
    this.#world = world
    this.#history = history
    this.#stream = stream
  }

  read(tenure: Tenure, offset: number, message: WorkMessage): void {
    const branch = this.#branch(promotionsUntil(tenure))
    this.#mustMatch(offset, this.#messages.get(offset), message)
    this.#messages.set(offset, message)

    const promotions = promotionsBetween(message.published.tenure, tenure)
    if (promotions.length === 0) branch.firstOwnOffset = Math.min(branch.firstOwnOffset, offset)
    if (promotions.length === 0 || promotions.some((promotion) => mayBeAppendedAfter(promotion, message))) return

    if (offset > branch.firstOwnOffset)
      this.#world.fail(
        `SIM-STANDBY-6: ${message.id} of the old site was appended to ${this.#stream.name} without a command`,
      )
    this.counts.inheritedOffsets += 1
  }

  /** The stream has answered a request of `askedMs` with this position. -1 stands for none. */
  positionReported(tenure: Tenure, offset: number, askedMs: number): void {
    const floor = this.#floor(tenure, askedMs)
    if (offset < floor)
      this.#world.fail(`SIM-STANDBY-8: the position in ${this.#stream.name} is ${offset}, after it was ${floor}`)
    if (offset > floor) this.#positions.push({ ...this.#history.now(tenure), offset })
  }

  #floor(tenure: Tenure, beforeMs: number): number {
    let floor = -1
    for (const position of this.#positions)
      if (position.atMs < beforeMs && holdsIn(tenure, position, this.#stream.vhost))
        floor = Math.max(floor, position.offset)
    return floor
  }

  #mustMatch(offset: number, known: WorkMessage | undefined, message: WorkMessage): void {
    if (known !== undefined && known !== message)
      this.#world.fail(`SIM-STANDBY-7: offset ${offset} of ${this.#stream.name} names ${known.id} and ${message.id}`)
  }

  #branch(number: number): Branch {
    this.#branches[number] ??= { firstOwnOffset: Number.POSITIVE_INFINITY }
    return this.#branches[number]
  }
}

function promotionsUntil(tenure: Tenure | undefined): number {
  return tenure === undefined ? 0 : Number(tenure.promotion !== undefined) + promotionsUntil(tenure.parent)
}

/** The promoted site appends a republished message, a delayed one, and those of a commit that is newer than the lag. */
function mayBeAppendedAfter({ republishedAtMs, copiedUntilMs }: Promotion, message: WorkMessage): boolean {
  const isInNewCommit = message.isInCommit && (message.confirmed?.atMs ?? copiedUntilMs) >= copiedUntilMs
  return republishedAtMs !== undefined || message.hop.delayMs !== undefined || isInNewCommit
}
