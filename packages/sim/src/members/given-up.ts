/**
 * Disks that the operator has given up, by a reset or a forget, and who else had what was on them when their node was last heard. A confirmed
 * message may be gone only if every disk that had it then was given up, with the message on it. Those count that the metadata counts on: a mirror
 * that never was in step promises nothing.
 */
import type { NodeId } from '@warren/kernel'
import type { Metadata, QueueRecord } from '@warren/model'
import type { World } from '../world/world.ts'
import { DiskImage } from './disk-contents.ts'
import type { MemberQueues } from './member-queues.ts'

interface LastSeen {
  readonly disk: DiskImage
  readonly others: readonly DiskImage[]
  readonly queues: readonly QueueRecord[]
}

/** Who has just heard that it may let go its copy does so, though the leader that has said so dies meanwhile. */
const HEARD_MS = 100

export class GivenUpDisks {
  readonly #world: World
  readonly #all: () => readonly MemberQueues[]
  /** Of nodes that are down, or given up. */
  readonly #seen = new Map<NodeId, LastSeen>()
  readonly #given = new Set<NodeId>()
  /** Of those: whose reset or forget has no answer yet. */
  readonly #asked = new Set<NodeId>()
  /** As the last one that served had it. */
  #metadata: Metadata | undefined = undefined

  constructor(world: World, all: () => readonly MemberQueues[]) {
    this.#world = world
    this.#all = all
  }

  has(id: NodeId): boolean {
    return this.#given.has(id)
  }

  /** And nobody can have refused that. */
  isFinal(id: NodeId): boolean {
    return this.#given.has(id) && !this.#asked.has(id)
  }

  /** Its process has ended. */
  died(node: MemberQueues): void {
    const { id, process } = node
    const { life } = process
    this.#world.schedule(HEARD_MS, () => {
      if (process.life === life && node.id === id && !this.#seen.has(id)) this.#look([node])
    })
  }

  /** Those that are given up now, in one go. */
  note(gone: readonly MemberQueues[]): void {
    this.#look(gone.filter(({ id }) => !this.#seen.has(id)))
    for (const { id } of gone) {
      this.#given.add(id)
      this.#asked.delete(id)
    }
  }

  /** It is to be given up, if the others agree. */
  ask(node: MemberQueues): void {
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

  /** It has clients: as a member, or alone, in a history of its own in which nobody has taken it out. */
  serves(id: NodeId): void {
    this.#seen.delete(id)
    if (this.#asked.delete(id)) this.#given.delete(id)
  }

  /** Undefined: the message was on disks alone that were given up. Else where it was before. */
  async survivors(message: string, queue: string): Promise<string | undefined> {
    const had = new Map<NodeId, readonly NodeId[]>()
    for (const id of this.#given) {
      const seen = this.#seen.get(id)
      if (seen === undefined || (await seen.disk.placeOf(message)) === undefined) continue
      const elsewhere: NodeId[] = []
      for (const other of seen.others) if (await isCountedOn(seen, other, message, queue)) elsewhere.push(other.node)
      had.set(id, elsewhere)
    }
    for (const elsewhere of had.values()) if (elsewhere.every((node) => had.has(node))) return undefined
    const places = Array.from(had, ([id, elsewhere]) => `on ${elsewhere.join()} when ${id} was last seen`)
    return places.length === 0 ? 'on no disk that was given up' : places.join(', ')
  }

  #look(nodes: readonly MemberQueues[]): void {
    if (nodes.length === 0) return
    const all = this.#all()
    this.#metadata =
      all.find(({ isClosed, metadata }) => !isClosed && metadata !== undefined)?.metadata ?? this.#metadata
    const queues = [...(this.#metadata?.queues() ?? [])]
    const others = all.filter((node) => !nodes.includes(node) && !this.#given.has(node.id))
    const images = others.map(({ id, disk }) => new DiskImage(id, disk))
    for (const { id, disk } of nodes) this.#seen.set(id, { disk: new DiskImage(id, disk), others: images, queues })
  }
}

/** What is kept aside is published again whatever became of the queue. */
async function isCountedOn({ queues }: LastSeen, disk: DiskImage, message: string, name: string): Promise<boolean> {
  const place = await disk.placeOf(message)
  const queue = queues.find((record) => record.name === name)
  if (place !== 'log' || queue === undefined) return place !== undefined
  return [queue.leader, ...queue.syncSet, ...queue.parted].includes(disk.node)
}
