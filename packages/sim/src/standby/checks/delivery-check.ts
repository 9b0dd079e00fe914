/**
 * Checks each delivery from a queue against the earlier deliveries, acknowledgements and deduplication ids.
 *
 * SIM-STANDBY-4 A complete acknowledgement holds after a switchover, and after a promotion if it is older than the lag.
 * So does a deduplication id.
 * SIM-STANDBY-5 A message that is delivered again is marked as redelivered. A switchover marks no message of a queue
 * that had no consumer.
 * SIM-STANDBY-6 A message of the old site is republished only on the operator's command, and only if the new site has
 * not delivered it. A message that is newer than the lag may be repeated if the standby received it behind a gap.
 */
import type { World } from '../../world/world.ts'
import { holdsIn, type Moment, promotionsBetween, type SiteHistory } from '../scenario/site-history.ts'
import { DEDUPLICATED, type WorkQueue } from '../scenario/work-plan.ts'
import type { Receipts } from './receipts.ts'
import type { Root, WorkMessage } from './work-ledger.ts'

/** A site without faults has an acknowledgement on the disks of all replicas within this time. */
const STORE_MS = 1_000
/** In a site without faults, a queue's leader learns within this time that a consumer has left. */
const LEAVE_MS = 20

interface Acknowledgement extends Moment {
  readonly deliveredMs: number
  /** The broker has reported that it is stored, as part of a commit. */
  readonly isCommitted: boolean
}

/** What has happened to one message in one queue. */
interface Passage {
  readonly deliveries: Moment[]
  readonly acknowledgements: Acknowledgement[]
  sentAcknowledgements: number
}

export interface Delivery extends Moment {
  readonly message: WorkMessage
  readonly queue: WorkQueue
  readonly isRedelivered: boolean
}

export class DeliveryCheck {
  readonly counts = { deliveries: 0, redeliveries: 0, republished: 0, duplicateIds: 0 }
  readonly #world: World
  readonly #history: SiteHistory
  readonly #receipts: Receipts
  readonly #passages = new Map<string, Passage>()
  /** The confirms that showed that the deduplicating queue knows the id of a root. */
  readonly #knownIds = new Map<Root, Moment[]>()
  /** When a consumer last left each queue. The deliveries that were on their way to it are unknown. */
  readonly #leftAtMs = new Map<WorkQueue, number>()

  constructor(world: World, history: SiteHistory, receipts: Receipts) {
    this.#receipts = receipts
    this.#world = world
    this.#history = history
  }

  confirmed({ root, hop, confirmed }: WorkMessage): void {
    if (hop.queue !== DEDUPLICATED || confirmed === undefined) return
    const known = this.#knownIds.get(root) ?? []
    if (known.length > 0) this.counts.duplicateIds += 1
    this.#knownIds.set(root, [...known, confirmed])
  }

