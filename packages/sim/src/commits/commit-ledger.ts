/**
 * Records the transactions of all clients, and checks that each has taken effect as a whole or not at all. A
 * transaction has taken effect if its commit was confirmed, or if any of its messages was delivered.
 *
 * ATOMIC-1 No message of a transaction that was reported as rolled back, or was never committed, is delivered.
 * ATOMIC-2 If a transaction has taken effect, all its messages are delivered, and those that it acknowledged are gone.
 * ATOMIC-3 A message leaves its queue only through a transaction that may have taken effect. A commit of one message
 * alone is a plain publish: until it is confirmed, a crash can undo it although it was delivered.
 * ATOMIC-4 Each message exists once: at most one transaction that publishes consumes it, or it is left once at the end.
 * ATOMIC-5 A transaction that publishes takes effect only if it acknowledges no two deliveries of the same message.
 * Otherwise a batching worker has published that message's result twice.
 * ATOMIC-6 A message that a successful commit has settled is not delivered to a worker that subscribes afterwards. A
 * subscription during a leader change of the message's queue may reach the former leader, and is exempt until that
 * change has ended.
 *
 * If both nodes of a pair have continued alone, a message that existed during the partition may exist twice, unless only
 * the winner has its queue. A commit of such a message may be partial if the outcome is unknown. A successful commit must
 * still be whole, and a rollback must still leave nothing.
 *
 * A commit that only acknowledges may be partial if its outcome is unknown and two nodes have failed soon after it.
 * It may be unstored if a disk was full while it ran.
 */
import type { FailureHistory } from '../checkers/failure-history.ts'
import type { World } from '../world/world.ts'
import { STREAMS } from './commit-plan.ts'

/** Two nodes fail in quick succession if both are down within this time after a commit. */
const SUCCESSION_MS = 5_000

export interface SimCommit {
  readonly id: number
  readonly published: SimMessage[]
  readonly acknowledged: SimMessage[]
  /** `open` until the commit is sent. */
  outcome: 'open' | 'committed' | 'rolledBack' | 'unknown'
  readonly followsMerge: boolean
  /** Each is infinite until the commit is sent, or its outcome is reported. */
  sentAtMs: number
  endedAtMs: number
}

export interface SimMessage {
  readonly id: string
  readonly queue: string
  readonly origin: SimCommit
  /** The transactions that have tried to remove the message. */
  readonly consumers: SimCommit[]
  isDelivered: boolean
  isLeft: boolean
}

export class CommitLedger {
  readonly counts = { commits: 0, committed: 0, rolledBack: 0, left: 0, repeatedInBatch: 0 }
  /** Both nodes of a pair may have served at the same time. */
  hasSplit = false
  hasMerged = false
  /** The queues without a replica on a node that has lost the partition. */
  winnerQueues: readonly string[] = []
  /** When the partition of a pair began. */
  cutAtMs = Number.POSITIVE_INFINITY
  readonly #world: World
  readonly #failures: FailureHistory
  readonly #messages = new Map<string, SimMessage>()
  /** The deliveries that break ATOMIC-6 unless the outcome of the partition allows them. */
  readonly #repeats = new Map<SimMessage, string>()

  constructor(world: World, failures: FailureHistory) {
    this.#world = world
    this.#failures = failures
  }

  begin(): SimCommit {
    this.counts.commits += 1
    return {
      id: this.counts.commits,
      published: [],
      acknowledged: [],
      outcome: 'open',
      followsMerge: this.hasMerged,
      sentAtMs: Number.POSITIVE_INFINITY,
      endedAtMs: Number.POSITIVE_INFINITY,
    }
  }

  publish(origin: SimCommit, queue: string): SimMessage {
    const id = `${origin.id}.${origin.published.length}.${queue}`
    const message = { id, queue, origin, consumers: [], isDelivered: false, isLeft: false }
    origin.published.push(message)
    this.#messages.set(id, message)
    return message
  }

  acknowledge(commit: SimCommit, message: SimMessage): void {
    commit.acknowledged.push(message)
    if (message.consumers.includes(commit)) this.counts.repeatedInBatch += 1
    else message.consumers.push(commit)
  }

  sent(commit: SimCommit): void {
    const ids = (messages: readonly SimMessage[]): string => messages.map(({ id }) => id).join()
    this.#world.note('commit', commit.id, ids(commit.published), 'acknowledges', ids(commit.acknowledged))
    commit.outcome = 'unknown'
    commit.sentAtMs = this.#world.nowMs
  }

  ended(commit: SimCommit, outcome: 'committed' | 'rolledBack'): void {
    this.#world.note(outcome, commit.id)
    commit.outcome = outcome
    commit.endedAtMs = this.#world.nowMs
    this.counts[outcome] += 1
  }

  delivered(body: string): SimMessage {
    const message = this.#messages.get(body.trimEnd()) ?? this.#world.fail(`message ${body} was never published`)
    this.#world.note('delivered', message.id)
    message.isDelivered = true
    return message
  }

