/**
 * Keeps this node's role for each queue in line with the metadata: event by event, or by comparing all queues after a
 * metadata restore (`QueueSweeps`). This class decides when a record is applied, and `RoleTransitions` applies it.
 *
 * One command can make this node the leader of thousands of queues. Only a slice of them is opened per turn, and the
 * others have a pending change: for them, this node behaves as if it had not applied the command yet. Anything that
 * needs such a queue applies the change first, through `find`: a client, a peer, or the queue's next change of replicas.
 */

import { type NodeId, present, type QueueUid } from '@warren/kernel'
import {
  awaitsRelease,
  isExpiryLossless,
  isStream,
  livesAlone,
  type Metadata,
  type MetadataEvent,
  performAll,
  type QueueChangeCause,
  type QueueRecord,
} from '@warren/model'
import type { Replica } from '../../mirror/replica/replica.ts'
import { RECALL_COST } from '../../records/notes/return-notes.ts'
import type { RoleEntry } from './role-table.ts'
import { type RoleCause, type RoleDependencies, RoleTransitions } from './role-transitions.ts'

/** Opening an empty queue and its sessions with the mirrors takes about as long as loading this many messages. */
const OPENING_COST = 512
/** The same for turning a dormant replica into a dormant queue. */
const DORMANT_PROMOTION_COST = 64
/** A command with this many events takes a slice's time to apply, so its turn opens no queue. */
const LONG_COMMAND_EVENTS = 2048
/** The interval at which a policy that wakes many queues checks whether their mirrors have caught up. */
const VISITS_POLL_MS = 10

export class QueueRoles {
  readonly transitions: RoleTransitions
  readonly #parts: RoleDependencies
  /** Lasts from slice to slice, because a new iterator would have to skip all deleted entries of `pending`. */
  #pendingOrder: Iterator<QueueUid, undefined> | undefined = undefined
  /** The cost, in messages, of the queues that were opened since the last slice began. */
  #spent = 0
  /** The last slice has ended by waking a dormant queue while many others wait for their mirrors. */
  #awaitsVisits = false
  readonly #sweeps: QueueSweeps
  /** The metadata that the next snapshot will replace. */
  #followed: Pick<Metadata, 'lineage'>
  #snapshotCause: 'snapshot' | 'otherLineage' = 'snapshot'

