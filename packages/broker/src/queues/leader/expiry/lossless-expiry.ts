/**
 * Ends an unused queue whose `x-expires-strategy` is `dead-letter` or `when-empty` (decision 0070).
 *
 *   the lease ends -> dead-letter a batch, or wait -> ... -> seal -> the last dead letter is safe -> propose the deletion
 *
 * EXPIRY-1 The deletion is proposed only while the queue has no message in any state, and no commit has a part in it.
 * EXPIRY-2 The queue is sealed from its last batch until it is deleted or used again: it refuses every publish. So no
 * message arrives after EXPIRY-1 was checked, and steady publishers cannot keep the queue alive.
 * EXPIRY-3 A publish or commit that was routed to the queue, and arrives after the deletion, fails too.
 * EXPIRY-4 A deletion that was proposed under the strategy `drop` has no effect once the queue has another strategy.
 * EXPIRY-5 With `dead-letter`, an expired message that reaches no queue waits, and so does the deletion.
 * EXPIRY-6 A standby site applies a deletion at once. So the deletion waits until that site has everything that was
 * confirmed before the queue became empty, which includes the dead-lettered messages.
 * EXPIRY-7 Staged messages arrive after their commit's part has ended. So the deletion also waits until the commit queue
 * has released those that it had when the queue became empty.
 * EXPIRY-8 A message that has expired only with its queue is never dropped for lack of a target. It becomes ready again
 * if the queue loses its strategy or its dead-letter exchange, and for the next leader and in a backup it is ready.
 * Its TTL and the length limits then apply to it again.
 * EXPIRY-9 Such messages also become ready again when a client subscribes, gets or declares. Deliveries wait briefly for
 * the attempts that are under way, so that the order is kept.
 * EXPIRY-10 They are not sent to a retry queue, which would return them after the deletion and so drop them.
 * EXPIRY-11 A message that waits for the queue in the vhost's schedule counts as one of its messages. The queue is neither
 * sealed nor deleted until the schedule's leader has reported that it has none.
 * EXPIRY-12 Such a message is confirmed only after it has been stored and then announced to the queue, which voids an
 * earlier report. The announcement fails once the deletion has been proposed.
 *
 * Each step sets a short lease for the next one, so a use of the queue ends the expiry by renewing the lease. Nothing is
 * stored: after a restart or a failover, the period starts again, and DELETE-1 voids the earlier leader's proposal.
 */

import { assert, assertNever, type Timers } from '@warren/kernel'
import { awaitsEmptying, type QueueRecord } from '@warren/model'
import type { QueueMachine } from '@warren/queue'
import type { LocalRequest } from '../../../queue-operations.ts'
import { Wait, type WaitEndings } from '../../../wait.ts'
import type { QueuePump } from '../pump/queue-pump.ts'
import type { QueueTimes } from '../pump/queue-times.ts'
import { type CheckDependencies, DeletionCheck, ScheduleWatch } from './deletion-check.ts'

/** The most messages that wait for the dead-letter targets. The others stay available to a consumer that returns. */
const BATCH_MESSAGES = 1_024
/** About the time in which the targets confirm a batch. */
const STEP_MS = 10
/** The interval of the checks while the queue waits for a client or for a blocked target. */
const WAIT_MS = 1_000
/** A commit that takes more steps waits for a failed node, so the queue accepts publishes again meanwhile. */
const COMMIT_STEPS_MAX = 100
const CHECK_STEP_MS = 100
/** Likewise for EXPIRY-6 and EXPIRY-7. A healthy standby site takes about a second. */
const CHECK_STEPS_MAX = 30

interface ExpiringQueue {
  readonly record: QueueRecord
  readonly machine: QueueMachine<LocalRequest>
  readonly pump: Pick<QueuePump, 'blockedDeadLetterCount' | 'scheduleFlush' | 'recallExpired' | 'sliced' | 'isStopped'>
  readonly consumerRegistry: { readonly userCount: number }
  readonly isClosed: boolean
  readonly hasCommits: boolean
  readonly hasPendingChanges: boolean
}

/** As in `QueueDeletion`. */
interface Deletion {
  readonly isUnderWay: boolean
  expired(failed: () => void, cause: 'expiredEmpty'): void
}