  /** A message that a successful commit has settled must not reach a worker that subscribes afterwards. */
  checkDelivery(message: SimMessage, subscribedAtMs: number): void {
    const { id, consumers } = message
    const isBinding = (commit: SimCommit): boolean =>
      commit.outcome === 'committed' && commit.endedAtMs < subscribedAtMs && !this.#mayBeUnstored(commit)
    const commit = consumers.find(isBinding)
    if (commit === undefined || this.#failures.mayHaveFormerLeader(message.queue, subscribedAtMs)) return

    const problem = `ATOMIC-6: message ${id} is delivered again after commit ${commit.id}`
    if (this.#world.nowMs >= this.cutAtMs && this.#isExposedToPartition(message)) this.#repeats.set(message, problem)
    else this.#world.fail(problem)
  }

  /** The message is in its queue at the end. */
  left(body: string): void {
    const message = this.delivered(body)
    if (message.isLeft && !this.#mayRepeat(message))
      this.#world.fail(`ATOMIC-4: message ${message.id} is in its queue twice`)
    message.isLeft = true
    this.counts.left += 1
  }

  checkAll(): void {
    for (const [message, problem] of this.#repeats) if (!this.#mayRepeat(message)) this.#world.fail(problem)

    for (const message of this.#messages.values()) {
      const problem = lossOf(message) ?? this.#partialEffectOf(message) ?? this.#repeatOf(message)
      if (problem === undefined) continue
      const consumers = message.consumers.map(({ id, outcome }) => `${id} ${outcome}`)
      this.#world.fail(`${problem}: message ${message.id} (${message.origin.outcome}), acknowledged by [${consumers}]`)
    }
  }

  #isExact(message: SimMessage): boolean {
    return !this.hasSplit || !this.#isExposedToPartition(message)
  }

  #mayRepeat(message: SimMessage): boolean {
    return !this.#isExact(message) && !this.winnerQueues.includes(message.queue)
  }

  /** False for a message that was published after the merge, or removed before the cut. A stream removes no message. */
  #isExposedToPartition({ queue, origin, consumers }: SimMessage): boolean {
    const precedesCut = ({ outcome, endedAtMs }: SimCommit): boolean =>
      outcome === 'committed' && endedAtMs < this.cutAtMs
    const wasRemoved = !STREAMS.includes(queue) && precedesCut(origin) && consumers.some(precedesCut)
    return !origin.followsMerge && !wasRemoved
  }

  #partialEffectOf(message: SimMessage): string | undefined {
    if (!this.#isExact(message)) return undefined
    const { origin, consumers, isDelivered, isLeft } = message
    const mayBeGone = consumers.some((each) => hasEffect(each) || this.#mayHaveApplied(each)) || mayBeUndone(origin)

    if (isDelivered && !isLeft && !mayBeGone) return 'ATOMIC-3: removed by a partial commit'
    if (!isDelivered && hasEffect(origin)) return 'ATOMIC-2: missing from a commit'
    return undefined
  }

  #repeatOf(message: SimMessage): string | undefined {
    if (this.#mayRepeat(message)) return undefined
    const { consumers, isLeft } = message
    const effective = consumers.filter(this.#isExact(message) ? hasEffect : ({ outcome }) => outcome === 'committed')
    const publishing = effective.filter(({ published }) => published.length > 0)
    const acknowledgesTwice = ({ acknowledged }: SimCommit): boolean =>
      acknowledged.indexOf(message) !== acknowledged.lastIndexOf(message)
    const mustBeGone = effective.some((each) => !this.#mayBeUnstored(each))

    if (isLeft && mustBeGone) return 'ATOMIC-2: left after its acknowledgement'
    if (publishing.length > 1) return 'ATOMIC-4: consumed twice'
    if (publishing.some(acknowledgesTwice)) return 'ATOMIC-5: consumed twice by one commit'
    return undefined
  }

  /** Whether a commit with an unknown outcome, and without messages that show its effect, may have removed a message. */
  #mayHaveApplied(commit: SimCommit): boolean {
    const { outcome, published, acknowledged, sentAtMs } = commit
    if (outcome !== 'unknown' || published.length > 0) return false

    const mayBePartial =
      this.#failures.downCount(sentAtMs, sentAtMs + SUCCESSION_MS) >= 2 || this.#mayBeUnstored(commit)
    return mayBePartial || !acknowledged.some((message) => message.isLeft && this.#isExact(message))
  }

  /** On a full disk, a commit that publishes nothing becomes ordinary acknowledgements. */
  #mayBeUnstored({ published, sentAtMs, endedAtMs }: SimCommit): boolean {
    return published.length === 0 && this.#failures.had('fullDisk', sentAtMs, endedAtMs)
  }
}

/** The rules that also hold after both nodes of a pair have served. */
function lossOf({ origin, consumers, isDelivered, isLeft }: SimMessage): string | undefined {
  const mayHaveRemoved = ({ outcome }: SimCommit): boolean => outcome === 'committed' || outcome === 'unknown'
  const mayBeGone = consumers.some(mayHaveRemoved) || mayBeUndone(origin)

  if (isDelivered && origin.outcome === 'rolledBack') return 'ATOMIC-1: delivered after a rollback'
  if (isDelivered && origin.outcome === 'open') return 'ATOMIC-1: delivered without a commit'
  if (!isDelivered && origin.outcome === 'committed') return 'ATOMIC-2: missing from a successful commit'
  if (isDelivered && !isLeft && !mayBeGone) return 'ATOMIC-3: removed without a commit'
  return undefined
}

/** ATOMIC-3: an unconfirmed commit of one message alone. */
function mayBeUndone({ outcome, published, acknowledged }: SimCommit): boolean {
  return outcome === 'unknown' && published.length === 1 && acknowledged.length === 0
}

function hasEffect({ outcome, published }: SimCommit): boolean {
  return outcome === 'committed' || published.some(({ isDelivered }) => isDelivered)
}
