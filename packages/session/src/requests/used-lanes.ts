/**
 * The other nodes to which a channel has sent publishes or settlements.
 *
 * CLOSE-1 An orderly close is answered when those nodes have handled these records (BARRIER-1, BARRIER-2). So a client
 * that acts after the answer finds them in the queues, whichever node it is connected to.
 * CLOSE-2 The close waits for no other node, so a stalled node delays only the clients that have used its queues.
 */
import type { QueueDirectory, QueueHandle } from '@warren/broker'
import type { NodeId } from '@warren/kernel'

const NO_NODES: readonly NodeId[] = []

export class UsedLanes {
  /** A stream's leader may be this node, which has no lane. */
  #nodes = NO_NODES

  /** Hot. */
  add(queue: QueueHandle): void {
    if (queue.kind !== 'local') this.#addNode(queue.record.leader)
  }

  /** Hot, if a channel's routing keys vary. */
  addAll(queues: readonly QueueHandle[]): void {
    for (let i = 0; i < queues.length; i += 1) this.add(queues[i] as QueueHandle) // i < queues.length.
  }

  /** Leaves the wait to the close of the connection. */
  moveTo(ofConnection: UsedLanes): void {
    for (const node of this.#nodes) ofConnection.#addNode(node)
    this.#nodes = NO_NODES
  }

  /** CLOSE-1. `done` may be called during the call. */
  whenDelivered(directory: Pick<QueueDirectory, 'awaitLanes'>, done: () => void): void {
    if (this.#nodes.length === 0) {
      done()
      return
    }
    directory.awaitLanes(this.#nodes, () => {
      this.#nodes = NO_NODES
      done()
    })
  }

  #addNode(node: NodeId): void {
    if (!this.#nodes.includes(node)) this.#nodes = [...this.#nodes, node]
  }
}