  delivered(delivery: Delivery): void {
    const passage = this.#passageOf(delivery)
    this.counts.deliveries += 1
    if (delivery.isRedelivered) this.counts.redeliveries += 1

    if (delivery.queue === DEDUPLICATED) this.#checkId(delivery)
    if (!this.#mayBeForwardedAgain(delivery)) this.#checkRepetition(delivery, passage)
    if (delivery.isRedelivered && passage.deliveries.length === 0) this.#checkFirstDelivery(delivery)
    passage.deliveries.push(delivery)
  }

  /** The acknowledgement has reached the queue's leader, if the primary site had no fault. */
  acknowledged(delivery: Delivery, isCommitted: boolean): void {
    const acknowledgement = { ...this.#history.now(delivery.tenure), deliveredMs: delivery.atMs, isCommitted }
    this.#passageOf(delivery).acknowledgements.push(acknowledgement)
  }

  /** A client has sent an acknowledgement, which may take effect whether or not the client learns of that. */
  acknowledgementSent(delivery: Delivery): void {
    this.#passageOf(delivery).sentAcknowledgements += 1
  }

  acknowledgementRolledBack(delivery: Delivery): void {
    this.#passageOf(delivery).sentAcknowledgements -= 1
  }

  isAcknowledgedTwice(delivery: Delivery): boolean {
    return this.#passageOf(delivery).sentAcknowledgements > 1
  }

  consumerLeft(queue: WorkQueue): void {
    this.#leftAtMs.set(queue, this.#world.nowMs + LEAVE_MS)
  }

  #checkId({ message, tenure }: Delivery): void {
    const { id, root, published } = message
    const isKnown = (known: Moment): boolean =>
      known.atMs < published.atMs &&
      holdsIn(published.tenure, known, DEDUPLICATED.vhost) &&
      holdsIn(tenure, known, DEDUPLICATED.vhost)
    if (this.#knownIds.get(root)?.some(isKnown))
      this.#world.fail(`SIM-STANDBY-4: ${id} was stored although the queue knew the id ${root.name}`)
  }

  /** Dead-lettering and delays can repeat a message in a failure, or when its leader changes. The copy is a new message. */
  #mayBeForwardedAgain({ message: { hop, published }, queue, atMs }: Delivery): boolean {
    const isForwarded = hop.delayMs !== undefined || hop.queue !== queue
    return isForwarded && !this.#history.isSteady(published.atMs, atMs)
  }

  #checkRepetition(delivery: Delivery, passage: Passage): void {
    const { message, queue, tenure, isRedelivered } = delivery
    const name = `${message.id} in ${queue.name}`
    const promotions = promotionsBetween(message.published.tenure, tenure)
    const republishedAtMs = promotions.find((each) => each.republishedAtMs !== undefined)?.republishedAtMs

    // A promotion of standby replicas marks every message, so one without the mark is a republished copy.
    const isMarked = promotions.some(({ completesSwitchover }) => !completesSwitchover)
    if (isMarked && !isRedelivered) {
      if (republishedAtMs === undefined)
        this.#world.fail(`SIM-STANDBY-5, SIM-STANDBY-6: ${name} is from the old site, but is not marked as redelivered`)
      this.#checkRepublished(delivery, passage, republishedAtMs)
      return
    }

    // A site that was replaced does not know the deliveries of the promoted one.
    if (!isRedelivered && passage.deliveries.some((earlier) => earlier.tenure.number <= tenure.number))
      this.#world.fail(`SIM-STANDBY-5: ${name} is delivered again, but is not marked as redelivered`)

    // The acknowledgement may belong to another copy of a republished message.
    const hasCopy = (atMs: number): boolean => this.#mayBeRepublishedTwice(atMs) || this.#mayBeInBothSites(delivery)
    if (republishedAtMs !== undefined && hasCopy(republishedAtMs)) return
    const binding = passage.acknowledgements.find((each) => this.#isBinding(each, delivery))
    if (binding !== undefined)
      this.#world.fail(`SIM-STANDBY-4: ${name} was acknowledged at ${binding.atMs.toFixed(1)} ms, but is back`)
  }

  #checkRepublished(delivery: Delivery, { deliveries }: Passage, republishedAtMs: number): void {
    const { message, queue } = delivery
    this.counts.republished += 1
    if (this.#mayBeInBothSites(delivery)) return

    const inNewSite = deliveries.filter((each) => promotionsBetween(message.published.tenure, each.tenure).length > 0)
    const isRepeated = ({ atMs }: Moment): boolean =>
      atMs < republishedAtMs || !this.#mayBeRepublishedTwice(republishedAtMs)
    if (inNewSite.some(isRepeated))
      this.#world.fail(`SIM-STANDBY-6: ${message.id} was republished, although the new site had it in ${queue.name}`)
  }

  /** The old site saves every message behind the first one that the standby replica lacked. */
  #mayBeInBothSites({ message: { id, confirmed }, queue, tenure }: Delivery): boolean {
    const isOlderThanLag = confirmed !== undefined && holdsIn(tenure, confirmed, queue.vhost)
    return !isOlderThanLag && this.#receipts.mayFollowGap(id)
  }

  /** As any publisher, the old site sends a message again after a failure. */
  #mayBeRepublishedTwice(republishedAtMs: number): boolean {
    return this.#history.lastFaultMs >= republishedAtMs || !this.#history.isSteady(republishedAtMs, this.#world.nowMs)
  }

  #isBinding(acknowledgement: Acknowledgement, { tenure, queue }: Delivery): boolean {
    const { deliveredMs, atMs, isCommitted } = acknowledgement
    const isStored = isCommitted || !this.#history.failures.overlaps(deliveredMs, atMs + STORE_MS)
    return isStored && holdsIn(tenure, acknowledgement, queue.vhost)
  }

  /** A failure can mark messages that were never delivered, and so can a restart under consumers (decision 0023). */
  #checkFirstDelivery({ message, queue, tenure, atMs }: Delivery): void {
    const { id, published } = message
    const hasFailed = this.#history.failures.overlaps(published.atMs, atMs)
    const hadConsumer = queue.consumption !== 'sink' || (this.#leftAtMs.get(queue) ?? 0) >= published.atMs
    if (hadConsumer || hasFailed || promotionsBetween(published.tenure, tenure).length > 0) return
    this.#world.fail(`SIM-STANDBY-5: ${id} in ${queue.name} is marked as redelivered, but was never delivered`)
  }

  #passageOf({ message, queue }: { readonly message: WorkMessage; readonly queue: WorkQueue }): Passage {
    const key = `${message.id} ${queue.name}`
    const passage = this.#passages.get(key) ?? { deliveries: [], acknowledgements: [], sentAcknowledgements: 0 }
    this.#passages.set(key, passage)
    return passage
  }
}
