/**
 * Checks the properties of Raft and of the metadata within each history of the cluster. It observes from outside the
 * messages, writes and applied entries of each node, together with their lineage.
 */
import type { RaftEntry, RaftMessage } from '@warren/cluster'
import type { Lineage } from '@warren/kernel'
import { decodeProposal, FOUNDING_LINEAGE, type Metadata } from '@warren/model'
import type { World } from '../world/world.ts'
import { LineageTree } from './lineage-tree.ts'
import { MetadataSafety } from './metadata-safety.ts'
import { type DurableLog, RaftSafety } from './raft-safety.ts'

/** A node as it is at this moment. */
export interface WatchedNode {
  readonly name: string
  /** The lineage of the entries that it has applied. */
  readonly lineage: Lineage
  readonly commitIndex: number
  readonly term: number
  /** The lineage that its identity names. */
  readonly remembered: Lineage | undefined
  /** Undefined for one that keeps its log in memory. */
  readonly durable: (DurableLog & { readonly written: DurableLog }) | undefined
  /**
   * Its disk is full, or it has not stored everything since the disk was, or `isBehindSlowDisk` holds. Only such a node
   * may apply and acknowledge committed entries that it has not stored (DRIVER-7).
   */
  readonly mayWriteBehind: boolean
  /** The reason that allows this node to start its own history, or undefined if it may not. */
  mayGoAlone(): string | undefined
}

export class ClusterSafety {
  /** The members that each promotion has reported as unreachable. */
  readonly unreachableAtPromotion = new Map<Lineage, readonly string[]>()
  readonly tree: LineageTree
  readonly metadata: MetadataSafety
  /** How often a node with a full or slow disk has applied an entry that it had not stored. */
  appliedUnstored = 0
  readonly #world: World
  readonly #rafts = new Map<Lineage, RaftSafety>()
  /** The last observed lineage of each node. */
  readonly #followed = new Map<string, Lineage>()

  constructor(world: World) {
    this.#world = world
    this.tree = new LineageTree((lineage, index) => this.#raft(lineage).termAt(index))
    this.metadata = new MetadataSafety(world, this.tree)
  }

  get terms(): number {
    let terms = 0
    for (const raft of this.#rafts.values()) terms += raft.terms
    return terms
  }

  /** The node has started, with this history on its disk or in memory. */
  started(node: WatchedNode): void {
    const { name, lineage, remembered } = node
    // The node lost its promises in that history together with its log.
    if (remembered !== undefined && this.tree.isAncestor(lineage, remembered)) {
      this.#world.fail(`${name} is back in ${lineage}, which it had left for ${remembered}`)
    }
    if (this.tree.has(lineage)) this.#followed.set(name, lineage)
    else this.follows(node, lineage)
  }

  /** Records the lineage that a node announces, before its first message in that history. */
  follows(node: WatchedNode, lineage: Lineage): void {
    const { name, commitIndex } = node
    const before = this.lineageOf(node)
    if (before === lineage) return
    this.#followed.set(name, lineage)
    if (this.tree.has(lineage)) return
    this.tree.add(lineage, before, commitIndex)
    const reason = node.mayGoAlone()
    this.#world.note(name, 'goes alone', { from: before, to: lineage, committed: commitIndex, reason })
    if (reason === undefined) this.#world.fail(`${name} begins a history of its own, and may not`)
  }

  /** The last observed lineage. The node may not have applied its first entry yet. */
  lineageOf({ name }: { readonly name: string }): Lineage {
    return this.#followed.get(name) ?? FOUNDING_LINEAGE
  }

  sent(node: WatchedNode, lineage: Lineage, message: RaftMessage): void {
    this.follows(node, lineage)
    const { durable } = node
    if (durable === undefined) return
    const raft = this.#raft(lineage)
    switch (message.kind) {
      case 'appendEntries':
      case 'heartbeat':
      case 'installSnapshot':
        if (raft.leads(message.from, message.term)) this.#mustBeComplete(node, lineage, message.term, durable)
        break
      default:
        break
    }
    raft.sent(message, durable, node.mayWriteBehind ? node.commitIndex : 0)
  }

  /** Entries are being written. `termBefore` is the term of the preceding entry, if known. */
  appended(node: WatchedNode, entries: readonly RaftEntry[], termBefore: number | undefined): void {
    this.#noteFork(node, entries)
    let previousTerm = termBefore
    for (const entry of entries) {
      const maker = this.tree.makerOf(this.lineageOf(node), entry.index)
      if (previousTerm !== undefined) this.#raft(maker).appended(node.name, [entry], previousTerm)
      previousTerm = entry.term
    }
  }

  /** `index` is the last that the node has applied. */
  applied(node: WatchedNode, index: number, metadata: Metadata): void {
    const lineage = this.lineageOf(node)
    const term = node.durable?.written.termAt(index)
    if (index > (node.durable?.lastIndex ?? index)) {
      if (!node.mayWriteBehind) this.#world.fail(`DRIVER-3: ${node.name} applied ${index} before it was durable`)
      this.appliedUnstored += 1
    }
    const committer = this.tree.committerOf(lineage, index)
    if (term !== undefined) this.#raft(committer).committedAt(node.name, index, term, node.term)
    const diverged = this.tree.divergedAt(index)
    if (diverged !== undefined) this.#world.fail(`LINEAGE-1: ${diverged} and its parent differ at ${index}`)
    this.metadata.stateAt(node.name, lineage, index, metadata)
  }

  #raft(lineage: Lineage): RaftSafety {
    let raft = this.#rafts.get(lineage)
    if (raft === undefined) {
      raft = new RaftSafety(this.#world)
      this.#rafts.set(lineage, raft)
    }
    return raft
  }

  #noteFork(node: WatchedNode, entries: readonly RaftEntry[]): void {
    for (const entry of entries) {
      if (entry.kind !== 'configuration' || entry.data.length === 0) continue
      const proposal = decodeProposal(entry.data)
      if (!proposal.ok || proposal.value.command.kind !== 'startLineage') continue
      const { lineage, takesOver, unreachable } = proposal.value.command
      if (unreachable !== undefined) this.unreachableAtPromotion.set(lineage, unreachable)
      if (!this.tree.has(lineage)) this.follows(node, lineage)
      if (lineage !== this.lineageOf(node) || this.tree.makerOf(lineage, entry.index) === lineage) continue
      const terms = new Map<number, number>()
      for (let index = node.commitIndex + 1; index < entry.index; index += 1) {
        const term = entries.find((other) => other.index === index)?.term ?? node.durable?.written.termAt(index)
        if (term !== undefined) terms.set(index, term)
      }
      this.tree.begins(lineage, entry.index, terms, takesOver)
    }
  }

  /** Leader completeness: its log has everything that its history committed in terms before its own. */
  #mustBeComplete(node: WatchedNode, lineage: Lineage, term: number, durable: DurableLog): void {
    const last = this.metadata.highestApplied(lineage)
    for (let index = durable.firstIndex; index <= last; index += 1) {
      const committed = this.#raft(this.tree.committerOf(lineage, index)).committed(index)
      if (committed === undefined || committed.knownInTerm >= term) continue
      if (durable.termAt(index) === committed.term) continue
      this.#world.fail(`leader ${node.name} of term ${term} lacks the entry committed at ${index}`)
    }
  }
}
