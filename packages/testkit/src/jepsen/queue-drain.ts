// Drains the queues from all nodes with basic.get and basic.ack.
import { type ClientNode, pause, type Session } from '../chaos/chaos-clients.ts'
import { dequeueOne } from './queue-clients.ts'
import type { QueueLedger, Stream } from './queue-ledger.ts'
import { closeSession, openSession } from './workloads/timed-session.ts'

/** The number of consecutive passes in which all queues must be empty on all nodes. */
const EMPTY_PASSES = 3
const BETWEEN_PASSES_MS = 250

interface QueueDrainOptions {
  readonly nodes: readonly ClientNode[]
  readonly queues: readonly string[]
  readonly ledger: QueueLedger
  /** Counts from the last message that was dequeued for the first time. */
  readonly timeoutMs: number
}

/** Returns undefined once all queues are empty on all nodes. At the deadline it returns the last obstacle. */
export async function drainQueues(options: QueueDrainOptions): Promise<string | undefined> {
  const drains = options.nodes.map((node) => new NodeDrain(node, options))
  const startMs = performance.now()
  const isOverdue = (): boolean => performance.now() > Math.max(startMs, options.ledger.progressMs) + options.timeoutMs
  let emptyPasses = 0
  while (emptyPasses < EMPTY_PASSES && !isOverdue()) {
    const taken = await Promise.all(drains.map((drain) => drain.pass(isOverdue)))
    emptyPasses = taken.every((count) => count === 0) ? emptyPasses + 1 : 0
    await pause(BETWEEN_PASSES_MS)
  }
  for (const drain of drains) await drain.close()
  if (emptyPasses === EMPTY_PASSES) return undefined
  return drains.flatMap(({ problem }) => (problem === undefined ? [] : [problem])).join('; ') || 'never empty'
}

class NodeDrain {
  /** The obstacle of the last pass. */
  problem: string | undefined = undefined
  readonly #node: ClientNode
  readonly #options: QueueDrainOptions
  readonly #stream: Stream = new Map()
  #session: Session | undefined = undefined

  constructor(node: ClientNode, options: QueueDrainOptions) {
    this.#node = node
    this.#options = options
  }

  /** Returns the number of messages taken, or undefined if a queue could not be read. */
  async pass(isOverdue: () => boolean): Promise<number | undefined> {
    let taken = 0
    let queue = ''
    try {
      if (this.#session === undefined || this.#session.isBroken) this.#session = await openSession(this.#node)
      for (queue of this.#options.queues) {
        while (await dequeueOne(this.#session, queue, this.#options.ledger, this.#stream)) {
          taken += 1
          if (isOverdue()) throw new Error('there is always more')
        }
      }
      this.problem = undefined
      return taken
    } catch (error) {
      this.#session?.tearOff()
      this.problem = `${this.#node.name}, ${queue}: ${error instanceof Error ? error.message : String(error)}`
      return undefined
    }
  }

  async close(): Promise<void> {
    if (this.#session !== undefined) await closeSession(this.#session)
  }
}