  constructor(parts: RoleDependencies) {
    this.#parts = parts
    this.#followed = parts.metadata.current
    this.#sweeps = new QueueSweeps(parts)
    this.transitions = new RoleTransitions(parts, () => this.#charge(OPENING_COST))
  }

  /** Hot. The queue's entry, after any change that waits for a sweep (SWEEP-2) or for its slice. */
  find(uid: QueueUid): RoleEntry | undefined {
    const { table } = this.#parts
    this.#sweeps.catchUp(uid)
    const changes = table.pending.size === 0 ? undefined : table.pending.get(uid)
    if (changes !== undefined) {
      table.pending.delete(uid)
      for (const { record, cause } of changes) this.#update(record, cause)
    }
    return table.get(uid)
  }

  /** Finds, wakes or creates this node's replica, for a replication session or a restore. */
  openReplica(record: QueueRecord): Replica {
    this.find(record.uid)
    return this.transitions.becomeReplica(record)
  }

  /**
   * Whether the queue has no mirrors, and no messages or users on this node. An idle queue needs no objects, which
   * matters when a node starts with thousands of queues.
   */
  isIdle(record: QueueRecord): boolean {
    const { table, resendBuffers } = this.#parts
    if (isStream(record) || record.mirrors.length > 0) return false
    return table.get(record.uid) === undefined && resendBuffers.find(record.uid) === undefined
  }

  /** Applies the events of one command. Commands must be passed in order. */
  onEvents(events: readonly MetadataEvent[]): void {
    if (events.length >= LONG_COMMAND_EVENTS) this.#charge(this.#parts.turn.sliceMessages)
    for (let i = 0; i < events.length; i += 1) this.#onEvent(events[i] as MetadataEvent) // Within bounds.
  }

  #onEvent(event: MetadataEvent): void {
    const { nodeId, metadata, leadership, links, mirrors, local } = this.#parts
    switch (event.kind) {
      case 'queueDeclared':
        this.#sweeps.skip(event.queue.uid)
        if (!leadership.covers(event.queue) || isStream(event.queue)) break
        local.renew(event.queue)
        if (!this.isIdle(event.queue)) this.transitions.lead(event.queue)
        break
      case 'queueChanged':
        // An earlier record that names this node may have the epoch of the previous incarnation (SLICED-4).
        this.#sweeps.catchUp(event.queue.uid, event.before.leader === nodeId ? event.queue : event.before)
        this.#changed(event.queue, event.before, event.cause)
        break
      case 'queueDeleted':
        if (isExpiryLossless(event.queue)) local.sealed.add(event.queue.uid)
        this.#remove(event.queue.uid, event.reason === 'memberRemoved' || event.reason === 'nodeDown')
        break
      case 'bound':
        local.history.bound(event.binding)
        break
      case 'vhostDeleted':
        if (event.queues.length > this.#parts.turn.sliceQueues) this.#removeGoneInSlices()
        else this.#removeGone(false)
        break
      case 'nodeUp':
        mirrors.forgetProducers(event.member.id, event.member.incarnation)
        this.#followNode(event.member.id)
        break
      case 'nodeDown': // Skipped if a later event of the batch has restarted or removed the node.
        if (metadata.current.member(event.member.id) === event.member) this.#followNode(event.member.id)
        break
      case 'memberRemoved':
        links.forget(event.member.id)
        mirrors.forgetProducers(event.member.id, Number.POSITIVE_INFINITY)
        break
      default:
        break
    }
  }

  /** The application stops. */
  stop(): void {
    this.#parts.table.pending.clear()
    this.#sweeps.cancelAll()
    this.transitions.stop()
  }

  #changed(record: QueueRecord, before: QueueRecord, cause: QueueChangeCause): void {
    const { table, leadership, dormant, turn } = this.#parts
    const { uid } = record
    // A waiting queue can wake with its old record, and would then wait for a mirror that has failed since.
    const earlier = record.mirrorsChangedAt === before.mirrorsChangedAt ? table.pending.get(uid) : undefined
    if (earlier !== undefined && dormant.find(uid)?.epoch === record.epoch && leadership.covers(record)) {
      earlier.push({ record, cause }) // VISIT-4: a second policy must not wake all waiting queues.
      return
    }

    const entry = this.find(uid)
    this.transitions.preparePromotion(record, before, cause)
    const staysAsItIs =
      entry?.role === 'leader' ? !entry.isDormant || dormant.canStayDormant(record) : this.isIdle(record)
    const opens = leadership.covers(record) && !isStream(record) && !staysAsItIs
    if (opens && this.#spent >= turn.sliceMessages) {
      table.pending.set(uid, [{ record, cause }])
      return
    }
    if (opens) this.#spend(uid)
    this.#update(record, cause, before)
  }

