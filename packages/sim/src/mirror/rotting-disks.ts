/**
 * Silently corrupts messages on one disk or on the disks of all replicas. It only picks messages that are paged out and
 * not at the end of the log, because recovery would treat a corrupt last block as a torn write.
 */
import type { LogIndex, Position, QueueUid } from '@warren/kernel'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'
import { type DiskEntry, entryAt } from './checks/contents.ts'
import type { Ledger } from './checks/ledger.ts'

const GAP_MS_MAX = 400
const POLL_INTERVAL_MS = 20
const POLLS_MAX = 50

export class RottingDisks {
  readonly #world: World
  readonly #ledger: Ledger
  readonly #nodes: () => readonly SimNode[]
  #isOver = false
  /** The number of corruptions, counting each disk separately. */
  count = 0

  constructor(world: World, ledger: Ledger, nodes: () => readonly SimNode[]) {
    this.#world = world
    this.#ledger = ledger
    this.#nodes = nodes
  }

  begin(): void {
    this.#world.schedule(this.#world.between(0, GAP_MS_MAX), () => {
      if (this.#isOver) return
      this.#strike()
      this.begin()
    })
  }

  end(): void {
    this.#isOver = true
  }

  #strike(): void {
    const queue = this.#world.pick([...this.#ledger.queues.values()].filter(({ isDeleted }) => !isDeleted))
    if (queue === undefined) return
    const stored = [...queue.byIndex.keys()].filter((index) =>
      this.#nodes().some((node) => entryOn(node, queue.uid, index)),
    )
    const index = this.#world.pick(stored)
    if (index === undefined) return
    const holders = this.#nodes().filter((node) => entryOn(node, queue.uid, index) !== undefined)
    const hit = this.#world.chance(0.3) ? holders : holders.slice(this.#world.random.below(holders.length)).slice(0, 1)
    for (const node of hit) this.#rotBehind(node, queue.uid, index, POLLS_MAX)
  }

  #rotBehind(node: SimNode, uid: QueueUid, index: number, polls: number): void {
    const { application } = node
    const appended = application?.messageLog.appendedSequence ?? 0
    const poll = (left: number): void => {
      if (left === 0 || this.#isOver || node.application !== application || application === undefined) return
      if (application.messageLog.durableSequence > appended) this.#rot(node, uid, index)
      else this.#world.schedule(POLL_INTERVAL_MS, () => poll(left - 1))
    }
    poll(polls)
  }

  #rot(node: SimNode, uid: QueueUid, index: number): void {
    const found = entryOn(node, uid, index)
    if (found === undefined) return
    const { file, offset, record, bytes } = found
    this.#world.note('rots', node.id, uid, index, file, offset)
    node.messageDisk.rot(file, offset + record + this.#world.random.below(bytes - record))
    node.hasCorruptData = true
    this.count += 1
  }
}

/** Undefined when the node has no such message, or has it in memory. */
function entryOn(node: SimNode, uid: QueueUid, index: number): DiskEntry | undefined {
  const { application } = node
  const directory = application?.directory
  const position = (directory?.localQueue(uid) ?? directory?.replica(uid))?.positionOf(index as LogIndex)
  if (application === undefined || position === undefined) return undefined
  return entryAt(application.messageLog, node.messageDisk, position as Position)
}
