/**
 * The work of the standby workload, and the site that owes it. A root message passes one to three queues, and each of
 * them has a consumer that publishes the next message before it acknowledges. The last message is the final result.
 *
 * SIM-STANDBY-1 A switchover loses no confirmed message. A transient one may be lost only if a fault in the primary site
 * takes the memory of all in-sync replicas of its queue.
 * SIM-STANDBY-2 After a promotion, the new site completes all work of which a message was confirmed before the reported
 * lag, and all confirmed work of which it had received a message.
 * SIM-STANDBY-3 Once the old site's messages are republished, all work of which a persistent message was confirmed in
 * either site is completed.
 */
import type { MemoryLosses } from '../../combined/memory-losses.ts'
import type { World } from '../../world/world.ts'
import {
  covers,
  type Moment,
  type Promotion,
  promotionsBetween,
  type SiteHistory,
  type Tenure,
} from '../scenario/site-history.ts'
import type { Hop, Route } from '../scenario/work-plan.ts'

export interface Root {
  readonly name: string
  readonly route: Route
  readonly isPersistent: boolean
  /** An audit has received the final result. */
  isComplete: boolean
}

/** One publish. A step that is repeated has several. */
export interface WorkMessage {
  readonly id: string
  readonly root: Root
  readonly hop: Hop
  readonly published: Moment
  readonly isInCommit: boolean
  confirmed: Moment | undefined
}

/** A message that a site has had since a certain time, so that the site owes the final result. */
interface Debt {
  readonly message: WorkMessage
  readonly sinceMs: number
  readonly rule: 'SIM-STANDBY-1' | 'SIM-STANDBY-2' | 'SIM-STANDBY-3'
}

export class WorkLedger {
  readonly counts = { roots: 0, confirmed: 0, completed: 0, owedAfterPromotion: 0, stranded: 0 }
  readonly #world: World
  readonly #history: SiteHistory
  readonly #memoryLosses: MemoryLosses
  readonly #messages = new Map<string, WorkMessage>()
  /** The debts of the primary site. */
  #debts: Debt[] = []
  /** The debts of the site that a promotion has replaced. */
  #stranded: Debt[] = []

  constructor(world: World, history: SiteHistory, memoryLosses: MemoryLosses) {
    this.#world = world
    this.#history = history
    this.#memoryLosses = memoryLosses
  }

  addRoot(route: Route, isPersistent: boolean): Root {
    this.counts.roots += 1
    return { name: `r${this.counts.roots}`, route, isPersistent, isComplete: false }
  }

  publish(root: Root, hop: Hop, tenure: Tenure, isInCommit = false): WorkMessage {
    const id = `${root.name}m${this.#messages.size}`
    const message = { id, root, hop, published: this.#history.now(tenure), isInCommit, confirmed: undefined }
    this.#messages.set(id, message)
    this.#world.note('publish', id, hop.queue.name, hop.delayMs ?? '', { isPersistent: root.isPersistent, isInCommit })
    return message
  }

  find(id: string): WorkMessage {
    return this.#messages.get(id) ?? this.#world.fail(`nobody has published the message '${id}'`)
  }

  confirmed(message: WorkMessage): void {
    const { tenure } = message.published
    message.confirmed = this.#history.now(tenure)
    this.counts.confirmed += 1
    this.#world.note('confirm', message.id)

    const isReplaced = promotionsBetween(tenure, this.#history.current).length > 0
    const debts = isReplaced ? this.#stranded : this.#debts
    debts.push({ message, sinceMs: this.#world.nowMs, rule: 'SIM-STANDBY-1' })
  }

  /** A delivery after a promotion shows that the standby site had received the message. */
  delivered(message: WorkMessage, tenure: Tenure): void {
    const { confirmed, root } = message
    const isInherited = confirmed !== undefined && promotionsBetween(confirmed.tenure, tenure).length > 0
    const isPrimary = promotionsBetween(tenure, this.#history.current).length === 0
    if (isInherited && isPrimary && root.isPersistent)
      this.#debts.push({ message, sinceMs: this.#world.nowMs, rule: 'SIM-STANDBY-2' })
  }

  completed(root: Root): void {
    if (!root.isComplete) this.counts.completed += 1
    root.isComplete = true
  }

  /** `wasReceived` says whether the standby site had stored a message that may be newer than the lag. */
  promoted(promotion: Promotion, wasReceived: (message: WorkMessage) => boolean): void {
    const debts = this.#debts.filter(({ message: { root } }) => root.isPersistent && !root.isComplete)
    this.#debts = []
    for (const debt of debts) {
      const { message, sinceMs } = debt
      // The standby site deletes its copies of the other vhosts if a switchover is cancelled.
      const isOwed =
        covers(promotion, message.hop.queue.vhost) && (sinceMs < promotion.copiedUntilMs || wasReceived(message))
      if (isOwed) this.#debts.push({ message, sinceMs: this.#world.nowMs, rule: 'SIM-STANDBY-2' })
      else this.#stranded.push(debt)
    }
    this.counts.owedAfterPromotion += this.#debts.length
  }

  /** The old site has republished or discarded its messages. */
  resolveStranded(outcome: 'republished' | 'discarded'): void {
    const debts = this.#stranded.splice(0).filter(({ message: { root } }) => root.isPersistent && !root.isComplete)
    this.counts.stranded += new Set(debts.map(({ message }) => message.root)).size
    if (outcome === 'discarded') return
    for (const { message } of debts) this.#debts.push({ message, sinceMs: this.#world.nowMs, rule: 'SIM-STANDBY-3' })
  }

  /** Describes each message whose final result the primary site still owes. */
  outstanding(): readonly string[] {
    this.#debts = this.#debts.filter(({ message }) => !message.root.isComplete && !this.#mayBeLost(message))
    return this.#debts.map(({ message, rule }) => {
      const { id, hop, confirmed } = message
      return `${rule}: ${id} in ${hop.queue.name}, confirmed at ${confirmed?.atMs.toFixed(1)} ms, has no final result`
    })
  }

  #mayBeLost({ root, hop, published }: WorkMessage): boolean {
    if (root.isPersistent) return false
    const hasFailed = this.#history.failures.overlaps(published.atMs, this.#world.nowMs)
    return hasFailed && this.#memoryLosses.hasLostSince(hop.queue.name, published.atMs)
  }
}
