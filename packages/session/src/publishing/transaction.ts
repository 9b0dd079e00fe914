/**
 * The transactions of one channel (AMQP 0-9-1 §1.9; RabbitMQ: Transactions). Publishes and settlements are buffered
 * until the commit. A publish is routed and checked on arrival, but a mandatory one is returned if none of its queues
 * is left at the commit. The commit checks the write permissions again, and follows keys that have moved to another
 * partition of a super stream.
 *
 * `Committer` makes the publishes, acknowledgements and rejections take effect together. Requeues and direct replies
 * are not stored, and follow a successful commit.
 */

import {
  contentMessageId,
  isNoneUp,
  type QueueHandle,
  type Route,
  type SettleOutcome,
  type Stream,
} from '@warren/broker'
import { assert, MessageRef, NO_TTL, type QueueUid } from '@warren/kernel'
import { isExpiryLossless, type QueueRecord } from '@warren/model'
import type { FlowGate, Lease } from '@warren/resources'
import { type Commit, type CommitOutcome, type CommitPublish, type Removals, readPublish } from '@warren/transactions'
import type { Deliveries } from '../consuming/deliveries.ts'
import type { CheckedMessage } from '../node/direct-replies.ts'
import { Refusal, type SessionError } from '../node/session-error.ts'
import { toAmqpError } from '../requests/amqp-errors.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { causeOf } from '../requests/error-causes.ts'
import { currentPartitions, mayHaveMoved, type RoutedPublish } from './moved-keys.ts'
import { bufferedMessage, type HeldCopy } from './special-message.ts'
import { TransactionPermissions } from './transaction-permissions.ts'

/** The heap memory of a buffered publish or annotation, besides its bytes. */
const ENTRY_BYTES = 400
const SETTLEMENT_BYTES = 100
const OUTCOME_BYTES = 128
/** The heap memory of a CC or BCC key and its permission, besides its text. */
const KEY_BYTES = 200
/** A queue in a publish's list of targets, and in the lists that the commit derives from it. */
const TARGET_BYTES = 24
/** `ENTRY_BYTES` includes this many targets. */
const INCLUDED_TARGETS = 4
const NO_KEYS: readonly string[] = []

interface BufferedPublish extends CommitPublish, RoutedPublish {
  readonly isMandatory: boolean
  /** The direct reply-to addresses that receive the message. */
  readonly replyNames: readonly string[] | undefined
}

interface BufferedSettlement {
  readonly tag: number
  readonly outcome: SettleOutcome
}

export class Transaction {
  /** The protocol has held the messages under the same limits until now, so only their targets can be refused. */
  isAdmitted = false
  readonly #scope: ChannelScope
  readonly #deliveries: Deliveries
  readonly #permissions: TransactionPermissions
  #publishes: BufferedPublish[] = []
  #settlements: BufferedSettlement[] = []
  #annotations: Map<number, Buffer> | undefined = undefined
  /** The direct reply-to addresses of the next publish. */
  #replyNames: string[] | undefined = undefined
  /** The route of the next publish, and its CC and BCC keys. */
  #route: Route | undefined = undefined
  #extraKeys = NO_KEYS
  readonly #settledTags = new Set<number>()
  /** All deliveries up to this tag are in `#settledTags`, so a cumulative settlement continues behind it. */
  #settledUpTo = 0
  readonly #lease: Lease
  /** Exists during a commit. It takes over from `#lease` if the channel closes, because the commit continues. */
  #commitLease: Lease | undefined = undefined
  /** EXPIRY-12. The queues with lossless expiry for which the commit schedules a message. */
  #awaiting: Map<QueueUid, QueueRecord> | undefined = undefined
  #isRefused = false
  /** A cumulative acknowledgement or rejection may have been meant for a delivery that has timed out. */
  #mayCoverRevoked = false
  readonly #failsOnReturn: boolean

  /** With `failsOnReturn`, a commit fails rather than return a mandatory message. */
  constructor(scope: ChannelScope, deliveries: Deliveries, failsOnReturn = false) {
    this.#failsOnReturn = failsOnReturn
    this.#deliveries = deliveries
    this.#scope = scope
    this.#lease = scope.host.lease('transaction')
    this.#permissions = new TransactionPermissions(scope.host)
  }

  get publishCount(): number {
    return this.#publishes.length
  }

  get settlementCount(): number {
    return this.#settlements.length
  }

