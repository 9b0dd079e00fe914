/**
 * Has the standby members read their copies back from disk during a switchover. Nothing else reads a standby replica, so
 * damage would otherwise be found only after the former leader had followed the new one, and given up its intact copy.
 *
 * A member reads in passes, one read at a time and with a slice of the scheduler for each. The first pass of an attempt
 * reads everything, and each later one only the new data.
 *
 * COPYCHECK-1 A member answers yes only for a pass that began after the question, found nothing to repair, and ended within
 * `PASS_MS_MAX`. A longer pass continues after the answer. So a yes also means that the next pass will be short.
 * COPYCHECK-2 A member answers only in the incarnation that the rounds have seen. A restart can drop a damaged message, which
 * no pass would then miss.
 */
import type { StandbyStore } from '@warren/broker'
import { answerPeers, askPeer, jsonObject, type RequestType } from '@warren/cluster'
import { assert, errorMessage, type Incarnation, ok } from '@warren/kernel'
import type { Dependencies } from '../interfaces/dependencies.ts'
import type { Obstacle } from '../interfaces/status.ts'

/** A third of the time that the pause may take. It allows one read for each of many thousand active streams. */
export const PASS_MS_MAX = 10_000

interface VerifyQuestion {
  /** As in `Switchover`. */
  readonly begunAt: number
  /** The incarnation of the member that is asked. */
  readonly incarnation: Incarnation
}

interface VerifyAnswer {
  readonly isVerified: boolean
  /** The member's latest pass has found something to repair, or to read again. */
  readonly hasFailed: boolean
}

const VERIFY: RequestType<VerifyQuestion, VerifyAnswer> = {
  name: 'standbyVerify',
  question: jsonObject(({ begunAt, incarnation }) => [begunAt, incarnation].every(Number.isSafeInteger)),
  answer: jsonObject(({ isVerified }) => typeof isVerified === 'boolean'),
  timeoutMs: PASS_MS_MAX + 2_000,
}

export interface CopyVerifierOptions extends Dependencies {
  readonly stores: readonly StandbyStore[]
  /** Resolves when the scheduler allows another slice of work. */
  nextSlice(): Promise<void>
}

/** This member's progress in one switchover. */
interface Attempt {
  readonly begunAt: number
  readonly verifications: readonly ReturnType<StandbyStore['verification']>[]
  readBytes: number
  /** The result of the latest pass. */
  isIntact: boolean | undefined
}

export class CopyVerifier {
  readonly #options: CopyVerifierOptions
  #attempt: Attempt | undefined = undefined
  /** On the Raft leader: the result of the latest question to the standby members. */
  #asked: { readonly begunAt: number; readonly obstacle: Obstacle | undefined } | undefined = undefined
  #isReading = false
  #isStopped = false

  constructor(options: CopyVerifierOptions) {
    this.#options = options
    answerPeers(options.cluster, VERIFY, (question, respond) => {
      void this.#answer(question).then((isVerified) => {
        const hasFailed = this.#attempt?.begunAt === question.begunAt && this.#attempt.isIntact === false
        respond(ok({ isVerified, hasFailed }))
      })
    })
  }

  stop(): void {
    this.#isStopped = true
  }

  /** On the Raft leader. Asks every standby member. */
  async isSiteVerified(begunAt: number): Promise<boolean> {
    const { cluster } = this.#options
    const members = [...cluster.current.standbyMembers()]
    const answers = await Promise.all(
      members.map(
        ({ id, incarnation }) =>
          new Promise<VerifyAnswer | undefined>((resolve) =>
            askPeer(cluster, id, VERIFY, { begunAt, incarnation }, (answer) =>
              resolve(answer.ok ? answer.value : undefined),
            ),
          ),
      ),
    )

    const names = members.map(({ name }) => name)
    const unverified = names.filter((_, position) => answers[position]?.isVerified !== true)
    const failed = names.filter((_, position) => answers[position]?.hasFailed === true)
    const obstacle: Obstacle =
      failed.length > 0 ? { kind: 'repairing', nodes: failed } : { kind: 'verifying', nodes: unverified }
    const isVerified = unverified.length === 0
    this.#asked = { begunAt, obstacle: isVerified ? undefined : obstacle }
    return isVerified
  }

  /** On the Raft leader. The standby members for which the switchover in progress waits. */
  get obstacle(): Obstacle | undefined {
    const asked = this.#asked
    return asked !== undefined && this.#isInProgress(asked.begunAt) ? asked.obstacle : undefined
  }

  async #answer({ begunAt, incarnation }: VerifyQuestion): Promise<boolean> {
    const { timers } = this.#options
    // A restart can drop a damaged message, which no pass would then miss.
    if (incarnation !== this.#options.incarnation) return false
    if (this.#isReading || !this.#isInProgress(begunAt)) return false

    const attempt = this.#attempt?.begunAt === begunAt ? this.#attempt : this.#begin(begunAt)
    return new Promise((resolve) => {
      const deadline = timers.after(PASS_MS_MAX, () => resolve(false))
      void this.#pass(attempt).then((isIntact) => {
        deadline.cancel()
        resolve(isIntact)
      })
    })
  }

  #isInProgress(begunAt: number): boolean {
    return !this.#isStopped && this.#options.cluster.current.sites.switchover?.begunAt === begunAt
  }

  #begin(begunAt: number): Attempt {
    const { stores, log } = this.#options
    log.info('switchover: verifying the messages on disk')
    const verifications = stores.map((store) => store.verification())
    this.#attempt = { begunAt, verifications, readBytes: 0, isIntact: undefined }
    return this.#attempt
  }

  async #pass(attempt: Attempt): Promise<boolean> {
    assert(!this.#isReading, 'COPYCHECK-1: a pass begins only after the previous one has ended')
    const { log } = this.#options
    this.#isReading = true
    const isIntact = await this.#readAll(attempt).catch((error: unknown) => {
      log.error('switchover: verifying the messages on disk failed: retrying', { reason: errorMessage(error) })
      return false
    })
    this.#isReading = false

    const isNews = isIntact !== attempt.isIntact && this.#isInProgress(attempt.begunAt)
    attempt.isIntact = isIntact
    if (isNews && isIntact) log.info('switchover: the messages on disk are intact', { bytes: attempt.readBytes })
    else if (isNews) log.warn('switchover: messages on disk are damaged or were rewritten: waiting for intact copies')
    return isIntact
  }

  /** Returns false as soon as the switchover has ended. */
  async #readAll(attempt: Attempt): Promise<boolean> {
    let isIntact = true
    for (const verification of attempt.verifications) {
      const pass = verification.pass()
      let step = await pass.next()
      while (step.done !== true) {
        attempt.readBytes += step.value
        await this.#options.nextSlice()
        step = await (this.#isInProgress(attempt.begunAt) ? pass.next() : pass.return(false))
      }

      if (!this.#isInProgress(attempt.begunAt)) return false
      isIntact &&= step.value
    }
    return isIntact
  }
}
