/** What a node keeps of itself beside the Raft log, as the server does (`node.json`): replaced whole, durable after a moment. */
import type { LocalMember, Peer, Superseded } from '@warren/cluster'
import type { Incarnation, Lineage, NodeId, NodeName } from '@warren/kernel'
import type { MemberRole } from '@warren/model'
import type { SimProcess } from '../../process/sim-process.ts'
import type { World } from '../../world/world.ts'

export interface Identity {
  readonly id: NodeId
  readonly name: NodeName
  readonly role: MemberRole
  readonly incarnation: number
  /** The other members as last seen. */
  readonly contacts: readonly Peer[]
  readonly lineage: Lineage | undefined
  /** The Raft state belongs to a history that was left. */
  readonly mustForgetRaft: boolean
  /** What else is on the disk belongs to who this node was before. */
  readonly mustWipe: boolean
  /** What was defined in a history that it has left, until the one that it follows has it: a file of its own on a real node. */
  readonly lostDefinitions: Uint8Array | undefined
}

export function newIdentity(node: string, name: NodeName, role: MemberRole, serial: number): Identity {
  const id = `id-${node}-${serial}` as NodeId
  const blank = { contacts: [], lineage: undefined, mustForgetRaft: false, mustWipe: false, lostDefinitions: undefined }
  return { id, name, role, incarnation: 0, ...blank }
}

/** What else the node has on its disk. */
export interface NodeData {
  wipe(): void
  forgetRaft(): void
}

type Write = { readonly identity: Identity; readonly done: () => void }

const WRITE_MS_MAX = 5

export class IdentityFile {
  /** In memory: ahead of the disk at times. */
  now: Identity
  readonly #world: World
  readonly #process: SimProcess
  #stored: Identity
  #writes: Write[] = []

  constructor(world: World, process: SimProcess, identity: Identity) {
    this.#world = world
    this.#process = process
    this.now = identity
    this.#stored = identity
  }

  /** How others reach the node. */
  get peer(): Peer {
    const { id, name } = this.now
    return { id, name, host: this.#process.name, clusterPort: 25_672 }
  }

  /** `as` whom it shows itself to the cluster, with these feature flags. */
  member(featureFlags: readonly string[], { id, role, incarnation } = this.now): LocalMember {
    const boot = { role, incarnation: incarnation as Incarnation, amqpPort: 5672, version: '1' }
    return { ...this.peer, id, ...boot, featureFlags }
  }

  keep(changes: Partial<Identity>, done: () => void = () => undefined): void {
    this.now = { ...this.now, ...changes }
    this.#writes.push({ identity: this.now, done })
    if (this.#writes.length === 1) this.#write()
  }

  /** Blank data under a new identity. A crash in between leaves the new one, and word of what has still to go. */
  become(identity: Identity, data: NodeData, done: () => void): void {
    this.keep({ ...identity, mustWipe: true }, () => {
      data.wipe()
      this.keep({ mustWipe: false }, done)
    })
  }

  /** A member of the history that has won, from the next start on. */
  follow({ lineage, members }: Superseded, lostDefinitions: Uint8Array, done: () => void): void {
    const contacts = members.filter(({ id }) => id !== this.now.id)
    this.keep({ contacts, lineage, lostDefinitions, mustForgetRaft: true }, done)
  }

  /** One more start. What may not be used any more goes first: a crash may have come between. */
  boot(data: NodeData, done: () => void): void {
    const { mustWipe, mustForgetRaft, incarnation } = this.now
    if (mustWipe) data.wipe()
    else if (mustForgetRaft) data.forgetRaft()
    if (mustWipe || mustForgetRaft) this.keep({ mustWipe: false, mustForgetRaft: false }, () => this.boot(data, done))
    else this.keep({ incarnation: incarnation + 1 }, done)
  }

  /** At once, and for good: what an operator does to a node that is down, or it to itself before it starts. */
  replace(identity: Identity): void {
    this.now = identity
    this.#stored = identity
    this.#writes = []
  }

  /** Of the writes that were not done, the first few may be. */
  crash(): void {
    const survives = this.#writes[this.#world.random.below(this.#writes.length + 1) - 1]
    this.replace(survives?.identity ?? this.#stored)
  }

  #write(): void {
    this.#process.afterTrue(this.#world.between(0.1, WRITE_MS_MAX), () => {
      const write = this.#writes.shift()
      if (write === undefined) return
      this.#stored = write.identity
      if (this.#writes.length > 0) this.#write()
      write.done()
    })
  }
}
