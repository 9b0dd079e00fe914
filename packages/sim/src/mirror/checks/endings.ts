/**
 * How messages end: each at one end, for a reason that it has. Looked at when a leader lets one go.
 *
 * - acknowledged, rejected: a client has done it. Purged: one purges.
 * - expired: its time is over, by clocks that differ by no more than they have jumped, and by `HANDOVER_MS` for each leader that it had.
 * - damaged: see losses.ts.
 * - dropped: the queue has more than its limit. A delivery limit is looked at only in so far as there is one.
 * - Whatever its dead letter tells of, the letter is by then in each queue that it goes to, and owed there: but where it would go round for
 *   ever, and where there can be no room for it. Where a queue keeps what it drops, that is such a letter, in the queue that is made for it.
 * - What a leader has let go does not end again, unless that leader failed soon after. One that was acknowledged or purged has no letter, but of
 *   another leader.
 */
import type { PumpedQueue } from '@warren/broker'
import type { ExchangeName, LogIndex, Position, QueueUid } from '@warren/kernel'
import { droppedQueueName, isRetaining, type Metadata, type QueueRecord } from '@warren/model'
import type { DeadEnding, Ending } from '@warren/queue'
import type { MessageLog } from '@warren/storage'
import type { MirrorNode } from '../../cluster/mirror-node.ts'
import type { World } from '../../world/world.ts'
import type { Ledger } from './ledger.ts'
import type { Losses } from './losses.ts'
import { goesRound, letterOf } from './message-copy.ts'
import type { MirrorChecker } from './mirror-checker.ts'
import type { Entry, QueueLedger } from './queue-ledger.ts'

/** Clocks that differ by less count as equal (`Replica`); and what is rounded. */
const HANDOVER_MS = 21
/** By then each node knows of a policy, or that a queue has been deleted: whoever leads writes letters by that. */
const KNOWN_MS = 8_000
/** Where there is no queue, the metadata is asked before that is believed; what it says then holds for a moment. */
const DECLARED_MS = 10

export class Endings {
  readonly #world: World
  readonly #ledger: Ledger
  readonly #checker: MirrorChecker
  readonly #losses: Losses
  readonly #truth: () => Metadata
  /** By how much clocks have jumped, all together. */
  readonly #jumpedMs: () => number
  readonly counts: Record<Ending, number> = {
    acknowledged: 0,
    rejected: 0,
    expired: 0,
    overflow: 0,
    deliveryLimit: 0,
    purged: 0,
    deleted: 0,
    damaged: 0,
  }

  queuesExpired = 0

  constructor(options: {
    readonly world: World
    readonly ledger: Ledger
    readonly checker: MirrorChecker
    readonly losses: Losses
    readonly truth: () => Metadata
    readonly jumpedMs: () => number
  }) {
    this.#world = options.world
    this.#ledger = options.ledger
    this.#checker = options.checker
    this.#losses = options.losses
    this.#truth = options.truth
    this.#jumpedMs = options.jumpedMs
  }

