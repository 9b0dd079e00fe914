/**
 * Computes the set of peers: the members in the metadata, plus temporary contacts. A lagging replica does not list
 * every member, yet the node must respond to a leader that joined while it was stopped. Any sender of heartbeats is
 * therefore a peer while it sends them, and the members reported at startup count until the replica has caught up.
 */
import type { NodeId, NodeName } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { Peer, PeerAddress } from '../interfaces/control.ts'

type Contact = {
  readonly peer: Peer
  readonly untilMs: number
  /**
   * The member's address in the metadata when its heartbeat arrived. Until the metadata has another one, the address in
   * the heartbeat is dialled, so that a member that has moved stays reachable.
   */
  readonly movedFrom?: PeerAddress | undefined
}

interface PeerChanges {
  readonly added: readonly NodeId[]
  readonly removed: readonly NodeId[]
}

const CONTACT_MS = 60_000 // Longer than any reconnection delay, but short enough to stop dialling a removed node soon.

export class PeerBook {
  readonly #self: NodeId
  /** The first node of this node's group has given it its present address. Both move at once, so no heartbeat could. */
  readonly #firstNode: Peer | undefined
  readonly #relocate: (peer: Peer) => Peer | undefined
  readonly #contacts = new Map<NodeId, Contact>()
  readonly #connected = new Set<NodeId>()
  #peers = new Map<NodeId, Peer>()
  #members: ReadonlySet<NodeId> = new Set()
  /** The members' addresses in the metadata. */
  #addresses: ReadonlyMap<NodeId, PeerAddress> = new Map()
  #isSettled = false

  constructor(
    self: NodeId,
    contacts: readonly Peer[],
    firstNode?: NodeName,
    relocate = (peer: Peer): Peer | undefined => peer,
  ) {
    this.#relocate = relocate
    this.#self = self
    this.#firstNode = contacts.find(({ name }) => name === firstNode)
    this.learned(contacts, 0)
  }

  /** Excludes this node. */
  get peers(): ReadonlyMap<NodeId, Peer> {
    return this.#peers
  }

  isConnected(node: NodeId): boolean {
    return this.#connected.has(node)
  }

  connected(node: NodeId): void {
    if (this.#peers.has(node)) this.#connected.add(node)
  }

  /** Returns true if the peer was connected. */
  disconnected(node: NodeId): boolean {
    return this.#connected.delete(node)
  }

  /** Adds contacts from the stored member list or from another member's response. */
  learned(peers: readonly Peer[], nowMs: number): void {
    const untilMs = this.#isSettled ? nowMs + CONTACT_MS : Number.POSITIVE_INFINITY
    for (const peer of peers) this.#contacts.set(peer.id, { peer, untilMs })
  }

  /** Records a heartbeat. Returns true if the sender is new or has moved; the caller must then call `update`. */
  recordHeartbeat(peer: Peer, nowMs: number): boolean {
    const untilMs = Math.max(nowMs + CONTACT_MS, this.#contacts.get(peer.id)?.untilMs ?? 0)
    this.#contacts.set(peer.id, { peer, untilMs, movedFrom: this.#addresses.get(peer.id) })
    const known = this.#peers.get(peer.id)
    return (known === undefined || !isSameAddress(known, peer)) && peer.id !== this.#self
  }

  /** Called when the replica has caught up. From then on, contacts expire. */
  settled(nowMs: number): void {
    this.#isSettled = true
    for (const contact of this.#contacts.values()) {
      this.#contacts.set(contact.peer.id, { ...contact, untilMs: nowMs + CONTACT_MS })
    }
  }

  /** Recomputes the peers. Returns undefined if nothing changed. */
  update(metadata: Metadata, nowMs: number): PeerChanges | undefined {
    const next = this.#wanted(metadata, nowMs)
    const added = [...next.keys()].filter((id) => !this.#peers.has(id))
    const removed = [...this.#peers.keys()].filter((id) => !next.has(id))
    const moved = [...next.values()].filter((peer) => {
      const before = this.#peers.get(peer.id)
      return before !== undefined && !isSameAddress(before, peer)
    })
    if (added.length === 0 && removed.length === 0 && moved.length === 0) return undefined
    for (const id of removed) this.#connected.delete(id)
    for (const { id } of moved) this.#connected.delete(id)
    this.#peers = next
    return { added, removed }
  }

  #wanted(metadata: Metadata, nowMs: number): Map<NodeId, Peer> {
    const wasMember = this.#members.has(this.#self)
    const members = new Map<NodeId, Peer>()
    for (const { id, name, host, clusterPort } of metadata.allMembers())
      members.set(id, { id, name, host, clusterPort })
    for (const id of this.#members) {
      if (!members.has(id)) this.#contacts.delete(id) // The member was removed.
    }
    this.#members = new Set([...members.keys(), ...(wasMember ? [this.#self] : [])])
    const wanted = new Map<NodeId, Peer>()
    if (wasMember && !members.has(this.#self)) return wanted // This node was removed.
    for (const { peer, untilMs } of this.#contacts.values()) {
      if (nowMs < untilMs) wanted.set(peer.id, peer)
      else this.#contacts.delete(peer.id)
    }
    this.#addresses = members
    for (const peer of members.values()) {
      const { movedFrom } = this.#contacts.get(peer.id) ?? {}
      if (movedFrom === undefined || !isSameAddress(movedFrom, peer)) wanted.set(peer.id, peer)
    }
    if (this.#firstNode !== undefined && !this.#isSettled) wanted.set(this.#firstNode.id, this.#firstNode)
    wanted.delete(this.#self)
    for (const [id, peer] of wanted) {
      const relocated = this.#relocate(peer)
      if (relocated === undefined) wanted.delete(id)
      else wanted.set(id, relocated)
    }
    return wanted
  }
}

function isSameAddress(a: PeerAddress, b: PeerAddress): boolean {
  return a.host === b.host && a.clusterPort === b.clusterPort
}
