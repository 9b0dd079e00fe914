/**
 * The record behind every "nothing is lost" check, on real processes and in the simulator. It holds two rules:
 *
 * 1. A message that the broker confirmed is lost unless it was settled.
 * 2. A message that was never published must not appear.
 *
 * A workload defines what settles a message, and keeps the facts for its own rules in `Facts`.
 */

export interface LedgerState {
  /** The broker confirmed the publish, and has to keep the message. */
  isConfirmed: boolean
  /** The broker no longer owes the message: a client consumed it or an operator deleted it. */
  isSettled: boolean
}

export class Ledger<Facts extends object> {
  readonly #entries = new Map<string, Facts & LedgerState>()
  readonly #fail: (reason: string) => never

  /** `fail` ends the run; it throws an `Error` by default. */
  constructor(fail: (reason: string) => never = throwError) {
    this.#fail = fail
  }

  get size(): number {
    return this.#entries.size
  }

  /** Records a publish. The caller updates the returned entry as the broker and the clients respond. */
  add(id: string, facts: Facts): Facts & LedgerState {
    const entry = { ...facts, isConfirmed: false, isSettled: false }
    this.#entries.set(id, entry)
    return entry
  }

  /** Fails the run if the message was never published (rule 2). */
  get(id: string): Facts & LedgerState {
    return this.#entries.get(id) ?? this.#fail(`${id} was never published`)
  }

  /** For workloads that count an unknown message instead of failing at once. */
  find(id: string): (Facts & LedgerState) | undefined {
    return this.#entries.get(id)
  }

  values(): Iterable<Facts & LedgerState> {
    return this.#entries.values()
  }

  /** The confirmed messages that are not settled, by id. They are lost if the queues are empty (rule 1). */
  owed(): ReadonlyMap<string, Facts & LedgerState> {
    const owed = new Map<string, Facts & LedgerState>()
    for (const [id, entry] of this.#entries) if (entry.isConfirmed && !entry.isSettled) owed.set(id, entry)
    return owed
  }
}

function throwError(reason: string): never {
  throw new Error(reason)
}