  gone(
    node: MirrorNode,
    messageLog: MessageLog,
    local: PumpedQueue,
    index: LogIndex,
    position: Position,
    ending: Ending,
  ): void {
    this.counts[ending] += 1
    const queue = this.#ledger.queue(local.uid)
    if (!this.#checker.hasLookedAt(local, index)) this.#checker.look(node, messageLog, local, index, position)
    const copy =
      queue.byIndex.get(index) ?? this.#world.fail(`queue ${queue.name} has let go ${index}, which it had not`)
    this.#world.note('gone', node.id, queue.name, copy, index, ending)
    if (ending === 'deleted') return
    if (ending === 'damaged') this.#losses.lost(node, messageLog, queue, local, index, position)
    const entry = this.#ledger.entry(local.uid, copy)
    const isLeading = local.epoch === queue.record.epoch && !queue.isDeleted
    if (isLeading) this.#checkOnce(queue, entry, index, ending)
    this.#checkReason(queue, local, entry, ending)
    entry.mayBeGone = true
    queue.owed.delete(copy)
    const life = `${node.id}#${node.incarnation}`
    // What a node does while it stops, its log may lack.
    if (isLeading && node.application !== undefined)
      queue.ends.set(index, { epoch: local.epoch, life, atMs: this.#world.nowMs, ending })
    if (isDead(ending) && (local.record.settings.deadLetterExchange !== undefined || isRetaining(local.record))) {
      this.#checkLetters(node, queue, local.record, entry, ending)
    }
  }

  /** Its leader has deleted it, as nobody had used it for so long. */
  queueExpired(uid: QueueUid): void {
    const { name, usedMs, record } = this.#ledger.queue(uid)
    const expiresMs = record.settings.expiresMs ?? Number.POSITIVE_INFINITY
    this.queuesExpired += 1
    if (this.#world.nowMs + this.#jumpedMs() + 1 >= usedMs + expiresMs) return
    this.#world.fail(`queue ${name} has expired, and was used at ${usedMs} ms`)
  }

  #checkOnce(queue: QueueLedger, { copy, letters, holders, indexes }: Entry, index: LogIndex, ending: Ending): void {
    const before = queue.ends.get(index)
    if (before !== undefined) {
      this.#world.fail(
        `queue ${queue.name}: ${copy} has ended ${before.ending} at ${before.atMs} ms, and now ${ending}`,
      )
    }
    if (holders > 1 || indexes.length > 1) return // The letter may tell of another end.
    if (ending === 'damaged') return // Found while its letter was under way: better told twice than never.
    for (const letter of letters) {
      const isTold = isDead(ending) && letter === letterOf(copy, { queue: queue.name, ending })
      if (!isTold) this.#world.fail(`queue ${queue.name}: ${copy} has ended ${ending}, and as ${letter}`)
    }
  }

  #checkReason(queue: QueueLedger, local: PumpedQueue, entry: Entry, ending: Ending): void {
    const { nowMs } = this.#world
    const isRight = ((): boolean => {
      switch (ending) {
        case 'acknowledged':
          return entry.isAcknowledged
        case 'rejected':
          return entry.isRejected
        case 'expired':
          return nowMs + this.#jumpedMs() + HANDOVER_MS * entry.holders >= entry.expiresFromMs
        case 'overflow':
          return isOverfull(queue, local)
        case 'deliveryLimit':
          return queue.hasHadDeliveryLimit
        case 'purged':
          return queue.purges > 0 || nowMs <= queue.purgedUntilMs
        case 'deleted':
          return true
        case 'damaged':
          return true // Looked at already.
        default:
          return ending satisfies never
      }
    })()
    if (isRight) return
    const { expiresFromMs } = entry
    this.#world.fail(
      `queue ${queue.name}: ${entry.copy} has ended ${ending} without a reason (not before ${expiresFromMs} ms)`,
    )
  }

  /** What is told of has been let go: so each queue that the letter goes to has it, and it is safe there. */
  #checkLetters(node: MirrorNode, queue: QueueLedger, record: QueueRecord, entry: Entry, ending: DeadEnding): void {
    const { vhost, name, settings } = record
    const letter = letterOf(entry.copy, { queue: name, ending })
    const targets: QueueRecord[] = []
    const exchange = settings.deadLetterExchange ?? ('' as ExchangeName)
    const key = isRetaining(record) ? droppedQueueName(name) : (settings.deadLetterRoutingKey ?? '')
    this.#truth().router.routeInternally(vhost, exchange, key, () => [], targets)
    this.#checker.scan()
    for (const { uid } of targets) {
      const target = this.#ledger.queue(uid)
      if (target.isDeleted || goesRound(letter, target.name)) continue
      const isStopping = node.application === undefined // Nobody has looked at what its queues have taken since.
      if (target.entries.has(letter) || (isStopping && target.record.leader === node.id)) {
        this.#ledger.confirm(uid, letter)
        if (!isStopping) this.#checker.checkMessage(uid, letter)
      } else if (this.#hasAlwaysGone(queue, target, entry)) {
        this.#world.fail(`queue ${name} has let go ${entry.copy}, and ${letter} is not in queue ${target.name}`)
      }
    }
  }

  /** Nobody can have known of another way for the letter since there was something to tell. */
  #hasAlwaysGone(queue: QueueLedger, target: QueueLedger, { takenMs, bytes }: Entry): boolean {
    if (bytes > target.letterBytesMax) return false
    const { queues } = this.#ledger
    // A letter may go to the queue that had the name before, as far as its writer knows, and with it.
    const isAnew = [...queues.values()].some((other) => other !== target && other.name === target.name)
    const declaredMs = target.declaredMs + (isAnew ? KNOWN_MS : DECLARED_MS)
    return queue.lettersSinceMs + KNOWN_MS < takenMs && declaredMs < takenMs
  }
}

function isDead(ending: Ending): ending is DeadEnding {
  return ending !== 'acknowledged' && ending !== 'purged' && ending !== 'deleted' && ending !== 'damaged'
}

/** Exactly, where the message goes at once: it has left the queue already. Bytes are not counted, nor what may have waited for a letter. */
function isOverfull(queue: QueueLedger, { record, machine }: PumpedQueue): boolean {
  const { messagesMax, messageBytesMax, deadLetterExchange, overflow } = record.settings
  const hasLetters =
    deadLetterExchange !== undefined || isRetaining(record) || queue.lettersSinceMs !== Number.NEGATIVE_INFINITY
  const isExact = messagesMax !== undefined && messageBytesMax === undefined && !hasLetters
  return isExact && overflow === 'drop-head'
    ? machine.readyCount + machine.resting.size >= messagesMax
    : queue.hasHadLengthLimit
}