  #spend(uid: QueueUid): void {
    const replica = this.#parts.table.replica(uid)
    if (replica === undefined) this.#charge(OPENING_COST + (this.#parts.unclaimed.find(uid)?.indexes.length ?? 0))
    else if (replica.isDormant) this.#charge(DORMANT_PROMOTION_COST + replica.size)
    else this.#charge(OPENING_COST + replica.size + RECALL_COST * replica.notes.returnsCount)
  }

  #charge(cost: number): void {
    if (this.#spent === 0) this.#parts.timers.soon(() => this.#openSlice())
    this.#spent += cost
  }

  #openSlice(): void {
    const { table, dormant, timers } = this.#parts
    if (this.#awaitsVisits && dormant.visits.isFull && table.pending.size > 0) {
      timers.after(VISITS_POLL_MS, () => this.#openSlice()) // Further queues open when fewer wait for their mirrors.
      return
    }

    this.#awaitsVisits = false
    this.#spent = 0
    while (table.pending.size > 0) {
      if (this.#spent >= this.#parts.turn.sliceMessages) return
      this.#pendingOrder ??= table.pending.keys()
      const uid = present(this.#pendingOrder.next().value, 'the iterator has passed only deleted entries')
      const wakes = dormant.find(uid) !== undefined
      this.#spend(uid)
      this.find(uid)
      this.#awaitsVisits = wakes && dormant.visits.isFull
    }
    this.#pendingOrder = undefined
  }

  /** The node has started or stopped. Its queues that `livesAlone` selects get no events for that. */
  #followNode(node: NodeId): void {
    const { nodeId, metadata, turn } = this.#parts
    const { aloneCount, queueCount } = metadata.current
    if (aloneCount > 0 && queueCount > turn.sliceQueues) {
      const concerns = (record: QueueRecord): boolean => record.leader === node && livesAlone(record)
      const update = (record: QueueRecord): void => this.#update(record, 'nodeChange')
      this.#sweeps.start(node, { concerns, update }, this.#inActiveUse())
      return
    }

    if (node === nodeId) this.#renewAlone()
    this.#updateAlone(node, 'nodeChange')
  }

  /** Updates the queues that `livesAlone` selects. After a restore, `node` is `any`. */
  #updateAlone(node: NodeId | 'any', cause: Exclude<RoleCause, 'use'>): void {
    const isAffected = (known: QueueRecord): boolean => (node === 'any' || node === known.leader) && !this.isIdle(known)
    for (const record of this.#parts.metadata.current.queuesAlone(isAffected)) this.#update(record, cause)
  }

  /** `before` is the record that an event has replaced. */
  #update(record: QueueRecord, cause: Exclude<RoleCause, 'use'>, before?: QueueRecord): void {
    const { metadata, leadership, mirrors, resendBuffers, local } = this.#parts
    this.find(record.uid)
    if (leadership.covers(record) && !this.#keepsLease(record, before)) local.renew(record)
    mirrors.partedReplicas.consider(record)
    if (isStream(record) || this.isIdle(record)) return
    this.transitions.apply(record, cause)
    // Use the latest record: if one command took the leader down and up again, buffered publishes must keep waiting.
    resendBuffers.update(metadata.current.queueByUid(record.uid) ?? record)
  }

  #remove(uid: QueueUid, isLost: boolean): void {
    this.find(uid)
    this.transitions.remove(uid, isLost)
  }

  /** Brings all queues and handles in line with the metadata, whatever their previous state. */
  reconcile(): void {
    const { metadata, leadership, table, mirrors, turn, links } = this.#parts
    // A starting node leads no queue before it is announced, and has no replica or handle that a record could change.
    const isStarting = !leadership.isAnnounced && [...this.#inUse(), ...mirrors.replicas.uids()].length === 0
    const update = (record: QueueRecord): void =>
      isStarting ? mirrors.partedReplicas.consider(record) : this.#update(record, this.#snapshotCause)

    if (this.#followed.lineage !== metadata.current.lineage) this.#snapshotCause = 'otherLineage'
    this.#followed = metadata.current
    this.#sweeps.cancelAll()
    if (metadata.current.queueCount > turn.sliceQueues) this.#reconcileInSlices(update, isStarting)
    else {
      for (const record of metadata.current.queuesNotAlone()) update(record)
      this.#updateAlone('any', this.#snapshotCause)
      this.#renewAlone()
      this.#removeGone(true) // A snapshot does not say why a queue is gone.
    }
    table.changed()
    links.metadataAdvanced()
  }

  #reconcileInSlices(update: (record: QueueRecord) => void, isStarting: boolean): void {
    const { nodeId, table, mirrors } = this.#parts
    for (const uid of [...table.openQueues.keys()]) if (!this.#isKnown(uid)) this.#remove(uid, true)

    const open = [...this.#inActiveUse(), ...Array.from(mirrors.replicas.allOpen(), ({ uid }) => uid)]
    const concerns = (record: QueueRecord): boolean => !isStarting || awaitsRelease(record, nodeId)
    this.#sweeps.start('snapshot', { concerns, update, rest: this.#removeInSteps(this.#inUse(), true) }, open)
  }

  /** The `x-expires` leases start again when the node starts. `#update` renews those of the queues that get events. */
  #renewAlone(): void {
    const { nodeId, metadata, leadership, local } = this.#parts
    const hasLease = ({ leader, settings }: QueueRecord): boolean =>
      leader === nodeId && settings.expiresMs !== undefined
    for (const record of metadata.current.queuesAlone(hasLease)) if (leadership.covers(record)) local.renew(record)
  }

  /**
   * True if the queue keeps its epoch and settings. A change of its replicas does not count as a use of the queue. The
   * open queue's record cannot replace `before`, because a request may have opened the queue before its event arrived.
   */
  #keepsLease({ uid, epoch, settings }: QueueRecord, before: QueueRecord | undefined): boolean {
    const isUnchanged = before?.epoch === epoch && before.settings === settings
    return isUnchanged && this.#parts.local.times.hasLease(uid)
  }

  #removeGone(isLost: boolean): void {
    performAll(this.#removeInSteps(this.#inUse(), isLost))
  }

  /** For a deleted vhost. Only the queues that have users, or wait to be opened, are removed at once. */
  #removeGoneInSlices(): void {
    for (const uid of [...this.#inActiveUse(), ...this.#parts.table.pending.keys()])
      if (!this.#isKnown(uid)) this.#remove(uid, false)
    const rest = this.#removeInSteps(this.#inUse(), false)
    this.#sweeps.start('vhostDeleted', { concerns: () => false, update: () => {}, rest }, [])
  }

  /** Removes the deleted queues among `inUse`, the replicas and the unclaimed messages. */
  *#removeInSteps(inUse: readonly QueueUid[], isLost: boolean): Generator<undefined, void> {
    const { metadata, mirrors, unclaimed } = this.#parts
    for (const uid of inUse) {
      if (!this.#isKnown(uid)) this.#remove(uid, isLost)
      yield
    }
    for (const uid of [...unclaimed.uids(), ...mirrors.replicas.uids()]) {
      if (!this.#isKnown(uid) && !metadata.current.mayBeDeclaredLater(uid)) this.#remove(uid, isLost)
      yield
    }
  }

  /** The open queues, and the remote queues that have consumers on this node. */
  #inActiveUse(): readonly QueueUid[] {
    const { table, links } = this.#parts
    return [...table.openQueues.keys(), ...[...links.all()].flatMap(({ client }) => [...client.consumedQueues])]
  }

  #inUse(): readonly QueueUid[] {
    const { table, resendBuffers } = this.#parts
    const dormant = Array.from(table.dormantLeaders(), ({ uid }) => uid)
    return [...table.openQueues.keys(), ...dormant, ...table.remotes.keys(), ...resendBuffers.uids()]
  }

  #isKnown(uid: QueueUid): boolean {
    return this.#parts.metadata.current.queueByUid(uid) !== undefined
  }
}

