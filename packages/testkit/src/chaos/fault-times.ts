// Records when each node had a fault, which may have broken its connections to the other nodes.

/** A delivery this soon after a fault may have waited in a socket, and belong to a broken connection. */
const AFTER_FAULT_MS = 500

export class FaultTimes {
  /** The node of each unreplicated queue. Any other queue may depend on every node. */
  readonly leaders = new Map<string, string>()
  readonly #faults: { readonly node: string | undefined; untilMs: number }[] = []

  /** Without `node`, the fault affects every node. Returns the function that ends the fault. */
  begin(node?: string): () => void {
    const fault = { node, untilMs: Number.POSITIVE_INFINITY }
    this.#faults.push(fault)
    return () => {
      fault.untilMs = performance.now() + AFTER_FAULT_MS
    }
  }

  /** The time since which neither the client's node nor the queue's has had a fault. It can be in the future. */
  undisturbedSinceMs(clientNode: string, queue: string): number {
    const leader = this.leaders.get(queue)
    const affects = (node?: string): boolean => leader === undefined || [undefined, clientNode, leader].includes(node)
    return Math.max(0, ...this.#faults.filter(({ node }) => affects(node)).map(({ untilMs }) => untilMs))
  }
}
