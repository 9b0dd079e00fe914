/**
 * Limits the concurrent requests, and so the connections, to each origin. The limit of Node's agent does not count a
 * connection that is handed to it only after it has been established.
 */
export class ConnectionSlots {
  readonly #slotsMax: number
  readonly #origins = new Map<string, { used: number; readonly waiting: Set<() => void> }>()

  constructor(slotsMax: number) {
    this.#slotsMax = slotsMax
  }

  /** Runs `request` once a slot is free. Rejects if `signal` aborts before that. */
  async use<Value>(origin: string, signal: AbortSignal, request: () => Promise<Value>): Promise<Value> {
    const slots = this.#origins.getOrInsertComputed(origin, () => ({ used: 0, waiting: new Set() }))
    if (slots.used < this.#slotsMax) slots.used += 1
    else await waitForSlot(slots.waiting, signal)
    try {
      return await request()
    } finally {
      const [next] = slots.waiting
      if (next === undefined) slots.used -= 1
      else next() // The slot passes to the request that has waited longest.
      if (slots.used === 0) this.#origins.delete(origin)
    }
  }
}

function waitForSlot(waiting: Set<() => void>, signal: AbortSignal): Promise<void> {
  signal.throwIfAborted()
  return new Promise((resolve, reject) => {
    const end = (): void => {
      waiting.delete(end)
      signal.removeEventListener('abort', end)
      if (signal.aborted) reject(signal.reason)
      else resolve()
    }
    waiting.add(end)
    signal.addEventListener('abort', end)
  })
}