/** Opening a queue costs far more than passing one, so a turn also ends after this much counted work. */
const SLICES_PER_TURN = 32

type SweepCause = NodeId | 'snapshot' | 'vhostDeleted'

interface Sweep {
  concerns(record: QueueRecord): boolean
  update(record: QueueRecord): void
  /** Work that follows the updates. It yields once for each queue. */
  readonly rest?: Iterable<undefined>
}

interface RunningSweep extends Sweep {
  readonly updated: Set<QueueUid>
}

/**
 * Brings the queues in line with a change that has no event for each of them: a metadata snapshot, the deletion of a
 * vhost, or the start or stop of a node with unreplicated queues. With many queues, that takes many turns.
 *
 * SWEEP-1 A turn updates a bounded number of queues. For the others, this node is like one that lags.
 * SWEEP-2 A sweep updates each queue once, and before a client, a peer or an event uses the queue's newer record.
 */
class QueueSweeps {
  readonly #dependencies: RoleDependencies
  /** By cause, oldest first. */
  readonly #running = new Map<SweepCause, RunningSweep>()

  constructor(dependencies: RoleDependencies) {
    this.#dependencies = dependencies
  }

  /** Replaces the sweep of the same cause. The open queues are updated at once, because their users do not look them up. */
  start(cause: SweepCause, sweep: Sweep, open: readonly QueueUid[]): void {
    const running = { ...sweep, updated: new Set<QueueUid>() }
    this.#running.set(cause, running)
    for (const uid of open) this.catchUp(uid)
    this.#continueSoon(cause, running, this.#steps(running))
  }

  /** Hot. SWEEP-2. `eventRecord` replaces the current record, which a later event of the same command may have produced. */
  catchUp(uid: QueueUid, eventRecord?: QueueRecord): void {
    if (this.#running.size === 0) return
    const record = eventRecord ?? this.#dependencies.metadata.current.queueByUid(uid)
    if (record !== undefined) this.#update(record)
  }

  #update(record: QueueRecord): void {
    const { uid } = record
    // An update looks its queue up again, so all sweeps are marked before the first update.
    const due = [...this.#running.values()].filter((sweep) => sweep.concerns(record) && !sweep.updated.has(uid))
    for (const { updated } of due) updated.add(uid)
    for (const sweep of due) sweep.update(record)
  }

  /** The queue is newer than the causes of all sweeps. */
  skip(uid: QueueUid): void {
    for (const { updated } of this.#running.values()) updated.add(uid)
  }

  cancelAll(): void {
    this.#running.clear()
  }

  *#steps({ rest = [] }: Sweep): Iterator<undefined> {
    for (const record of this.#dependencies.metadata.current.queues()) {
      this.#update(record)
      yield
    }
    yield* rest
  }

  /** Continues the sweep in a later turn, so that each turn updates a bounded number of queues. */
  #continueSoon(cause: SweepCause, sweep: RunningSweep, steps: Iterator<undefined>): void {
    const { turn, timers, links } = this.#dependencies
    timers.soon(() => {
      if (this.#running.get(cause) !== sweep) return
      const { scheduler } = turn
      const untilUnits = scheduler.units + SLICES_PER_TURN * scheduler.sliceUnits
      let isDone = false
      for (let left = turn.sliceQueues; left > 0 && !isDone && scheduler.units < untilUnits; left -= 1)
        isDone = steps.next().done === true

      if (isDone) this.#running.delete(cause)
      else this.#continueSoon(cause, sweep, steps)
      links.metadataAdvanced() // A peer's record may have waited for one of these queues.
    })
  }
}