  /** The message of the next `publish` is also a direct reply to this address. */
  reply(name: string): void {
    this.#replyNames ??= []
    this.#replyNames.push(name)
  }

  /** The message of the next `publish` has passed the checks for this route. */
  routed(route: Route, extraKeys = NO_KEYS): void {
    this.#route = route
    this.#extraKeys = extraKeys
  }

  publish(targets: readonly QueueHandle[], isMandatory: boolean, message: CheckedMessage, delayMs: number): void {
    const [route, extraKeys, replyNames] = [this.#route, this.#extraKeys, this.#replyNames]
    assert(route !== undefined, 'a publish is routed first')
    this.#route = undefined
    this.#replyNames = undefined
    this.#permissions.add(route, extraKeys)
    this.#publishes.push({ targets, isMandatory, buffered: this.#hold(message), delayMs, replyNames, route, extraKeys })

    const keyBytes = extraKeys.reduce((sum, key) => sum + KEY_BYTES + 2 * key.length, 0)
    const bytes = message.recordBytes + keyBytes + ENTRY_BYTES * (1 + (replyNames?.length ?? 0))
    const targetBytes = Math.max(0, targets.length - INCLUDED_TARGETS) * TARGET_BYTES
    if (this.isAdmitted) this.#addAdmitted(bytes)
    const newBytes = targetBytes + (this.isAdmitted ? 0 : bytes)
    const error = newBytes === 0 ? undefined : this.#scope.host.holdBytes(this.#lease, newBytes)
    if (error === undefined) return

    // The commit can only fail now, so the messages need no memory. The settlements stay until the rollback.
    this.#unpin(this.#publishes.splice(0))
    this.#permissions.clear()
    this.#lease.resize(0)
    this.refuse()
    throw new Refusal(error)
  }

  /** As `publish`, for a message of which `held` waits for its delivery time. */
  publishHeld(held: HeldCopy, isMandatory: boolean, message: CheckedMessage, delayMs: number): void {
    const route = this.#route
    const isHeldOnly = held.others.length === 0
    // Direct replies get the message as it was published.
    if (!isHeldOnly || this.#replyNames !== undefined) this.publish(held.others, false, message, delayMs)
    this.#route = route
    this.publish(held.schedule, isMandatory && isHeldOnly, held.message, held.delayMs)
  }

  /** EXPIRY-12. The next publish reaches these queues through the schedule. */
  announceTo(queues: readonly QueueRecord[]): void {
    for (const queue of queues) {
      this.#awaiting ??= new Map()
      this.#awaiting.set(queue.uid, queue)
    }
  }

  /** Charges the outcomes that a protocol holds until the commit. They are never refused, like settlements. */
  holdOutcomes(count: number): void {
    this.#addAdmitted(count * OUTCOME_BYTES)
  }

  /** Charges the annotations of `count` such outcomes, or charges nothing and returns the refusal. */
  holdAnnotations(count: number, annotations: Buffer): SessionError | undefined {
    return this.#scope.host.holdBytes(this.#lease, count * (ENTRY_BYTES + annotations.length))
  }

  /**
   * For messages that the protocol has admitted, and for settlements. Those free memory, and were admitted with their
   * deliveries.
   */
  #addAdmitted(bytes: number): void {
    this.#lease.resizeAdmitted(this.#lease.bytes + bytes)
  }

  #hold(message: MessageRef): Buffer | MessageRef {
    if (this.#scope.broker.directory.messageLog.buffers.pin(message.source)) {
      const pinned = new MessageRef()
      pinned.copyFrom(message)
      return pinned
    }
    const record = Buffer.allocUnsafeSlow(message.recordBytes)
    message.write(record, 0)
    return record
  }

