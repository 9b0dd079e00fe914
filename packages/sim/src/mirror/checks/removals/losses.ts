/**
 * Checks that corruption loses only messages without an intact in-sync replica, and that the queue reports each loss
 * from the same event on, under every later leader.
 */
import { type LocalQueue, lostMessages, type PumpedQueue } from '@warren/broker'
import type { LogIndex, NodeId, Position } from '@warren/kernel'
import type { MessageLog } from '@warren/storage'
import type { SimNode } from '../../../cluster/sim-node.ts'
import type { World } from '../../../world/world.ts'
import { isRottenAt } from '../contents.ts'
import type { QueueLedger } from '../queue-ledger.ts'

export class Losses {
  readonly #world: World
  readonly #nodes: ReadonlyMap<NodeId, SimNode>
  /** The losses since the last event. */
  #untold: { readonly node: SimNode; readonly queue: QueueLedger; readonly index: LogIndex }[] = []

  constructor(world: World, nodes: ReadonlyMap<NodeId, SimNode>) {
    this.#world = world
    this.#nodes = nodes
  }

  /** A leader removes a message as damaged. */
  lost(
    node: SimNode,
    messageLog: MessageLog,
    queue: QueueLedger,
    { epoch, record }: PumpedQueue,
    index: LogIndex,
    position: Position,
  ): void {
    if (!isRottenAt(messageLog, node.messageDisk, position)) {
      this.#world.fail(`${node.id} calls ${index} of queue ${queue.name} damaged, and has it as it was written`)
    }
    this.#untold.push({ node, queue, index })
    if (epoch !== queue.record.epoch) return

    // A leader waits 30 seconds for a mirror, which is longer than the faults of a run.
    for (const id of queue.record.syncSet) {
      const other = this.#nodes.get(id)
      if (other === undefined || other === node || !record.syncSet.includes(id)) continue
      const { application } = other
      const copy = application?.directory.replica(queue.uid)?.positionOf(index)
      if (
        application === undefined ||
        copy === undefined ||
        isRottenAt(application.messageLog, other.messageDisk, copy)
      )
        continue
      this.#world.fail(`${node.id} gives up ${index} of queue ${queue.name}, which ${id} has`)
    }
  }

  /** Runs after each event. */
  checkTold(): void {
    for (const { node, queue, index } of this.#untold.splice(0)) {
      const local = node.application?.directory.localQueue(queue.uid)
      if (local !== undefined && !isTold(local, index)) this.#failUntold(queue, index)
    }
  }

  /** Runs at the end, for each queue with its leader. */
  checkDamageReported(queue: QueueLedger, local: LocalQueue): void {
    for (const [index, { ending }] of queue.ends) {
      if (ending === 'damaged' && !isTold(local, index)) this.#failUntold(queue, index)
    }
  }

  #failUntold({ name, byIndex }: QueueLedger, index: number): never {
    return this.#world.fail(`queue ${name} has lost ${byIndex.get(index)} at ${index}, and does not report it`)
  }
}

function isTold({ notes }: LocalQueue, index: number): boolean {
  return lostMessages(notes).some(({ first, count }) => index >= first && index < first + count)
}
