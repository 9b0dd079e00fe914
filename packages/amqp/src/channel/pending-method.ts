/**
 * The method that a channel is carrying out, and what it rests on: it is tried again where that was not certain. Publishes and
 * settlements come here only when they have to look again.
 *
 * C2 A 403 or 404 that rests on the local metadata alone is not answered, and a message is not dropped or returned for want of a
 *    queue: the method is carried out once more behind a barrier. So what one node has declared exists on the next. Where
 *    nobody can confirm that a thing is not there, whatever rests on that is refused, not answered ok.
 * C4 An owner that the cluster takes for running but that does not answer is tried again for a few seconds.
 */

import { AmqpError, ReplyCode } from '@warren/codec'
import type { Command, CommandOk } from '@warren/model'
import { answer, doubted } from '../errors/cluster-answers.ts'
import { OwnerAway, operationTimedOut } from '../errors/queue-errors.ts'
import type { ChannelScope } from './channel-scope.ts'

/** A little longer than a dead node takes to be noticed; then its queues are down, and the answer is certain. */
const OWNER_WAIT_MS = 3_000
const OWNER_RETRY_MS = 100
/** Done already where the thing is not there. */
const REMOVALS: ReadonlySet<Command['kind']> = new Set(['unbind', 'deleteExchange'])

export class PendingMethod {
  /** As `ChannelScope` has it. */
  doubt: string | undefined = undefined
  readonly #scope: ChannelScope
  /** Carries it out from the beginning. */
  #again: (() => void) | undefined = undefined
  /** When the owner of its queue is waited for no longer; undefined before the first try. */
  #ownerDeadlineMs: number | undefined = undefined
  /** Carries it out once more; undefined when the metadata has been refreshed for it. */
  #retry: (() => void) | undefined = undefined

  constructor(scope: ChannelScope) {
    this.#scope = scope
  }

  /** The next method is `run`, which is yet to be attempted. */
  take(run: () => void): void {
    this.doubt = undefined
    this.#retry = run
    this.#again = run
    this.#ownerDeadlineMs = undefined
  }

  /** It waits for nothing any more. */
  letGo(): void {
    this.#retry = undefined
    this.#again = undefined
  }

  /** Runs `action`, the method or the rest of it. Throws the error that ends the channel or the connection, once that is certain. */
  attempt(action: () => void): void {
    try {
      action()
    } catch (error) {
      if (error instanceof OwnerAway) {
        this.#awaitOwner(error)
        return
      }
      if (this.#asksOutside(error)) return
      const retry = this.#retry
      const isPerhapsStale =
        error instanceof AmqpError && (error.code === ReplyCode.notFound || error.code === ReplyCode.accessRefused)
      if (retry === undefined || !isPerhapsStale) throw doubted(error, this.doubt)
      this.refresh(retry) // C2
    }
  }

  /** As `ChannelScope` has it, and so the next two. */
  change(command: Command, subject: string, done: (outcome: CommandOk) => void, abandoned?: () => void): void {
    const scope = this.#scope
    const service = scope.broker.metadata
    const known = service.metadata.evaluate(command)
    if (known !== undefined) {
      if (this.#retry !== undefined) this.refresh(() => this.change(command, subject, done, abandoned))
      else if (this.doubt !== undefined && REMOVALS.has(command.kind)) throw operationTimedOut(subject, this.doubt)
      else this.whenSeen(subject, () => answer(known, subject, done), abandoned)
      return
    }
    this.#retry = undefined // The outcome of a proposal is as fresh as can be.
    scope.begin()
    service.propose(command, (outcome) => scope.finish(() => answer(outcome, subject, done), abandoned))
  }

  refresh(action: () => void): void {
    const scope = this.#scope
    this.#retry = undefined
    scope.begin()
    // Without a majority the local replica is all there is to answer from: it knows what is there, not what is not.
    scope.broker.metadata.confirmAbsence((error) => {
      this.doubt = error?.text
      const { rights } = scope.host.principal
      if (rights === undefined) scope.finish(action)
      else rights.settle(() => scope.finish(action))
    })
  }

  whenSeen(subject: string, action: () => void, abandoned?: () => void): void {
    const scope = this.#scope
    scope.begin()
    scope.broker.metadata.whenSeen((error) => {
      scope.finish(() => {
        if (error !== undefined) throw operationTimedOut(subject, error.text)
        action()
      }, abandoned)
    })
  }

  /** A backend outside of the cluster has not been asked yet: the method waits for its answer. It may need several. */
  #asksOutside(error: unknown): boolean {
    const scope = this.#scope
    const { rights } = scope.host.principal
    const again = this.#again
    const isRefused = error instanceof AmqpError && error.code === ReplyCode.accessRefused
    if (!isRefused || again === undefined || rights?.isUnsettled !== true) return false
    scope.begin()
    rights.settle(() => scope.finish(again))
    return true
  }

  /** C4: tries the method again in a moment, as long as the owner may still come back. */
  #awaitOwner(error: OwnerAway): void {
    const scope = this.#scope
    const { clock, timers } = scope.broker
    const again = this.#again
    const nowMs = clock.nowMs()
    this.#ownerDeadlineMs ??= nowMs + OWNER_WAIT_MS
    if (again === undefined || nowMs >= this.#ownerDeadlineMs) throw error.amqpError
    scope.begin()
    timers.after(OWNER_RETRY_MS, () => scope.finish(again))
  }
}
