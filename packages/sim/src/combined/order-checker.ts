/**
 * Checks each delivery against the ordering guarantees. A stream is the messages of one publisher to one queue with the same
 * priority, and with the same group where the queue has groups. In a quorum queue with two priorities they all form
 * one stream, in which a message of high priority may overtake those of normal priority, but not the reverse.
 *
 * SIM-ORDER-1 A consumer receives the messages of a stream in publish order, unless they are marked as redelivered.
 * SIM-ORDER-2 With a single active consumer or groups, SIM-ORDER-1 also covers redelivered messages that the consumer
 * has not had before: what a departed consumer held comes before the rest.
 * SIM-ORDER-3 A group is at one consumer at a time. A consumer whose node has been unreachable is exempt.
 * SIM-ORDER-4 A consumer never holds more messages than its prefetch limit.
 * SIM-ORDER-5 A requeued message is not delivered before its retry delay ends.
 * SIM-ORDER-6 A message that was waiting when the consumer subscribed is not overtaken by one of lower priority.
 * SIM-ORDER-7 Messages that a wait queue dead-letters for one reason keep their order, also when the target queue is
 * full. A message is exempt if, since its publish, a node has failed, either queue has changed its leader, or the
 * target has had too few running replicas to complete its conversion to a quorum queue.
 * SIM-ORDER-8 A message that was delivered before is marked as redelivered, unless the node of either consumer has been
 * unreachable.
 * SIM-ORDER-9 A message is not delivered once its requeues exceed the delivery limit, by any leader. A requeue is
 * exempt from this rule and SIM-ORDER-5 only if a leader change or a failure of a consumer's node may have lost it, or
 * made either delivery stale. While a node is slow or unreachable, mirrors can lag by seconds, so a requeue need not
 * count under a later leader. A broken lane between two running nodes counts as a failure of both.
 * SIM-ORDER-10 A consumer receives only messages that match its selector.
 * SIM-ORDER-11 In a quorum queue without a delivery limit, a single active consumer or groups, a message that is requeued
 * for the 21st time or later follows the waiting messages of its priority, unless the queue has changed its leader or a
 * node has failed. With selectors, a departing consumer can return it ahead of the messages that it has skipped.
 */
import type { FieldTable } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import { NORMAL_PRIORITY_MAX, STRICT_PRIORITY_MAX } from '@warren/queue'
import type { World } from '../world/world.ts'
import type { Disturbances } from './disturbances.ts'
import { deathReason, type Message, type Publish } from './message-ledger.ts'
import type { QueuePlan } from './queue-plan.ts'

/** A leader change or a requeue is known on every healthy replica after this long. */
const PROPAGATION_MS = 100
/** A message that is requeued more often goes to the back of its quorum queue. */
export const IN_PLACE_MAX = 20

export type Outcome = 'ack' | 'reject' | 'requeue'

/** A JMS selector, and the same condition on what the publisher chose. */
export interface SimSelector {
  readonly text: string
  matches(message: Message): boolean
}

/** One `basic.consume`. */
export class Subscription {
  readonly tag: string
  readonly node: NodeId
  readonly queue: string
  /** Undefined for a queue of retained messages. */
  readonly plan: QueuePlan | undefined
  readonly prefetch: number
  readonly sinceMs: number
  readonly selector: SimSelector | undefined
  readonly unacked = new Set<Delivery>()
  readonly received = new Set<Publish>()
  readonly lastOfStream = new Map<string, Publish>()
  /** By priority: the latest requeue that has moved a message to the back, among the messages that have arrived here. */
  readonly movedAtMs = new Map<number, number>()
  lowestPriority = Number.POSITIVE_INFINITY
  isCancelled = false

  constructor(options: Pick<Subscription, 'tag' | 'node' | 'queue' | 'plan' | 'prefetch' | 'sinceMs' | 'selector'>) {
    this.selector = options.selector
    this.tag = options.tag
    this.node = options.node
    this.queue = options.queue
    this.plan = options.plan
    this.prefetch = options.prefetch
    this.sinceMs = options.sinceMs
  }
}

export interface Delivery {
  readonly subscription: Subscription
  readonly publish: Publish
  readonly headers: FieldTable
  readonly isRedelivered: boolean
  readonly atMs: number
}

interface Requeue {
  readonly delivery: Delivery
  readonly atMs: number
  /** False if a replica was unavailable, so that the leader may have the only record of the requeue. */
  readonly isReplicated: boolean
}

/** What consumers have done with a message in the queue that it was published to. */
interface History {
  /** A consumer acknowledged or rejected it. It comes back only if a failure loses the settlement. */
  isSettled: boolean
  /** A single active consumer was cancelled while it held the message. As in RabbitMQ, its successor does not wait. */
  isAbandoned: boolean
  /** The consumer of each delivery. */
  readonly receivers: Subscription[]
  /** The requeues that are known to have reached the leader. */
  readonly countedRequeues: Requeue[]
  /** Those of them that are known to have reached it as explicit requeues. */
  explicitCount: number
  requeue: Requeue | undefined
}

