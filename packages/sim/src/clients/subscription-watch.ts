/**
 * Checks that the broker cancels a consumer of an open connection only if its queue is lost (SIM-SERVED-1). A queue is
 * lost if it is deleted, or if its node is gone and no replica has taken over.
 */
import type { NodeId, QueueName, QueueUid, VhostName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { SimBroker } from '../cluster/sim-broker.ts'

/** A cancel may arrive shortly before the metadata that explains it, or before the connection's close. */
const EXPLANATION_MS = 300

interface Subscription {
  readonly queue: QueueName
  /** As of the last change of the metadata. */
  known: { readonly uid: QueueUid; readonly leader: NodeId; readonly incarnation: number | undefined } | undefined
  isQueueLost: boolean
  /** The last leader that was gone. */
  lostLeader?: NodeId
}

export class SubscriptionWatch {
  readonly #host: SimBroker
  readonly #vhost: VhostName
  /** By consumer tag. */
  readonly #subscriptions = new Map<string, Subscription>()
  readonly #follow = (): void => {
    for (const subscription of this.#subscriptions.values()) this.#update(subscription, this.#host.metadata())
  }

  constructor(host: SimBroker, vhost: string) {
    this.#host = host
    this.#vhost = vhost as VhostName
  }

  subscribed(tag: string, queue: string): void {
    this.#subscriptions.set(tag, { queue: queue as QueueName, known: undefined, isQueueLost: false })
    this.#host.metadataWatchers.add(this.#follow)
    this.#follow()
  }

  /** A consumer that is served after a promotion needs a new reason to be cancelled. */
  delivered(tag: string): void {
    const subscription = this.#subscriptions.get(tag)
    if (subscription?.isQueueLost === true)
      subscription.isQueueLost = subscription.lostLeader === subscription.known?.leader
  }

  /** Calls `queueLost` if the cancel is justified. Otherwise the run fails, unless the connection closes. */
  cancelled(tag: string, queueLost: () => void): void {
    // The broker chooses the tag if the client leaves it empty.
    const subscription = this.#subscriptions.get(tag) ?? this.#subscriptions.get('')
    if (subscription === undefined) return
    this.#update(subscription, this.#host.metadata())
    if (subscription.isQueueLost) {
      queueLost()
      return
    }

    const { id, timers, service } = this.#host
    const judge = (isCurrent: boolean): void => {
      if (this.#subscriptions.size === 0) return
      if (subscription.isQueueLost || !isCurrent || !this.#host.takesRequests) this.cancelled(tag, queueLost)
      else
        throw new Error(
          `SIM-SERVED-1: ${id} has cancelled a consumer of ${subscription.queue} and left its connection open`,
        )
    }
    timers.after(EXPLANATION_MS, () => service.barrier((error) => timers.soon(() => judge(error === undefined))))
  }

  closed(): void {
    this.#subscriptions.clear()
    this.#host.metadataWatchers.delete(this.#follow)
  }

  #update(subscription: Subscription, metadata: Metadata): void {
    const { queue, known } = subscription
    const record = known === undefined ? metadata.queue(this.#vhost, queue) : metadata.queueByUid(known.uid)
    if (record === undefined) {
      subscription.isQueueLost ||= known !== undefined
      return
    }

    const { uid, leader } = record
    const member = metadata.member(leader)
    // Without a metadata quorum, the end of a process is not recorded.
    const { service } = this.#host
    const hasExited = service.servesAlone && record.mirrors.length === 0 && service.hasExited(leader)
    const isGone = hasExited || member === undefined || !(member.running || member.mayReturn)
    const hasRestarted = known?.leader === leader && known.incarnation !== member?.incarnation
    if (isGone || hasRestarted) {
      subscription.isQueueLost = true
      subscription.lostLeader = leader
    }
    subscription.known = { uid, leader, incarnation: member?.incarnation }
  }
}
