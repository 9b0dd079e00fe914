/**
 * Disconnects a primary node's clients while a switchover is in the phase `paused`.
 *
 *   serving -> confirming -> closing -> paused, and back to serving from any of them if the switchover is cancelled
 *
 * QUIESCE-1 A node reports itself paused only when it has no connection left and accepts none. Every confirm that it has
 * sent therefore precedes its next mark.
 * QUIESCE-2 A node stops reading from its clients before it closes their connections, and sends the outstanding confirms
 * in between. A publisher that repeats its unconfirmed messages at the other site then creates no duplicates.
 * QUIESCE-3 Only a cancellation ends the pause. After the switchover has finished, the node stays paused until it has
 * restarted as a standby member.
 */
import { assert, type Timer } from '@warren/kernel'
import type { Dependencies } from '../interfaces/dependencies.ts'

const POLL_MS = 50
/** For the publishes and commits that `hasUnconfirmed` does not see, because they were read but not handled yet. */
const CONFIRMING_MS_MIN = 200
/** A queue without a leader may never confirm. */
const CONFIRMING_MS_MAX = 2_000
/** For a client to answer the close. */
const CLOSING_MS_MAX = 1_000

/** The clients of a node. The methods are called in this order, and `resume` may follow any of them. */
export interface PausableClients {
  /** Refuses new connections, and stops reading from the others. */
  stopInput(): void
  hasUnconfirmed(): boolean
  /** Closes the connections as their protocols prescribe. */
  close(): void
  readonly connectionCount: number
  /** Destroys the remaining connections, and refuses the node's own publishes, such as dead-lettered messages. */
  seal(): void
  resume(): void
}

export class ClientPause {
  readonly #clients: PausableClients
  readonly #dependencies: Dependencies
  #state: 'serving' | 'confirming' | 'closing' | 'paused' = 'serving'
  #timer: Timer | undefined = undefined

  constructor(clients: PausableClients, dependencies: Dependencies) {
    this.#clients = clients
    this.#dependencies = dependencies
  }

  get isServing(): boolean {
    return this.#state === 'serving'
  }

  /** Whether no connection is left, so that every confirm precedes the next mark. */
  get isPaused(): boolean {
    return this.#state === 'paused' && this.#clients.connectionCount === 0
  }

  /** Call it whenever the sites may have changed. */
  follow(): void {
    const { cluster, self } = this.#dependencies
    const { current: metadata } = cluster
    // After a finished switchover the node stays paused until it restarts.
    const hasFinished = metadata.member(self)?.isStandby === true
    const mustPause = metadata.sites.switchover?.phase === 'paused' || hasFinished
    if (mustPause && this.isServing) this.#pause()
    else if (!mustPause && !this.isServing) this.#resume()
  }

  stop(): void {
    this.#timer?.cancel()
  }

  /** Sends the outstanding confirms before it closes the connections, so that publishers repeat nothing. */
  #pause(): void {
    const clients = this.#clients
    this.#dependencies.log.warn('node paused for a change of the primary site: closing client connections')
    this.#state = 'confirming'
    clients.stopInput()

    const isConfirmed = (waitedMs: number): boolean => waitedMs >= CONFIRMING_MS_MIN && !clients.hasUnconfirmed()
    this.#waitUntil(isConfirmed, CONFIRMING_MS_MAX, () => this.#close())
  }

  #close(): void {
    assert(this.#state === 'confirming', 'QUIESCE-2: the input stops before the connections close')
    const clients = this.#clients
    this.#state = 'closing'
    clients.close()

    const isClosed = (): boolean => clients.connectionCount === 0
    this.#waitUntil(isClosed, CLOSING_MS_MAX, () => {
      assert(this.#state === 'closing', 'QUIESCE-1: the connections close before the node counts as paused')
      this.#state = 'paused'
      clients.seal()
    })
  }

  #resume(): void {
    this.#dependencies.log.info('switchover cancelled: accepting client connections')
    this.#state = 'serving'
    this.#timer?.cancel()
    this.#clients.resume()
  }

  #waitUntil(isDone: (waitedMs: number) => boolean, waitMsMax: number, then: () => void): void {
    const { clock, timers } = this.#dependencies
    const sinceMs = clock.nowMs()
    const check = (): void => {
      const waitedMs = clock.nowMs() - sinceMs
      if (waitedMs >= waitMsMax || isDone(waitedMs)) then()
      else this.#timer = timers.after(POLL_MS, check)
    }
    this.#timer = timers.after(POLL_MS, check)
  }
}
