/**
 * Keeps unacknowledged messages with the clients that hold them when the queue's leader changes or a lane breaks. Only
 * the node of a client knows what it holds, so the leader asks. This applies where a second delivery would break a
 * promise: message groups, a single active consumer, and (after a leader change) delayed retry.
 *
 * CLAIM-1 A new leader delivers nothing until every running node has answered. Claimed messages are unacknowledged
 * again.
 * CLAIM-2 When a session ends, the peer's messages stay unacknowledged until it has answered. The unclaimed ones are
 * requeued.
 * CLAIM-3 A node answers once it knows the leader's epoch, and from then on settles the claimed messages with that
 * leader. The answer and those settlements share a lane, so the leader knows every claim before its settlement.
 * CLAIM-4 The leader stops waiting for a node that is down, and for any node after `CLAIM_WAIT_MS`. A node that was not
 * asked closes the clients that hold messages of a group before that, and a node that is cut off closes them before
 * it is declared down (`GroupHolders`).
 * CLAIM-5 A holder that subscribes again continues with its groups, or as the single active consumer, at once.
 * CLAIM-6 A new leader can read the group of every claimed message, because a queue with groups delivers only what its
 * sync set has (DELIVERY-6 in `DeliveryNotes`).
 * CLAIM-7 The leader takes an answer in slices, while the later records of its lane wait. It asks its own holders in
 * slices too, each in one step.
 *
 * Claims live in memory only.
 */

import type { MetadataAccess } from '@warren/cluster'
import type { Clock, Log, LogIndex, NodeId, QueueUid, Timers } from '@warren/kernel'
import type { QueueRecord, QueueSettings } from '@warren/model'
import type { Claim } from '../../queue-operations.ts'
import type { Turn } from '../../turn.ts'
import type { OpenQueue } from '../leader/local-handle.ts'
import type { LocalQueue } from '../leader/local-queue.ts'
import { CLAIM_COST } from '../leader/takeover/claimed-messages.ts'
import { ClaimsView } from '../leader/views/cluster-views.ts'
import { readClaims } from '../records/wire/peer-codec.ts'
import { AnsweredRequest } from '../remote/peers/client/queue-requests.ts'
import type { PeerConnection } from '../remote/peers/peer-connection.ts'
import type { QueueHandle } from './message-dispatcher.ts'

/** Longer than it takes to declare a dead node down, so it only ends the wait for a running node that is cut off. */
const CLAIM_WAIT_MS = 20_000
/** How often a waiting leader checks whether the node is down, or its lane has opened. */
const POLL_MS = 50

/** The handle through which a holder settles some of its unacknowledged deliveries. */
export interface UnackedSource {
  readonly queue: QueueHandle
  /** The deliveries came through an earlier handle, and have not been claimed since. */
  readonly isMoved: boolean
}

/** A channel of this node, or an MQTT connection with shared subscriptions. */
export interface DeliveryHolder {
  /** Adds its unacknowledged deliveries from that queue to `claims`, and settles them through `queue` from now on. */
  claim(queue: QueueHandle, claims: Claim[]): void
  unackedSources(): readonly UnackedSource[]
  /** Closes the holder, because the leader of `queue` is about to reassign its message groups (CLAIM-4). */
  groupsLost(queue: QueueRecord): void
}

interface DeliveryClaimsOptions {
  readonly nodeId: NodeId
  readonly metadata: MetadataAccess
  readonly clock: Clock
  readonly timers: Timers
  readonly log: Log
  readonly turn: Pick<Turn, 'sliceMessages' | 'inSlices'>
  readonly handleOf: (queue: QueueRecord) => QueueHandle
  readonly openLane: (node: NodeId) => PeerConnection | undefined
}

export class DeliveryClaims {
  /** Holders add themselves while they are open. */
  readonly holders = new Set<DeliveryHolder>()
  readonly #options: DeliveryClaimsOptions
  #isStopped = false

  constructor(options: DeliveryClaimsOptions) {
    this.#options = options
  }