export class OrderChecker {
  /** How often the less common checks applied, to show that a run reaches them. */
  readonly counts = {
    inherited: 0,
    groupChecks: 0,
    retryChecks: 0,
    limitChecks: 0,
    deadLetterOrder: 0,
    selected: 0,
    movedToBack: 0,
  }
  readonly #world: World
  readonly #disturbances: Disturbances
  readonly #hasAllReplicas: (queue: string) => boolean
  readonly #histories = new Map<Publish, History>()
  readonly #subscriptions = new Set<Subscription>()

  constructor(world: World, disturbances: Disturbances, hasAllReplicas: (queue: string) => boolean) {
    this.#world = world
    this.#disturbances = disturbances
    this.#hasAllReplicas = hasAllReplicas
  }

  delivered(delivery: Delivery): void {
    const { subscription, publish } = delivery
    const { tag, plan, unacked, prefetch } = subscription
    this.#subscriptions.add(subscription)
    if (prefetch > 0 && unacked.size >= prefetch) {
      this.#world.fail(`SIM-ORDER-4: ${tag} received ${publish.name} beyond its prefetch limit of ${prefetch}`)
    }
    if (subscription.selector !== undefined) this.counts.selected += 1
    if (subscription.selector?.matches(publish.message) === false) {
      this.#world.fail(
        `SIM-ORDER-10: ${tag} received ${publish.name}, which does not match ${subscription.selector.text}`,
      )
    }
    if (plan !== undefined) this.#checkGroup(delivery, plan)
    if (plan !== undefined && !publish.isMoved && !publish.message.isDelayed) {
      if (publish.message.queue === plan) this.#checkOriginal(delivery, plan)
      else this.#checkDeadLetterOrder(delivery, plan)
    }
    unacked.add(delivery)
    subscription.received.add(publish)
    if (subscription.isCancelled) this.cancelled(subscription)
  }

  settled(delivery: Delivery, outcome: Outcome): void {
    delivery.subscription.unacked.delete(delivery)
    const history = this.#historyOf(delivery)
    if (history === undefined) return
    if (outcome === 'requeue') {
      const isReplicated = this.#hasAllReplicas(delivery.subscription.queue)
      history.requeue = { delivery, atMs: this.#world.nowMs, isReplicated }
    } else {
      history.isSettled = true
    }
  }

  /** The consumer is cancelled, but its channel stays open and keeps the unacknowledged messages. */
  cancelled(subscription: Subscription): void {
    subscription.isCancelled = true
    if (subscription.plan?.ordering === 'groups') return
    for (const delivery of subscription.unacked) {
      const history = this.#historyOf(delivery)
      if (history !== undefined) history.isAbandoned = true
    }
  }

  /** The consumer's channel is closed, or its node is down. */
  closed(subscription: Subscription): void {
    this.#subscriptions.delete(subscription)
  }

  /** The deliveries of the message from the queue that it was published to. 0 for one that is moved or delayed. */
  deliveryCountOf(delivery: Delivery): number {
    return delivery.publish.isMoved ? 0 : (this.#historyOf(delivery)?.receivers.length ?? 0)
  }

  #historyOf({ publish, subscription }: Delivery): History | undefined {
    return publish.message.queue === subscription.plan ? this.#histories.get(publish) : undefined
  }

  #checkOriginal(delivery: Delivery, plan: QueuePlan): void {
    const { subscription, publish, isRedelivered } = delivery
    const history = this.#histories.get(publish)
    if (history === undefined) {
      this.#histories.set(publish, {
        isSettled: false,
        isAbandoned: false,
        receivers: [subscription],
        countedRequeues: [],
        explicitCount: 0,
        requeue: undefined,
      })
    } else {
      this.#checkRequeue(delivery, plan, history)
      if (!isRedelivered) this.#checkUnmarked(delivery, history)
      history.receivers.push(subscription)
    }
    if (subscription.received.has(publish)) return
    this.#checkPriority(delivery, plan)
    if (!isRedelivered) this.#checkMoved(delivery, plan)
    // A retry delay holds back the rest of a group, but not the rest of a queue.
    const isStrict = plan.ordering === 'groups' || (plan.ordering !== 'none' && plan.retryDelayMs === undefined)
    if (isRedelivered && (!isStrict || history?.isSettled === true || history?.isAbandoned === true)) return
    if (isRedelivered) this.counts.inherited += 1
    this.#checkStream(isRedelivered ? 'SIM-ORDER-2' : 'SIM-ORDER-1', delivery, [plan], '')
  }

  #checkUnmarked({ subscription, publish }: Delivery, { receivers }: History): void {
    const wasUnreachable = ({ node }: Subscription): boolean => this.#disturbances.wasUnreachable(node, publish.atMs)
    if (wasUnreachable(subscription) || receivers.every(wasUnreachable)) return
    this.#world.fail(`SIM-ORDER-8: ${subscription.tag} received ${publish.name} unmarked, but it was delivered before`)
  }

  /** `path` lists the queues that the message has been in. Each of them may order by priority or by group. */
  #checkStream(rule: string, delivery: Delivery, path: readonly QueuePlan[], reason: string): void {
    const { subscription, publish, isRedelivered } = delivery
    const { publisher, sequence, message } = publish
    const hasGroups = path.some(({ ordering }) => ordering === 'groups' || ordering === 'spread')
    if (hasGroups && message.group === undefined) return
    const priorities = path.map((plan) => priorityIn(plan, publish, this.#mayBeStrict(plan)))
    const stream = [publisher, message.queue.name, reason, ...priorities, hasGroups ? message.group : ''].join('/')
    const isHigh = message.priority > NORMAL_PRIORITY_MAX
    const mayBeOvertaken = !isHigh && path.some((plan) => this.#mayHaveQuorumOrder(plan) && !this.#mayBeStrict(plan))
    for (const level of mayBeOvertaken ? ['normal'] : ['normal', 'high']) {
      const last = subscription.lastOfStream.get(`${stream}/${level}`)
      if (last === undefined || last.sequence <= sequence) continue
      this.#world.fail(
        `${rule}: ${subscription.tag} received ${publish.name} after ${last.name} from ${subscription.queue}`,
      )
    }
    // A quorum queue delivers a requeued message first, even before older ones that its last consumer's selector skipped.
    if (isRedelivered && path.some((plan) => plan.hasSelectors && this.#mayHaveQuorumOrder(plan))) return
    subscription.lastOfStream.set(`${stream}/${isHigh ? 'high' : 'normal'}`, publish)
  }

  #mayHaveQuorumOrder({ name, type, ordering, priorityMax }: QueuePlan): boolean {
    if (ordering === 'groups' || priorityMax !== undefined) return false
    return type === 'quorum' || this.#disturbances.converted.has(name)
  }

  #mayBeStrict(plan: QueuePlan): boolean {
    return plan.quorumPriorities === 32 && this.#mayHaveQuorumOrder(plan)
  }

  #checkGroup({ subscription, publish }: Delivery, plan: QueuePlan): void {
    const { group } = publish.message
    const wasUnreachable = ({ node, sinceMs }: Subscription): boolean =>
      this.#disturbances.wasUnreachable(node, sinceMs)
    if (wasUnreachable(subscription)) return
    if (group === undefined || (plan.ordering !== 'groups' && plan.ordering !== 'spread')) return
    for (const other of this.#subscriptions) {
      if (other === subscription || other.plan !== plan || (other.isCancelled && plan.ordering === 'spread')) continue
      if (wasUnreachable(other)) continue
      this.counts.groupChecks += 1
      for (const unacked of other.unacked) {
        if (unacked.publish.message.group !== group) continue
        const conflict = `${other.tag} holds ${unacked.publish.name} of the same group`
        this.#world.fail(
          `SIM-ORDER-3: ${subscription.tag} received ${publish.name} from ${plan.name} while ${conflict}`,
        )
      }
    }
  }

  #checkRequeue(delivery: Delivery, plan: QueuePlan, history: History): void {
    const { subscription, publish, atMs } = delivery
    const { requeue } = history
    history.requeue = undefined
    if (requeue === undefined) return

    const areBothUndisturbed = this.#isUndisturbed(requeue.delivery) && this.#isUndisturbed(delivery)
    if (!areBothUndisturbed && !this.#wasPrompt(requeue)) return
    const disturbances = this.#disturbances
    history.countedRequeues.push(requeue)
    // The last requeues of a consumer that has closed may not have been read.
    if (this.#subscriptions.has(requeue.delivery.subscription)) {
      history.explicitCount += 1
      if (history.explicitCount > IN_PLACE_MAX) this.#noteMoved(delivery, plan, requeue)
    }
    const limit = plan.deliveryLimit ?? Number.POSITIVE_INFINITY
    if (Number.isFinite(limit)) this.counts.limitChecks += 1
    const isStored = (one: Requeue): boolean =>
      disturbances.hasKeptLeader(plan.name, one.atMs) || (one.isReplicated && this.#wasPrompt(one))
    if (history.countedRequeues.filter(isStored).length > limit) {
      this.#world.fail(
        `SIM-ORDER-9: ${subscription.tag} received ${publish.name} beyond its delivery limit of ${limit}`,
      )
    }

    if (plan.retryDelayMs === undefined) return
    // A requeue beyond the limit starts no retry delay, and the next leader may not have its record.
    if (history.receivers.length > limit && !isStored(requeue)) return
    this.counts.retryChecks += 1
    if (atMs + disturbances.clockErrorMs(requeue.atMs) >= requeue.atMs + plan.retryDelayMs) return
    const delay = `${(atMs - requeue.atMs).toFixed(0)} ms into its retry delay of ${plan.retryDelayMs} ms`
    this.#world.fail(`SIM-ORDER-5: ${subscription.tag} received ${publish.name} ${delay}`)
  }

  #noteMoved({ subscription, publish }: Delivery, plan: QueuePlan, { atMs }: Requeue): void {
    const disturbances = this.#disturbances
    const keepsOrder = plan.type !== 'quorum' || plan.ordering !== 'none' || plan.deliveryLimit !== undefined
    if (keepsOrder || plan.hasSelectors || disturbances.converted.has(plan.name)) return
    if (!disturbances.hasKeptLeader(plan.name, publish.atMs) || disturbances.hasAnyNodeFailed(publish.atMs)) return
    this.counts.movedToBack += 1
    subscription.movedAtMs.set(publish.message.priority, atMs)
  }

  #checkMoved({ subscription, publish }: Delivery, plan: QueuePlan): void {
    const movedAtMs = subscription.movedAtMs.get(publish.message.priority) ?? 0
    if ((publish.confirmedMs ?? Number.POSITIVE_INFINITY) >= movedAtMs) return
    this.#world.fail(
      `SIM-ORDER-11: ${subscription.tag} received ${publish.name} from ${plan.name} after a failing message`,
    )
  }

  /**
   * True if neither a leader change nor a failure of the consumer's node can have invalidated the delivery. A frozen or
   * fenced node holds its output, so the interval begins when the leader could first have sent the message.
   */
  #isUndisturbed({ subscription, publish }: Delivery): boolean {
    const { queue, node } = subscription
    const sinceMs = Math.max(subscription.sinceMs, publish.atMs)
    return this.#disturbances.hasKeptLeader(queue, sinceMs) && !this.#disturbances.hasFailed(node, sinceMs)
  }

  /** True if the requeue reached every available replica before any later failure. */
  #wasPrompt({ delivery, atMs }: Requeue): boolean {
    const { queue } = delivery.subscription
    return this.#disturbances.settlesPromptly(queue, delivery.atMs - PROPAGATION_MS, atMs + PROPAGATION_MS)
  }

  #checkPriority({ subscription, publish, isRedelivered }: Delivery, plan: QueuePlan): void {
    const isStrict = this.#mayBeStrict(plan)
    // A requeued message goes first, and a queue that is changed has strict priorities only part of the time.
    if (isStrict && (isRedelivered || plan.ordering === 'spread' || this.#disturbances.converted.has(plan.name))) return
    const priority = priorityIn(plan, publish, isStrict)
    const wasWaiting = !isRedelivered && (publish.confirmedMs ?? Number.POSITIVE_INFINITY) < subscription.sinceMs
    if (wasWaiting && priority > subscription.lowestPriority) {
      const order = `of priority ${priority} after a message of priority ${subscription.lowestPriority}`
      this.#world.fail(`SIM-ORDER-6: ${subscription.tag} received ${publish.name} ${order}`)
    }
    subscription.lowestPriority = Math.min(subscription.lowestPriority, priority)
  }

  /** Dead-lettering is at least once: after a failure or a leader change, a second copy may follow later messages. */
  #checkDeadLetterOrder(delivery: Delivery, plan: QueuePlan): void {
    const { publish, headers, isRedelivered } = delivery
    const { queue: source, expirationMs } = publish.message
    if (source.hasConsumers || source.deadLetter?.target !== plan || source.deadLetter.isDelayed) return
    if (isRedelivered || expirationMs !== undefined) return
    const sinceMs = publish.atMs - PROPAGATION_MS
    const haveKeptLeaders = [source, plan].every(({ name }) => this.#disturbances.hasKeptLeader(name, sinceMs))
    if (!haveKeptLeaders || this.#disturbances.hasAnyNodeFailed(sinceMs)) return
    // While a replica is down, a target that becomes a quorum queue can nack messages that it has stored (MIRROR-7).
    if (this.#disturbances.wasUnableToForm(plan.name, sinceMs)) return
    // A queue that refuses a publish dead-letters it at once, ahead of older messages.
    if (publish.confirmedMs === undefined) return
    this.counts.deadLetterOrder += 1
    this.#checkStream('SIM-ORDER-7', delivery, [source, plan], deathReason(headers, source.name) ?? '')
  }
}

function priorityIn({ priorityMax }: QueuePlan, { message }: Publish, isStrict: boolean): number {
  return Math.min(message.priority, isStrict ? STRICT_PRIORITY_MAX : (priorityMax ?? 0))
}
