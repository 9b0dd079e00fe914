/** Models the server's `node.json`, which is replaced atomically and becomes durable after a delay. */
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
  /** The other data on the disk belongs to the node's former identity. */
  readonly mustWipe: boolean
  /** The definitions of a losing history, until the winning one has them. A real node keeps them in a separate file. */
  readonly lostDefinitions: Uint8Array | undefined
}

export function newIdentity(node: string, name: NodeName, role: MemberRole, serial: number): Identity {
  const id = `id-${node}-${serial}` as NodeId
  const blank = { contacts: [], lineage: undefined, mustForgetRaft: false, mustWipe: false, lostDefinitions: undefined }
  return { id, name, role, incarnation: 0, ...blank }
}

/** The node's other data on disk. */
export interface NodeData {
  wipe(): void
  forgetRaft(): void
}

type Write = { readonly identity: Identity; readonly done: () => void }

const WRITE_MS_MAX = 5

export class IdentityFile {
  /** The identity in memory, which may be ahead of the disk. */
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

  /** The member that the node presents to the cluster, under the identity `as` and with these feature flags. */
  member(featureFlags: readonly string[], { id, role, incarnation } = this.now): LocalMember {
    const boot = { role, incarnation: incarnation as Incarnation, amqpPort: 5672, version: '1' }
    return { ...this.peer, id, ...boot, featureFlags }
  }

  keep(changes: Partial<Identity>, done: () => void = () => undefined): void {
    this.now = { ...this.now, ...changes }
    this.#writes.push({ identity: this.now, done })
    if (this.#writes.length === 1) this.#write()
  }

  /** Wipes the data under a new identity. After a crash in between, the new identity records the pending wipe. */
  become(identity: Identity, data: NodeData, done: () => void): void {
    this.keep({ ...identity, mustWipe: true }, () => {
      data.wipe()
      this.keep({ mustWipe: false }, done)
    })
  }

  /** Makes the node a member of the winning history from its next start. */
  follow({ lineage, members }: Superseded, lostDefinitions: Uint8Array, done: () => void): void {
    const contacts = members.filter(({ id }) => id !== this.now.id)
    this.keep({ contacts, lineage, lostDefinitions, mustForgetRaft: true }, done)
  }

  /** Counts a start. A pending wipe is completed first, because a crash may have interrupted it. */
  boot(data: NodeData, done: () => void): void {
    const { mustWipe, mustForgetRaft, incarnation } = this.now
    if (mustWipe) data.wipe()
    else if (mustForgetRaft) data.forgetRaft()
    if (mustWipe || mustForgetRaft) this.keep({ mustWipe: false, mustForgetRaft: false }, () => this.boot(data, done))
    else this.keep({ incarnation: incarnation + 1 }, done)
  }

  /** Replaces the identity durably and at once. This models changes while the node is down. */
  replace(identity: Identity): void {
    this.now = identity
    this.#stored = identity
    this.#writes = []
  }

  /** A prefix of the pending writes may survive. */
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
