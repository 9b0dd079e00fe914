/**
 * Decides when to send a heartbeat and when a client is dead. One timer calls it for all connections, so times are only
 * as exact as its tick. As in RabbitMQ, a heartbeat is sent after half the timeout without output. Each protocol
 * sets how long its clients may send nothing.
 */

export type LivenessOutcome = 'nothing' | 'heartbeatDue' | 'peerDead' | 'deadlinePassed'

interface LivenessInput {
  readonly nowMs: number
  /** How long this process was stalled since the last tick, which does not count against the client. */
  readonly stallMs: number
  /** Whether bytes were received, or sent, since the last tick. */
  readonly hasReceived: boolean
  readonly hasSent: boolean
  /** The broker is not reading, so missing heartbeats mean nothing. */
  readonly isReadingPaused: boolean
}

/** A timer may fire slightly early, which must not postpone a heartbeat by a whole tick. */
const TICK_TOLERANCE_MS = 50

/**
 * RabbitMQ checks for input once per heartbeat timeout, and closes a connection at the second check without any, which is
 * after two to three timeouts. A worker that sends no heartbeats during a job depends on the longer time.
 */
export const MISSED_HEARTBEAT_TIMEOUTS = 3

export class Liveness {
  #receiveMs = 0
  #sendMs = 0
  #receivedAtMs: number
  #sentAtMs: number
  #checkedAtMs: number
  #deadlineAtMs: number | undefined

  /** `deadlineMs` is the handshake timeout. */
  constructor(nowMs: number, deadlineMs: number) {
    this.#receivedAtMs = nowMs
    this.#sentAtMs = nowMs
    this.#checkedAtMs = nowMs
    this.#deadlineAtMs = nowMs + deadlineMs
  }

  /** The longest time without input from the client, and the heartbeat timeout of the broker's output. 0 disables one. */
  setHeartbeats(receiveSeconds: number, sendSeconds: number): void {
    this.#receiveMs = receiveSeconds * 1000
    this.#sendMs = sendSeconds * 1000
  }

  /** The client has closed and need not send heartbeats, but it still expects them until it has its response. */
  ignoreSilence(): void {
    this.#receiveMs = 0
  }

  /** Replaces the deadline; undefined removes it. */
  setDeadline(atMs: number | undefined): void {
    this.#deadlineAtMs = atMs
  }

  check(input: LivenessInput): LivenessOutcome {
    const { nowMs, stallMs } = input
    if (input.hasReceived || input.isReadingPaused) this.#receivedAtMs = nowMs
    else this.#receivedAtMs += stallMs
    // The output may be as old as the last tick, as a heartbeat always is.
    if (input.hasSent) this.#sentAtMs = this.#checkedAtMs
    this.#checkedAtMs = nowMs
    if (this.#deadlineAtMs !== undefined && nowMs >= this.#deadlineAtMs) return 'deadlinePassed'
    if (this.#receiveMs > 0 && nowMs - this.#receivedAtMs >= this.#receiveMs) return 'peerDead'
    if (this.#sendMs > 0 && nowMs - this.#sentAtMs + TICK_TOLERANCE_MS >= this.#sendMs / 2) return 'heartbeatDue'
    return 'nothing'
  }
}
