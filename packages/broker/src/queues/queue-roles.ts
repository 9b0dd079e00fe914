/**
 * What this node is to each queue: its leader, a mirror, or one that reaches it elsewhere. That follows from the metadata, change by change, and
 * after a restore all at once; here queues are opened, passed on, taken over and let go.
 */
import type { MetadataAccess } from '@warren/cluster'
import type { Log, NodeId, QueueUid } from '@warren/kernel'
import { livesAlone, type MetadataEvent, type QueueRecord } from '@warren/model'
import type { MessageLog } from '@warren/storage'
import type { LocalPublisher } from './local/local-publisher.ts'
import type { LocalQueue } from './local/local-queue.ts'
import type { LocalQueues } from './local/local-queues.ts'
import type { MirrorRegistry } from './mirror-registry.ts'
import type { OwnLeadership } from './own-leadership.ts'
import type { PeerConnections } from './peers/peer-connections.ts'
import type { RemoteQueues } from './remote-queue.ts'
import { handOn } from './resend/hand-on.ts'
import type { ResendBuffers } from './resend/resend-buffers.ts'
import type { UnclaimedMessages } from './unclaimed-messages.ts'

/** Everything that has a part of some queue. */
export interface QueueParts {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly leadership: OwnLeadership
  readonly messageLog: MessageLog
  readonly log: Log
  readonly links: PeerConnections
  readonly mirrors: MirrorRegistry
  readonly publisher: LocalPublisher
  readonly resendBuffers: ResendBuffers
  readonly local: LocalQueues
  readonly remote: RemoteQueues
  readonly unclaimed: UnclaimedMessages
  /** What was said of queues may not hold any more. */
  readonly changed: () => void
}

export class QueueRoles {
  readonly #nodeId: NodeId
  readonly #metadata: MetadataAccess
  readonly #leadership: OwnLeadership
  readonly #messageLog: MessageLog
  readonly #log: Log
  readonly #links: PeerConnections
  readonly #mirrors: MirrorRegistry
  readonly #publisher: LocalPublisher
  readonly #resendBuffers: ResendBuffers
  readonly #local: LocalQueues
  readonly #remote: RemoteQueues
  readonly #unclaimed: UnclaimedMessages
  readonly #changed: () => void

  constructor(parts: QueueParts) {
    this.#nodeId = parts.nodeId
    this.#metadata = parts.metadata
    this.#leadership = parts.leadership
    this.#messageLog = parts.messageLog
    this.#log = parts.log
    this.#links = parts.links
    this.#mirrors = parts.mirrors
    this.#publisher = parts.publisher
    this.#resendBuffers = parts.resendBuffers
    this.#local = parts.local
    this.#remote = parts.remote
    this.#unclaimed = parts.unclaimed
    this.#changed = parts.changed
  }

