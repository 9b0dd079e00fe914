/**
 * Records the disks that the operator discarded with a reset or a forget, and the other replicas at the time when their
 * node was last reachable. A confirmed message may be lost only if every disk that had it then was discarded with the
 * message on it. A mirror that was never in sync does not count.
 */
import type { NodeId } from '@warren/kernel'
import { type Metadata, type QueueRecord, wasInSync } from '@warren/model'
import type { SimNode } from '../cluster/sim-node.ts'
import type { World } from '../world/world.ts'
import { DiskImage } from './disk-contents.ts'

interface LastState {
  readonly disk: DiskImage
  readonly others: readonly DiskImage[]
  readonly queues: readonly QueueRecord[]
}

/** A node that was just told to drop its copy does so even if the leader dies meanwhile. */
const PROPAGATION_MS = 100

export class GivenUpDisks {
  readonly #world: World
  readonly #all: () => readonly SimNode[]
  /** The last state of each node that is down or discarded. */
  readonly #lastStates = new Map<NodeId, LastState>()
  readonly #given = new Set<NodeId>()
  /** The nodes whose reset or forget has no response yet. */
  readonly #asked = new Set<NodeId>()
  readonly #unknownToForced = new Set<NodeId>()
  /** The metadata of the last node that served. */
  #metadata: Metadata | undefined = undefined

  constructor(world: World, all: () => readonly SimNode[]) {
    this.#world = world
    this.#all = all
  }

  has(id: NodeId): boolean {
    return this.#given.has(id)
  }

  /** Whether the node was discarded by a command that can no longer be refused. */
  isFinal(id: NodeId): boolean {
    return this.#given.has(id) && !this.#asked.has(id)
  }

  /** Its process has ended. */
  died(node: SimNode): void {
    const { id, process } = node
    const { life } = process
    this.#world.schedule(PROPAGATION_MS, () => {
      if (process.life === life && node.id === id && !this.#lastStates.has(id)) this.#recordStates([node])
    })
  }

  /** Records nodes that are discarded together. */
  note(gone: readonly SimNode[]): void {
    this.#recordStates(gone.filter(({ id }) => !this.#lastStates.has(id)))
    for (const { id } of gone) {
      this.#given.add(id)
      this.#asked.delete(id)
    }
  }

  /** The node will be discarded if the cluster accepts the command. */
  ask(node: SimNode): void {
    this.note([node])
    this.#asked.add(node.id)
  }

  /** The command was carried out. */
  done(id: NodeId): void {
    this.#asked.delete(id)
  }

  /** The command was refused. */
  refused(id: NodeId): void {
    this.#given.delete(id)
    this.#asked.delete(id)
  }

  /** The node had joined without the knowledge of a node that is now forced to start. */
  unknownToForced(id: NodeId): void {
    this.#unknownToForced.add(id)
  }

  /** The cluster has refused the node's start. Only a forced start that never knew the node excuses that (decision 0018). */
  startRefused(node: SimNode): void {
    if (this.#unknownToForced.has(node.id)) this.note([node])
  }

  /** The node serves clients, as a member or in a history of its own in which it was not removed. */
  serves(id: NodeId): void {
    this.#lastStates.delete(id)
    if (this.#asked.delete(id)) this.#given.delete(id)
  }

  /** Returns where the message should have survived, or undefined if it was only on discarded disks. */
  async survivors(message: string, queue: string): Promise<string | undefined> {
    const had = new Map<NodeId, readonly NodeId[]>()
    for (const id of this.#given) {
      const lastState = this.#lastStates.get(id)
      if (lastState === undefined || (await lastState.disk.locationOf(message)) === undefined) continue
      const elsewhere: NodeId[] = []
      for (const other of lastState.others)
        if (await isCountedOn(lastState, other, message, queue)) elsewhere.push(other.node)
      had.set(id, elsewhere)
    }
    for (const elsewhere of had.values()) if (elsewhere.every((node) => had.has(node))) return undefined
    const locations = Array.from(had, ([id, elsewhere]) => `on ${elsewhere.join()} when ${id} was last seen`)
    return locations.length === 0 ? 'on no disk that was given up' : locations.join(', ')
  }

  #recordStates(nodes: readonly SimNode[]): void {
    if (nodes.length === 0) return
    const all = this.#all()
    this.#metadata = all.find(({ application }) => application?.takesRequests === true)?.metadata ?? this.#metadata
    const queues = [...(this.#metadata?.queues() ?? [])]
    const others = all.filter((node) => !nodes.includes(node) && !this.#given.has(node.id))
    const images = others.map(({ id, disk }) => new DiskImage(id, disk))
    for (const { id, disk } of nodes)
      this.#lastStates.set(id, { disk: new DiskImage(id, disk), others: images, queues })
  }
}

/** Salvaged messages are republished regardless of the queue's fate. */
async function isCountedOn({ queues }: LastState, disk: DiskImage, message: string, name: string): Promise<boolean> {
  const location = await disk.locationOf(message)
  const queue = queues.find((record) => record.name === name)
  if (location !== 'log' || queue === undefined) return location !== undefined
  return wasInSync(queue, disk.node)
}
