/** Pauses reading from a connection while any hold lasts. Holds are counted, so they are independent of each other. */

import { assert } from '@warren/kernel'
import type { FlowGate } from '@warren/resources'
import type { ClientTransport } from './transport.ts'

export class Reading {
  readonly #transport: ClientTransport
  /** Created on first use, because most connections never wait at a gate. */
  #gates: Map<FlowGate, { gateOpened(): void }> | undefined = undefined
  #holds = 0
  /** Set when the connection is closing. Holds are then ignored, so that the client's close-ok can be read. */
  #isFree = false

  constructor(transport: ClientTransport) {
    this.#transport = transport
  }

  get isPaused(): boolean {
    return this.#holds > 0
  }

  /** The connection is closing, so it expects no further message. */
  get isReleased(): boolean {
    return this.#isFree
  }

  /** A queue, a lane or the log is applying backpressure. */
  get isInFlow(): boolean {
    return this.#gates !== undefined && this.#gates.size > 0
  }

  hold(): void {
    if (this.#isFree) return
    this.#holds += 1
    if (this.#holds === 1) this.#transport.pauseReading()
  }

  /** Ends one hold. Does nothing after `releaseAll`. */
  release(): void {
    if (this.#isFree) return
    this.#holds -= 1
    assert(this.#holds >= 0, 'a hold is released once')
    if (this.#holds === 0) this.#transport.resumeReading()
  }

  waitAtGate(gate: FlowGate): void {
    this.#gates ??= new Map()
    if (this.#isFree || this.#gates.has(gate)) return
    const waiter = {
      gateOpened: (): void => {
        this.#gates?.delete(gate)
        this.release()
      },
    }
    this.#gates.set(gate, waiter)
    this.hold()
    gate.wait(waiter)
  }

  /** Ends all holds and ignores future ones. */
  releaseAll(): void {
    this.#leaveGates()
    const wasPaused = this.#holds > 0
    this.#isFree = true
    this.#holds = 0
    if (wasPaused) this.#transport.resumeReading()
  }

  #leaveGates(): void {
    for (const [gate, waiter] of this.#gates ?? []) gate.forget(waiter)
    this.#gates = undefined
  }
}
