/** Back pressure: publishers wait at a shut gate while a resource, such as a lane or the message log, is overloaded. */
export interface GateWaiter {
  /** The gate has opened, so the waiter may continue. Called once for each `wait`. */
  gateOpened(): void
}

/** `outage`: one queue has no reachable leader, which says nothing about the load of any other queue. */
type GateCause = 'overload' | 'outage'

export class FlowGate {
  /** For a gate that may open before its backlog has drained: a gate that stays shut until then (TRANSIT-1). */
  backlogGate: FlowGate | undefined = undefined
  #isShut = false
  #cause: GateCause = 'overload'
  #waiters: Set<GateWaiter> | undefined = undefined

  get isShut(): boolean {
    return this.#isShut
  }

  /** Why the gate was last shut. */
  get cause(): GateCause {
    return this.#cause
  }

  /** Calls `waiter` when the gate opens. The gate must be shut. A waiter that is added twice is called once. */
  wait(waiter: GateWaiter): void {
    this.#waiters ??= new Set()
    this.#waiters.add(waiter)
  }

  forget(waiter: GateWaiter): void {
    this.#waiters?.delete(waiter)
  }

  shut(cause: GateCause = 'overload'): void {
    this.#isShut = true
    this.#cause = cause
  }

  open(): void {
    if (!this.#isShut) return
    this.#isShut = false
    const waiters = this.#waiters
    this.#waiters = undefined
    for (const waiter of waiters ?? []) waiter.gateOpened()
  }
}