  /** CLAIM-1. The queue was opened here with the messages of an earlier leader. */
  collect(queue: OpenQueue): void {
    if (!needsClaims(queue.record.settings)) return
    const { timers, turn } = this.#options
    const view = new ClaimsView(queue)
    const peers = this.#runningPeers()
    let waitingFor = peers.length + 1
    const answered = (): void => {
      waitingFor -= 1
      if (waitingFor > 0) return
      view.resume()
      hold.release()
    }
    const hold = view.holdQueue()
    view.awaitHolders()

    const holders = this.holders.values()
    const askOwnHolders = (): number | undefined => {
      if (queue.isClosed || this.#isStopped) return undefined
      const holder = holders.next().value
      if (holder !== undefined) return CLAIM_COST * this.#claimFor(holder, queue, view)

      for (const { id } of peers) this.#ask(queue, id, (index) => view.claim(index), answered)
      answered()
      return undefined
    }
    timers.soon(() => turn.inSlices(askOwnHolders)) // The caller has yet to finish opening the queue.
  }

  /** Returns the number of messages that the holder has claimed. */
  #claimFor(holder: DeliveryHolder, queue: OpenQueue, view: ClaimsView): number {
    const claims: Claim[] = []
    holder.claim(queue.handle, claims)

    let count = 0
    for (const claim of claims) {
      view.add({ ...claim, indexes: claim.indexes.filter((index) => view.claim(index)) })
      count += claim.indexes.length
    }
    return count
  }

  get #claimsPerSlice(): number {
    return Math.ceil(this.#options.turn.sliceMessages / CLAIM_COST)
  }

  /** Whether `collect` would ask another node about the queue. */
  concernsPeers({ settings }: QueueRecord): boolean {
    return needsClaims(settings) && this.#runningPeers().length > 0
  }

  #runningPeers(): readonly { readonly id: NodeId }[] {
    const { nodeId, metadata } = this.#options
    return [...metadata.current.members()].filter(({ id, running }) => running && id !== nodeId)
  }

  /** CLAIM-2. The session with `node` has ended while it held these messages. */
  sessionEnded(queue: LocalQueue, node: NodeId, indexes: Float64Array): void {
    if (this.#isStopped || indexes.length === 0 || !hasExclusiveHolders(queue.record.settings)) {
      queue.takeBack(indexes)
      return
    }
    const unclaimed = new Set(indexes)
    const view = new ClaimsView(queue)
    view.awaitHolders()
    this.#ask(
      queue,
      node,
      (index) => unclaimed.delete(index),
      () => {
        queue.takeBack(Float64Array.from(unclaimed))
        view.resume()
      },
    )
  }

  /** CLAIM-3. Undefined until this node has applied the epoch. */
  answer(uid: QueueUid, epoch: number): readonly Claim[] | undefined {
    const { current: metadata } = this.#options.metadata
    const record = metadata.queueByUid(uid)
    if (record === undefined) return metadata.mayBeDeclaredLater(uid) ? undefined : []
    if (record.epoch !== epoch) return record.epoch < epoch ? undefined : []
    const queue = this.#options.handleOf(record)
    return queue.record.epoch < epoch ? undefined : this.#claim(queue)
  }

  /** The application stops. */
  stop(): void {
    this.#isStopped = true
  }

  #claim(queue: QueueHandle): readonly Claim[] {
    const claims: Claim[] = []
    for (const holder of this.holders) holder.claim(queue, claims)
    return claims
  }

  /** CLAIM-7. An answer that has claims is the record that `connection` is handling. */
  #takeAnswer(
    queue: LocalQueue,
    connection: PeerConnection | undefined,
    claims: readonly Claim[],
    accept: (index: LogIndex) => boolean,
    done: () => void,
  ): void {
    const view = new ClaimsView(queue)
    const server = connection?.server
    const pieces = piecesOf(claims, this.#claimsPerSlice)
    const takeSlice = (): boolean => {
      for (let left = this.#claimsPerSlice; left > 0;) {
        const piece = pieces.next().value
        if (piece === undefined) return false
        const indexes = piece.indexes.filter((index) => accept(index))
        for (const index of indexes) server?.hold(queue, index)
        view.add({ ...piece, indexes })
        left -= piece.indexes.length
      }
      return true
    }

    if (!takeSlice()) {
      done()
      return
    }
    const release = view.postponeResuming()
    connection?.lane.continueRecord(() => {
      if (queue.isClosed || this.#isStopped) return false
      if (takeSlice()) return true
      release()
      done()
      return false
    })
  }

  /**
   * `accept` decides whether the node gets a message that it claims. `done` is called once, unless the queue closes
   * first.
   */
  #ask(queue: LocalQueue, node: NodeId, accept: (index: LogIndex) => boolean, done: () => void): void {
    const { metadata, clock, timers, log, openLane } = this.#options
    const deadlineMs = clock.nowMs() + CLAIM_WAIT_MS
    let state: 'idle' | 'asking' | 'done' = 'idle'
    const isOver = (): boolean => state === 'done' || queue.isClosed || this.#isStopped
    const finish = (claims: readonly Claim[]): void => {
      if (isOver()) return
      state = 'done'
      this.#takeAnswer(queue, openLane(node), claims, accept, done)
    }
    const request = new AnsweredRequest(
      (reader) => finish(readClaims(reader)),
      () => {
        if (state === 'asking') state = 'idle'
      },
    )
    const poll = (): void => {
      if (isOver()) return
      const member = metadata.current.member(node)
      const isLate = member?.running === true && clock.nowMs() >= deadlineMs
      if (isLate) {
        const fields = { vhost: queue.record.vhost, queue: queue.record.name, node: member.name }
        log.warn('node did not report its unacknowledged messages: redelivering them', fields)
      }
      if (isLate || member?.running !== true) {
        finish([])
        return
      }
      const lane = state === 'idle' ? openLane(node) : undefined
      if (lane !== undefined) state = 'asking'
      lane?.client.askClaims(queue.uid, queue.epoch, request)
      timers.after(POLL_MS, poll)
    }
    poll()
  }
}