  #unpin(publishes: readonly BufferedPublish[]): void {
    const { buffers } = this.#scope.broker.directory.messageLog
    for (const { buffered } of publishes) if (buffered instanceof MessageRef) buffers.unpin(buffered.source)
  }

  /** A publish was not accepted, so the commit has to fail. */
  refuse(): void {
    this.#isRefused = true
  }

  /** The tag is checked now and settled at the commit. */
  settle(tag: number, isMultiple: boolean, outcome: SettleOutcome): void {
    if (isMultiple && isRemoval(outcome) && this.#deliveries.hasRevoked) this.#mayCoverRevoked = true
    for (const found of this.#deliveries.outstandingTags(tag, isMultiple, this.#settledUpTo + 1)) {
      if (isMultiple) this.#settledUpTo = found
      if (this.#settledTags.has(found)) {
        if (isMultiple) continue
        throw new Refusal({ kind: 'unknownDeliveryTag', tag })
      }
      this.#settledTags.add(found)
      this.#settlements.push({ tag: found, outcome })
      this.#addAdmitted(SETTLEMENT_BYTES)
    }
  }

  /** The annotations are added when the commit settles the delivery. */
  annotate(tag: number, annotations: Buffer): void {
    this.#annotations ??= new Map()
    this.#annotations.set(tag, annotations)
    this.#addAdmitted(ENTRY_BYTES + annotations.length)
  }

  /** `done` is called when the commit is safe. Any other outcome is an error. */
  commit(done: () => void): void {
    const scope = this.#scope
    const gate = this.#gateBehindWaiting()
    if (gate !== undefined) {
      scope.awaitTurn(() => this.commit(done), 0, gate)
      return
    }

    const revocation = this.#permissions.revocation()
    if (revocation !== undefined) {
      this.rollback()
      throw new Refusal({ kind: 'commitRolledBack', reason: toAmqpError(revocation).text, cause: causeOf(revocation) })
    }

    // A commit must not remove a revoked delivery, which another consumer may hold.
    const isRevoked = ({ tag, outcome }: BufferedSettlement) => isRemoval(outcome) && this.#deliveries.isRevoked(tag)
    if (this.#mayCoverRevoked || (this.#deliveries.hasRevoked && this.#settlements.some(isRevoked))) {
      this.rollback()
      throw new Refusal({
        kind: 'commitRolledBack',
        reason: 'a delivery has timed out and was requeued',
        cause: 'consumerTimeout',
      })
    }

    const publishes = this.#withCurrentTargets(this.#withReplacements(this.#withMovedKeys()))
    const returned = publishes.filter(({ isMandatory, targets }) => isMandatory && isNoneUp(targets))
    if (this.#isRefused || (this.#failsOnReturn && returned.length > 0)) {
      const reason = this.#isRefused ? 'a message was refused' : 'a message has no available queue'
      const cause = this.#isRefused
        ? 'noMetadataQuorum'
        : returned.some(({ targets }) => targets.length > 0)
          ? 'leaderUnreachable'
          : 'unroutable'
      this.rollback()
      throw new Refusal({ kind: 'commitRolledBack', reason, cause })
    }
    for (const publish of returned) {
      const { source, contentStart, contentEnd } = bufferedMessage(publish)
      scope.sink.returned(0, source, contentStart, contentEnd)
    }
    const { removals, groups } = this.#settled()
    const pinned = this.#publishes
    this.#publishes = [] // A channel that closes meanwhile must not unpin them.
    const announcements = Array.from(streamsOf(publishes), (stream) => stream.announceCommit())
    const commitLease = scope.host.account.ofVhost(scope.host.vhost).lease('transaction')
    this.#commitLease = commitLease
    const predictedLimit = this.#predictedLimit(publishes)
    scope.begin()
    this.#deliveries.isCommitting = true
    this.#commitAndAnnounce({ publishes, removals, groups, client: scope }, (outcome) => {
      this.#deliveries.isCommitting = false
      for (const end of announcements) end()
      if (outcome.kind === 'committed') this.#sendReplies(pinned)
      const limit = outcome.kind === 'rolledBack' ? (this.#exceededLimit(publishes) ?? predictedLimit) : undefined
      this.#unpin(pinned)
      commitLease.release()
      this.#commitLease = undefined
      scope.finish(() => {
        this.#end(outcome, limit)
        done()
      })
    })
  }

  /** WAITING-1. A shut gate if the commit would overtake the channel's earlier publishes without confirms. */
  #gateBehindWaiting(): FlowGate | undefined {
    const { broker, host, mayHaveWaiting } = this.#scope
    const { waiting } = broker.dispatcher
    if (!mayHaveWaiting || waiting.isEmpty || this.#publishes.length === 0) return undefined

    const targets = new Set(this.#withCurrentTargets(this.#publishes).flatMap((publish) => publish.targets))
    return waiting.gateBefore(host.vhost, [...targets], false)
  }

  /** EXPIRY-12. The schedule would accept a message for a queue that has expired since the publish, so the commit fails. */
  #commitAndAnnounce(commit: Commit, done: (outcome: CommitOutcome) => void): void {
    const { committer, schedule, metadata } = this.#scope.broker
    if (this.#awaiting === undefined) {
      committer.commit(commit, done)
      return
    }

    // HELD-1. A queue that has taken the name of a deleted one gets its messages.
    const queues = [...this.#awaiting.values()].map(
      (queue) => metadata.current.queueByUid(queue.uid) ?? metadata.current.queue(queue.vhost, queue.name) ?? queue,
    )
    const deleted = queues.find(({ uid }) => metadata.current.queueByUid(uid) === undefined)
    if (deleted !== undefined) {
      done({ kind: 'rolledBack', reason: `queue '${deleted.name}' has expired or was deleted`, cause: 'queueDeleted' })
      return
    }

    const expiring = queues.filter((queue) => isExpiryLossless(queue))
    committer.commit(commit, (outcome) =>
      schedule.announce(outcome.kind === 'committed' ? expiring : [], (failure) => {
        const reason = `queue '${failure?.queue?.name}' may expire before its delayed message arrives`
        done(failure === undefined ? outcome : { kind: 'unknown', reason, cause: failure.cause })
      }),
    )
  }

  /** The other nodes' totals arrive late. The prediction also counts the commits that this node has sent them since. */
  #predictedLimit(publishes: readonly CommitPublish[]): string | undefined {
    const { lengthLimits } = this.#scope.broker.directory
    if (!lengthLimits.isOn) return undefined

    for (const publish of publishes) {
      const limit = lengthLimits.predictRefusal(publish.targets, recordBytesOf(publish))
      if (limit !== undefined) return limit
    }
    return undefined
  }

  /** A queue refuses a commit without a reason, so this node checks whether the commit exceeds a storage limit. */
  #exceededLimit(publishes: readonly CommitPublish[]): string | undefined {
    const { lengthLimits } = this.#scope.broker.directory
    if (!lengthLimits.isOn) return undefined

    const bytesByTarget = new Map<QueueRecord, number>()
    for (const publish of publishes) {
      const bytes = recordBytesOf(publish)
      for (const { record } of publish.targets) bytesByTarget.set(record, (bytesByTarget.get(record) ?? 0) + bytes)
    }
    return lengthLimits.firstRefusing([...bytesByTarget])?.reason
  }

  #settled(): Pick<Commit, 'removals' | 'groups'> {
    const { current: metadata } = this.#scope.broker.metadata
    const removals = new Map<QueueUid, Removals>()
    const ofStreams = new Map<number, SettleOutcome>()
    for (const { tag, outcome } of this.#settlements) {
      const origin = isRemoval(outcome) ? this.#deliveries.originOf(tag) : undefined
      if (origin === undefined) continue
      // A super stream's deliveries name its first partition, and the others outlive a deletion of that one.
      if (origin.isStream) ofStreams.set(origin.index, outcome)
      if (origin.isStream || metadata.queueByUid(origin.uid) === undefined) continue
      const removed = removals.get(origin.uid) ?? { acks: [], discards: [] }
      removals.set(origin.uid, removed)
      if (outcome === 'ack') removed.acks.push(origin.index)
      else removed.discards.push([origin.index, this.#annotations?.get(tag)?.toString('base64') ?? ''])
    }
    const groups = ofStreams.size === 0 ? undefined : this.#scope.broker.streamConsumers.settlementsOf(ofStreams)
    return { removals, groups }
  }

  #sendReplies(publishes: readonly BufferedPublish[]): void {
    for (const publish of publishes) {
      if (publish.replyNames !== undefined) this.#scope.sendReply(publish.replyNames, bufferedMessage(publish))
    }
  }

  /** A queue ignores the settlement of a message that the commit has removed. The channel still needs it. */
  #end(outcome: CommitOutcome, limit: string | undefined): void {
    const [settlements, annotated] = [this.#settlements, this.#annotations]
    this.rollback()
    if (outcome.kind === 'rolledBack' && limit !== undefined)
      throw new Refusal({
        kind: 'commitRolledBack',
        reason: `${outcome.reason}: ${limit}`,
        cause: 'storageLimit',
        limit,
      })
    if (outcome.kind !== 'committed') {
      const { reason, cause } = outcome
      throw new Refusal(
        outcome.kind === 'unknown'
          ? { kind: 'commitUnknown', reason, cause }
          : { kind: 'commitRolledBack', reason, cause },
      )
    }
    for (const [tag, annotations] of annotated ?? []) this.#deliveries.annotate(tag, annotations)
    for (const settlement of settlements) this.#deliveries.settle(settlement.tag, false, settlement.outcome)
  }

  /** Requeues the unacknowledged messages that this transaction does not settle. */
  recover(): void {
    const deliveries = this.#deliveries
    for (const tag of deliveries.outstandingTags(0, true)) {
      if (!this.#settledTags.has(tag)) deliveries.settle(tag, false, 'release')
    }
  }

  #withMovedKeys(): readonly BufferedPublish[] {
    const { current: metadata } = this.#scope.broker.metadata
    return this.#publishes.map((publish) => {
      if (!mayHaveMoved(publish, metadata)) return publish
      return { ...publish, targets: currentPartitions(this.#scope, publish, bufferedMessage(publish)) }
    })
  }

  /**
   * A commit publishes before it settles, so a deduplicating queue still has the id of a message that the transaction
   * removes. A publish with that id is split off for that queue and marked, or the queue would lose both messages.
   */
  #withReplacements(publishes: readonly BufferedPublish[]): readonly BufferedPublish[] {
    const removed = new Set<string>()
    for (const { tag, outcome } of this.#settlements) {
      const delivered = isRemoval(outcome) ? this.#deliveries.idOf(tag) : undefined
      if (delivered !== undefined) removed.add(`${delivered.uid} ${delivered.id}`)
    }
    if (removed.size === 0) return publishes
    const message = new MessageRef()
    return publishes.flatMap((publish): readonly BufferedPublish[] => {
      readPublish(publish, message)
      const id = contentMessageId(message.source, message.contentStart)
      const replaced = publish.targets.filter(({ record }) => id !== undefined && removed.delete(`${record.uid} ${id}`))
      if (replaced.length === 0) return [publish]
      const others = publish.targets.filter((target) => !replaced.includes(target))
      return [
        { ...publish, targets: replaced, delayMs: NO_TTL, isReplacement: true },
        { ...publish, targets: others, isMandatory: false },
      ]
    })
  }

  /**
   * A queue may have changed its leader, or been deleted, since the publish. Publishes with the same route share their
   * array of targets, which is looked up once.
   */
  #withCurrentTargets(publishes: readonly BufferedPublish[]): readonly BufferedPublish[] {
    const known = new Map<readonly QueueHandle[], readonly QueueHandle[]>()
    return publishes.map((publish) => {
      let targets = known.get(publish.targets)
      if (targets === undefined) {
        targets = this.#current(publish.targets)
        known.set(publish.targets, targets)
      }
      return targets === publish.targets ? publish : { ...publish, targets }
    })
  }

  /** Returns `targets` itself if all its handles are current. */
  #current(targets: readonly QueueHandle[]): readonly QueueHandle[] {
    const { directory, metadata } = this.#scope.broker
    const current = targets.flatMap(({ record }) => {
      const now = metadata.current.queueByUid(record.uid)
      return now === undefined ? [] : directory.get(now)
    })
    return targets.every((target, index) => target === current[index]) ? targets : current
  }

  /** Discards the buffered work. Deliveries that were settled in it remain unacknowledged and are not requeued. */
  rollback(): void {
    this.#unpin(this.#publishes)
    this.#publishes = []
    this.#settlements = []
    this.#annotations = undefined
    this.#settledTags.clear()
    this.#settledUpTo = 0
    this.#awaiting = undefined
    this.#isRefused = false
    this.#mayCoverRevoked = false
    this.#permissions.clear()
    this.#commitLease?.resizeAdmitted(this.#commitLease.bytes + this.#lease.bytes)
    this.#lease.resize(0)
  }
}

function isRemoval(outcome: SettleOutcome): boolean {
  return outcome === 'ack' || outcome === 'discard'
}

function streamsOf(publishes: readonly BufferedPublish[]): ReadonlySet<Stream> {
  const streams = new Set<Stream>()
  for (const { targets } of publishes) for (const target of targets) if (target.kind === 'stream') streams.add(target)
  return streams
}

function recordBytesOf({ buffered }: CommitPublish): number {
  return buffered instanceof MessageRef ? buffered.recordBytes : buffered.length
}