type PauseEnd = 'fulfilled' | 'timedOut'
/** EXPIRY-9. The wait holds the queue's deliveries. */
const PAUSE_ENDINGS: WaitEndings<ExpiringQueue, PauseEnd> = { fulfilled: resumeDeliveries, timedOut: resumeDeliveries }

type Step = 'awaitEmptying' | 'wait' | 'deadLetter' | 'awaitCommits' | 'delete'

/** The time until a queue that `awaitsEmptying`, or waits for a stalled standby site, is checked again. */
export function emptyingCheckMs({ settings }: QueueRecord): number {
  return Math.max(settings.expiresMs ?? 0, WAIT_MS)
}

export class LosslessExpiry {
  #phase: 'open' | 'lastBatch' | 'proposed' = 'open'
  #commitSteps = 0
  #check: DeletionCheck | undefined = undefined
  #checkSteps = 0
  readonly #dependencies: CheckDependencies
  readonly #queue: ExpiringQueue
  readonly #deletion: Deletion
  readonly #schedule: ScheduleWatch
  readonly #times: QueueTimes
  readonly #timers: Timers
  /** EXPIRY-9. Attempts from before the client's return are under way. */
  #isRecalling = false
  /** A batch has expired since the last recall. */
  #hasBatch = false

  constructor(
    queue: ExpiringQueue,
    deletion: Deletion,
    dependencies: CheckDependencies & { readonly times: QueueTimes; readonly timers: Timers },
  ) {
    this.#dependencies = dependencies
    this.#queue = queue
    this.#deletion = deletion
    this.#schedule = new ScheduleWatch(dependencies)
    this.#times = dependencies.times
    this.#timers = dependencies.timers
  }

  /** EXPIRY-2. A new consumer does not renew the lease, but it ends the expiry too. */
  get isSealed(): boolean {
    return this.#phase === 'proposed' || (this.#phase === 'lastBatch' && this.#queue.consumerRegistry.userCount === 0)
  }

  /** The queue must not fall asleep, because it would forget the check. */
  get isChecking(): boolean {
    return this.#check !== undefined || this.#schedule.isActive
  }

  /** The lease has been renewed. A proposed deletion cannot be withdrawn. */
  interrupt(): void {
    this.#check = undefined
    this.#schedule.forget()
    this.#unseal()
  }

  /** EXPIRY-12. Returns false if it is too late. The lease stays, so that publishers cannot delay the dead-lettering. */
  expectMessage(): boolean {
    this.interrupt()
    return this.#phase !== 'proposed'
  }

