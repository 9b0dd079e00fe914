/**
 * Advances a switchover. Its state is in the metadata, so any Raft leader continues where another has stopped.
 *
 * SWITCH-1 The pause begins only after a round that began in the phase `copying` is complete, so that clients wait for
 * the last few messages and never for a first copy.
 * SWITCH-2 The switchover finishes only after a round is complete that began when all primary nodes were paused. The
 * standby site then has every confirmed message, and every settlement of a client.
 * SWITCH-3 Unless it is forced, the switchover is cancelled if a non-durable queue has messages once the clients are
 * disconnected. The check before it began does not cover messages that were published since.
 * SWITCH-4 Every primary node cancels a pause that it has observed for too long. That needs neither the standby site,
 * nor a round, nor the same Raft leader throughout.
 * SWITCH-5 Before each of the two steps, every standby member verifies its copies (`CopyVerifier`). The backlog is thus
 * read while clients are served, and the pause waits only for the messages that have arrived since.
 * SWITCH-6 Before it begins and before each of the two steps, every standby member shows that it can open its client
 * listeners. After the last step, the old site could no longer take over again.
 */
import { assert, type Timer } from '@warren/kernel'
import type { AdvanceSwitchover, Switchover } from '@warren/model'
import type { Dependencies } from '../interfaces/dependencies.ts'
import type { RoundResult } from '../rounds/round-runner.ts'
import type { SiteLoad } from './switchover-plan.ts'

/** A pause normally takes two seconds. This allows for the failure of a node in it. */
export const PAUSE_MS_MAX = 30_000
const CANCEL_RETRY_MS = 1_000

type Step = Pick<AdvanceSwitchover, 'step' | 'reason'>

interface SwitchoverDriverOptions extends Dependencies {
  siteLoad(): Promise<SiteLoad>
  /** Undefined while a standby member does not answer, or has an alarm. */
  listenerProblems(): Promise<readonly string[] | undefined>
  /** Whether a dry run finds durable queues that would be deleted, or queues that would reject every publish. */
  hasQueuesAtRisk(): Promise<boolean>
  isSiteVerified(begunAt: number): Promise<boolean>
}

export class SwitchoverDriver {
  readonly #options: SwitchoverDriverOptions
  /** A step is being prepared or proposed. If it fails, a later round repeats it. */
  #isAdvancing = false
  /** Whether the latest round allows the next step. */
  #isDue = false
  #deadline: { readonly begunAt: number; timer: Timer } | undefined = undefined
  #isStopped = false

  constructor(options: SwitchoverDriverOptions) {
    this.#options = options
  }

  /** Call it whenever the sites may have changed. SWITCH-4 */
  follow(): void {
    const { switchover } = this.#options.cluster.current.sites
    const begunAt = switchover?.phase === 'paused' ? switchover.begunAt : undefined
    if (begunAt === this.#deadline?.begunAt) return

    this.#deadline?.timer.cancel()
    this.#deadline = undefined
    if (begunAt !== undefined) this.#cancelAfter(begunAt, PAUSE_MS_MAX)
  }

  stop(): void {
    this.#isStopped = true
    this.#deadline?.timer.cancel()
  }

  /** On the Raft leader. The rounds of a series have all begun in the same phase of the same attempt. */
  roundEnded({ sites: { switchover }, complete, isCompleteWhilePaused }: RoundResult): void {
    if (switchover === undefined) return
    this.#isDue = switchover.phase === 'copying' ? complete !== undefined : isCompleteWhilePaused
    if (this.#isDue && !this.#isAdvancing) void this.#advance(switchover)
  }

  async #advance(switchover: Switchover): Promise<void> {
    assert(this.#isDue, 'SWITCH-1, SWITCH-2: a step follows a complete round')
    this.#isAdvancing = true
    const step = await this.#nextStep(switchover)
    if (step !== undefined && !this.#isStopped) await this.#propose(switchover.begunAt, step)
    this.#isAdvancing = false
  }

  async #nextStep({ begunAt, phase, isForced }: Switchover): Promise<Step | undefined> {
    const isVerified = await this.#options.isSiteVerified(begunAt)
    if (!isVerified) return undefined

    const problems = await this.#options.listenerProblems()
    if (problems === undefined) return undefined
    if (problems.length > 0) {
      this.#options.log.error('the standby site cannot serve clients: cancelling the switchover', { problems })
      return { step: 'cancel', reason: 'cannotServe' } // After the last step, the old site could not take over again.
    }

    // Definitions can change during a long copy, and the pause is the first step that deletes anything.
    const isAtRisk = phase === 'copying' && !isForced && (await this.#options.hasQueuesAtRisk())
    if (isAtRisk) return { step: 'cancel', reason: 'queuesAtRisk' }
    if (!this.#isDue) return undefined // The standby site has fallen behind during the verification.

    if (phase === 'copying') return { step: 'pause' }
    if (isForced) return { step: 'finish' }

    // The check before the switchover does not cover the messages that were published since.
    const { nonDurableMessages, unresponsive } = await this.#options.siteLoad()
    if (nonDurableMessages > 0) return { step: 'cancel', reason: 'nonDurableMessages' }
    return unresponsive.length === 0 ? { step: 'finish' } : undefined
  }

  #cancelAfter(begunAt: number, delayMs: number): void {
    const cancel = async (): Promise<void> => {
      await this.#propose(begunAt, { step: 'cancel', reason: 'timeout' })
      const isStillPaused = this.#deadline?.begunAt === begunAt && !this.#isStopped
      if (isStillPaused) this.#cancelAfter(begunAt, CANCEL_RETRY_MS)
    }
    this.#deadline = { begunAt, timer: this.#options.timers.after(delayMs, () => void cancel()) }
  }

  /** The callers read the outcome from the metadata. */
  #propose(begunAt: number, step: Step): Promise<void> {
    const { cluster, log } = this.#options
    log.info('switchover step proposed', step)
    return new Promise((resolve) => cluster.propose({ kind: 'advanceSwitchover', begunAt, ...step }, () => resolve()))
  }
}