  /** As most of thousands, which need no object each when a node starts, or ever: nothing of it is here, and nobody here uses it. */
  isIdle({ uid, mirrors }: QueueRecord): boolean {
    const known = this.#local.find(uid) ?? this.#unclaimed.find(uid) ?? this.#mirrors.replica(uid)
    return mirrors.length === 0 && (known ?? this.#resendBuffers.find(uid)) === undefined && !this.#remote.has(uid)
  }

  /** In the order in which the metadata has them. */
  onEvent(event: MetadataEvent): void {
    switch (event.kind) {
      case 'queueDeclared':
        if (!this.#leadership.covers(event.queue)) break
        this.#local.renew(event.queue)
        if (!this.isIdle(event.queue)) this.openLocal(event.queue)
        break
      case 'queueChanged':
        this.#update(event.queue)
        break
      case 'queueDeleted':
        this.#remove(event.queue.uid, event.reason === 'memberRemoved' || event.reason === 'nodeDown')
        break
      case 'bound':
        this.#local.history.bound(event.binding)
        break
      case 'vhostDeleted':
        this.#removeGone(false)
        break
      case 'nodeUp':
        if (event.member.id === this.#nodeId) this.#renewAll()
        this.#mirrors.forgetProducers(event.member.id, event.member.incarnation)
        this.#updateAlone(event.member.id)
        break
      case 'nodeDown': // Unless the next event says that it is back, or removed.
        if (this.#metadata.metadata.member(event.member.id) === event.member) this.#updateAlone(event.member.id)
        break
      case 'memberRemoved':
        this.#links.forget(event.member.id)
        this.#mirrors.forgetProducers(event.member.id, Number.POSITIVE_INFINITY)
        break
      default:
        break
    }
  }

  /** Queues that live alone have no events of their own when their node comes or goes. `any`: after a restore. */
  #updateAlone(node: NodeId | 'any'): void {
    for (const uid of new Set([...this.#inUse(), ...this.#unclaimed.uids(), ...this.#mirrors.uids()])) {
      const record = this.#metadata.metadata.queueByUid(uid)
      if (record === undefined || !livesAlone(record)) continue
      if (node === 'any' || node === record.leader) this.#update(record, node === 'any')
    }
  }

  /** One that this node leads. */
  openLocal(record: QueueRecord): LocalQueue {
    const known = this.#local.find(record.uid)
    if (known !== undefined) return known
    const recovered = this.#unclaimed.claim(record.uid)
    const queue = this.#local.open(record, recovered, this.#mirrors.release(record.uid))
    this.#resendBuffers.update(record) // What waits for this leader comes before all else.
    this.#changed()
    return queue
  }

  /** `isRestored`: it may be of another history than what is known here. */
  #update(record: QueueRecord, isRestored = false): void {
    if (this.#leadership.covers(record)) this.#local.renew(record)
    this.#mirrors.parted.consider(record)
    if (this.isIdle(record)) return
    this.#updateQueue(record, isRestored)
    // A leader that is back within one command was down for no time: what waits for it goes on waiting.
    this.#resendBuffers.update(this.#metadata.metadata.queueByUid(record.uid) ?? record)
  }

  #updateQueue(record: QueueRecord, isRestored: boolean): void {
    const isLedHere = record.leader === this.#nodeId
    const local = this.#local.find(record.uid)
    if (isRestored) this.#mirrors.replica(record.uid)?.doubt()
    if (local !== undefined && isLedHere) {
      local.update(record)
      return
    }
    if (isLedHere && !this.#leadership.covers(record)) return
    if (local !== undefined) {
      this.#log.warn('queue leads elsewhere now', { vhost: record.vhost, queue: record.name, to: record.leader })
      this.#local.release(local)
      if (!isRestored) handOn(local, record, this.#resendBuffers, this.#messageLog, this.#publisher.time.wallMs)
      if (record.mirrors.includes(this.#nodeId) || record.parted.includes(this.#nodeId)) this.#demote(local, record)
      else this.#closeLocal(local, 'ownerDown')
    } else if (!isLedHere) {
      if (record.mirrors.includes(this.#nodeId)) this.#mirrors.replica(record.uid)?.follow(record)
      else this.#mirrors.leave(record)
    } else {
      this.#remote.cameHere(record.uid)
      this.openLocal(record)
    }
    this.#remote.update(record)
    if (this.#leadership.isAnnounced) this.#unclaimed.releaseIfStray(record, this.#nodeId)
    this.#changed()
  }

  /** `isLost`: nobody has deleted it. */
  #remove(uid: QueueUid, isLost: boolean): void {
    const local = this.#local.find(uid)
    if (local !== undefined) this.#closeLocal(local, 'queueDeleted')
    this.#mirrors.deleted(uid)
    this.#remote.forget(uid)
    this.#resendBuffers.forget(uid, isLost)
    this.#unclaimed.release(uid)
    this.#changed()
  }

  #demote(local: LocalQueue, record: QueueRecord): void {
    local.demote(this.#mirrors.hold(record))
    this.#links.queueClosed(local.uid)
  }

  #closeLocal(local: LocalQueue, reason: 'queueDeleted' | 'ownerDown'): void {
    this.#local.close(local, reason)
    this.#links.queueClosed(local.uid)
  }

  /** Makes queues and handles fit the metadata, whatever was known before. */
  reconcile(): void {
    for (const record of this.#metadata.metadata.queuesNotAlone()) this.#update(record, true)
    this.#updateAlone('any')
    this.#renewAll()
    this.#removeGone(true) // Why, nobody tells.
    this.#changed()
    this.#links.metadataAdvanced()
  }

  /** Leases begin anew with the node. */
  #renewAll(): void {
    for (const record of this.#metadata.metadata.queues()) {
      if (record.settings.expiresMs !== undefined && this.#leadership.covers(record)) this.#local.renew(record)
    }
  }

  #removeGone(isLost: boolean): void {
    for (const uid of this.#inUse()) if (!this.#isKnown(uid)) this.#remove(uid, isLost)
    const others = [...this.#unclaimed.uids(), ...this.#mirrors.uids()]
    for (const uid of others)
      if (!this.#isKnown(uid) && !this.#metadata.metadata.mayComeYet(uid)) this.#remove(uid, isLost)
  }

  #inUse(): readonly QueueUid[] {
    return [...this.#local.uids(), ...this.#remote.uids(), ...this.#resendBuffers.uids()]
  }

  #isKnown(uid: QueueUid): boolean {
    return this.#metadata.metadata.queueByUid(uid) !== undefined
  }
}