  /** A client uses the queue again, so the messages that expired with it become ready. */
  clientReturned(): void {
    const { pump } = this.#queue
    if (!this.#hasBatch) return
    this.#hasBatch = false
    const isComplete = pump.recallExpired(BATCH_MESSAGES)
    if (isComplete) return

    pump.sliced.block()
    this.#recallLater(new Wait(this.#queue, PAUSE_ENDINGS), 0)
  }

  #recallLater(pause: Wait<ExpiringQueue, PauseEnd>, waitedMs: number): void {
    this.#isRecalling = true
    this.#timers.after(pause.hasEnded ? CHECK_STEP_MS : STEP_MS, () => {
      this.#isRecalling = false
      const isComplete = this.#queue.pump.recallExpired(BATCH_MESSAGES)
      if (!isComplete) this.#recallLater(pause, waitedMs + STEP_MS)
      if (isComplete) pause.end('fulfilled')
      else if (waitedMs >= WAIT_MS) pause.end('timedOut')
    })
  }

  #unseal(): void {
    if (this.#phase === 'lastBatch') this.#phase = 'open'
  }

  /** The lease has ended, and the queue has no consumer. */
  proceed(): void {
    const { record, machine, pump } = this.#queue
    const step = this.#nextStep()
    this.#unseal()
    if (!this.#queue.hasCommits) this.#commitSteps = 0

    // EXPIRY-11. A report is not kept through a long wait, because a publish without confirms is not announced.
    const isWaiting = step === 'awaitEmptying' || step === 'wait'
    if (isWaiting) this.#schedule.forget()
    const schedule = isWaiting ? 'pending' : this.#schedule.poll(record)
    const maySeal = schedule === 'clear'

    switch (step) {
      case 'awaitEmptying':
        this.#checkAgainLater()
        break
      case 'wait':
        this.#times.setLease(record.uid, WAIT_MS)
        break
      case 'deadLetter':
        assert(machine.endings.isDeadLettering, 'EXPIRY-1: the expired messages stay until their targets have them')
        machine.expireBacklog(BATCH_MESSAGES - machine.endings.table.size)
        this.#hasBatch = true
        pump.scheduleFlush()
        // The queue refuses publishes from its last batch on.
        if (maySeal && this.#waitingCount + machine.unackedCount === 0) this.#phase = 'lastBatch'
        this.#times.setLease(record.uid, STEP_MS)
        break
      case 'awaitCommits':
        this.#commitSteps += 1
        if (maySeal) this.#phase = 'lastBatch'
        this.#times.setLease(record.uid, STEP_MS)
        break
      case 'delete':
        if (schedule === 'clear') this.#deleteAfterCheck()
        else if (schedule === 'awaited') this.#checkAgainLater()
        else this.#times.setLease(record.uid, CHECK_STEP_MS)
        break
      default:
        assertNever(step)
    }
  }

  /** The queue may fall asleep meanwhile. */
  #checkAgainLater(): void {
    const { record } = this.#queue
    this.#check = undefined
    this.#schedule.forget()
    this.#times.setLease(record.uid, emptyingCheckMs(record))
  }

  /** EXPIRY-6, EXPIRY-7. A check that a message has outdated runs to its end, so that an outage seals the queue only once. */
  #deleteAfterCheck(): void {
    const { record, machine } = this.#queue
    if (this.#dependencies.standbyProgress.isStalledFor(record)) {
      this.#checkAgainLater()
      return
    }

    const isOutdated = this.#check?.queueIndex !== machine.lastIndex
    if (this.#check === undefined || (isOutdated && this.#check.hasPassed(record))) {
      this.#check = new DeletionCheck(machine.lastIndex, this.#dependencies)
      this.#checkSteps = 0
    }

    this.#check.poll(record)
    if (this.#check.hasPassed(record) && this.#check.queueIndex === machine.lastIndex) {
      this.#proposeDeletion()
      return
    }

    this.#checkSteps += 1
    const isBrief = this.#checkSteps <= CHECK_STEPS_MAX
    if (!isBrief) this.#check.reportDelay(record)
    if (isBrief && !awaitsEmptying(record)) this.#phase = 'lastBatch'
    this.#times.setLease(record.uid, isBrief ? CHECK_STEP_MS : WAIT_MS)
  }

  #proposeDeletion(): void {
    this.#check = undefined
    this.#schedule.forget()
    this.#phase = 'proposed'
    const failed = (): void => {
      const { uid, settings } = this.#queue.record
      this.#phase = 'open'
      this.#times.setLease(uid, settings.expiresMs)
    }
    this.#deletion.expired(failed, 'expiredEmpty')
  }

  #nextStep(): Step {
    const { record, machine, pump, hasPendingChanges } = this.#queue
    if (this.#phase === 'proposed' || this.#deletion.isUnderWay) return 'wait'
    if (this.#isRecalling) return 'wait'
    if (hasPendingChanges || pump.blockedDeadLetterCount > 0) return 'wait'

    // EXPIRY-1. A message from basic.get may be unacknowledged, although the queue has no consumer.
    const backlogCount = this.#waitingCount + machine.endings.table.size
    if (backlogCount > 0) return awaitsEmptying(record) ? 'awaitEmptying' : 'deadLetter'
    if (machine.unackedCount > 0) return 'wait'
    if (!this.#queue.hasCommits) return 'delete'
    return awaitsEmptying(record) || this.#commitSteps >= COMMIT_STEPS_MAX ? 'wait' : 'awaitCommits'
  }

  get #waitingCount(): number {
    const { readyCount, delayed } = this.#queue.machine
    return readyCount + delayed.size
  }
}

function resumeDeliveries({ pump, isClosed }: ExpiringQueue): void {
  if (isClosed || pump.isStopped) return
  pump.sliced.unblock()
  pump.scheduleFlush()
}
