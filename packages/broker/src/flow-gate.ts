/** Back pressure: publishers wait at a shut gate while a resource, such as a lane or the message log, is overloaded. */
export interface GateWaiter {
  /** The gate has opened, so the waiter may continue. Called once for each `wait`. */
  gateOpened(): void
}

export class FlowGate {
  #isShut = false
  #waiters: Set<GateWaiter> | undefined = undefined

  get isShut(): boolean {
    return this.#isShut
  }

  /** Calls `waiter` when the gate opens. The gate must be shut. A waiter that is added twice is called once. */
  wait(waiter: GateWaiter): void {
    this.#waiters ??= new Set()
    this.#waiters.add(waiter)
  }

  forget(waiter: GateWaiter): void {
    this.#waiters?.delete(waiter)
  }

  shut(): void {
    this.#isShut = true
  }

  open(): void {
    if (!this.#isShut) return
    this.#isShut = false
    const waiters = this.#waiters
    this.#waiters = undefined
    for (const waiter of waiters ?? []) waiter.gateOpened()
  }
}