function* piecesOf(claims: readonly Claim[], indexesMax: number): Generator<Claim, undefined> {
  for (const claim of claims) {
    for (let from = 0; from < claim.indexes.length; from += indexesMax)
      yield { ...claim, indexes: claim.indexes.slice(from, from + indexesMax) }
  }
}

function needsClaims(settings: QueueSettings): boolean {
  return hasExclusiveHolders(settings) || settings.retry !== undefined
}

/** While a consumer holds a message, no other consumer may get the messages that are ordered behind it. */
function hasExclusiveHolders({ groupKey, singleActiveConsumer }: QueueSettings): boolean {
  return groupKey !== undefined || singleActiveConsumer
}

/** Even with two ticks of delay, this is less than the 20 s for which a leader waits for claims. */
const UNCLAIMED_MS_MAX = 15_000

type GroupHoldersOptions = Pick<DeliveryClaimsOptions, 'nodeId' | 'metadata' | 'clock' | 'handleOf'>

/**
 * Closes this node's clients that hold messages of a group before a leader can reassign the group (CLAIM-4 in
 * `DeliveryClaims`). The decision depends only on the unacknowledged deliveries, so it also covers those of a get and of
 * a cancelled consumer, which no queue notifies of a lost leader. Deliveries and settlements do no work for it.
 */
export class GroupHolders {
  readonly #holders: ReadonlySet<DeliveryHolder>
  readonly #options: GroupHoldersOptions
  /** Since when each holder has had deliveries of which their queue's leader does not know. */
  #unclaimedSinceMs = new Map<DeliveryHolder, Map<QueueUid, number>>()
  #checkedGeneration = 0

  constructor(holders: ReadonlySet<DeliveryHolder>, options: GroupHoldersOptions) {
    this.#holders = holders
    this.#options = options
  }

  /** Called every second. A delivery becomes unclaimed only when the directory's `generation` changes. */
  tick(generation: number): void {
    const before = this.#unclaimedSinceMs
    const holders = generation === this.#checkedGeneration ? before.keys() : this.#holders
    this.#checkedGeneration = generation
    this.#unclaimedSinceMs = new Map()
    for (const holder of holders) this.#check(holder, before.get(holder))
  }

  /** This node is about to be declared down. A queue that exists only on this node cannot reassign a group. */
  abortAll(): void {
    const { nodeId } = this.#options
    for (const holder of this.#holders) {
      const queue = holder
        .unackedSources()
        .map((source) => this.#groupedQueue(source))
        .find((record) => record !== undefined && (record.leader !== nodeId || record.mirrors.length > 0))
      if (queue !== undefined) holder.groupsLost(queue)
    }
  }

  #check(holder: DeliveryHolder, before: ReadonlyMap<QueueUid, number> | undefined): void {
    const { clock, handleOf } = this.#options
    for (const source of holder.unackedSources()) {
      const record = this.#groupedQueue(source)
      if (record === undefined || (!source.isMoved && source.queue.isSameAs(handleOf(record)))) continue
      const nowMs = clock.nowMs()
      // A queue that is down has no leader that waits for claims.
      const sinceMs = record.state === 'down' ? nowMs : (before?.get(record.uid) ?? nowMs)
      if (nowMs - sinceMs >= UNCLAIMED_MS_MAX) {
        holder.groupsLost(record)
        return
      }
      const byQueue = this.#unclaimedSinceMs.get(holder) ?? new Map<QueueUid, number>()
      this.#unclaimedSinceMs.set(holder, byQueue.set(record.uid, sinceMs))
    }
  }

  /** Reads the metadata, because the handle of a former leader keeps an outdated record. */
  #groupedQueue({ queue }: UnackedSource): QueueRecord | undefined {
    const record = this.#options.metadata.current.queueByUid(queue.record.uid)
    return record?.settings.groupKey === undefined ? undefined : record
  }
}
