/**
 * Records where each history branched off. A node that continues alone starts a lineage at the index of its forced
 * configuration. That lineage inherits the node's whole log, which may include uncommitted entries.
 */
import type { Lineage } from '@warren/kernel'
import { FOUNDING_LINEAGE } from '@warren/model'

type Fork = {
  readonly parent: Lineage
  /** The last index that the forking node knew to be committed in the parent. */
  readonly sharedIndex: number
  /** The index of the forced configuration, once it is written. */
  index: number
  /** The terms of the entries between the two indexes. The parent may or may not have committed them. */
  terms: ReadonlyMap<number, number>
  /** Whether an operator has forced the lineage. */
  isForced: boolean
}

export class LineageTree {
  readonly #forks = new Map<Lineage, Fork>()
  /** The term of the committed entry at an index of a lineage, if known. */
  readonly #committedTerm: (lineage: Lineage, index: number) => number | undefined

  constructor(committedTerm: (lineage: Lineage, index: number) => number | undefined) {
    this.#committedTerm = committedTerm
  }

  /** The number of lineages after the founding one. */
  get size(): number {
    return this.#forks.size
  }

  has(lineage: Lineage): boolean {
    return lineage === FOUNDING_LINEAGE || this.#forks.has(lineage)
  }

  add(lineage: Lineage, parent: Lineage, sharedIndex: number): void {
    this.#forks.set(lineage, {
      parent,
      sharedIndex,
      index: Number.POSITIVE_INFINITY,
      terms: new Map(),
      isForced: false,
    })
  }

  /**
   * The lineage's first entry is written at `index`. `terms` covers the entries between the shared prefix and that
   * entry.
   */
  begins(lineage: Lineage, index: number, terms: ReadonlyMap<number, number>, isForced = false): void {
    const fork = this.#forks.get(lineage)
    if (fork === undefined) return
    fork.index = index
    fork.terms = terms
    fork.isForced = isForced
  }

  /** An unforced lineage whose inherited entry at `index` differs from its parent's, with both committed (LINEAGE-1). */
  divergedAt(index: number): Lineage | undefined {
    for (const [lineage, { parent, terms, isForced }] of this.#forks) {
      // A node that crashes before it has stored the lineage commits nothing in it, and returns to the parent.
      const term = isForced || !terms.has(index) ? undefined : this.#committedTerm(lineage, index)
      if (term !== undefined && term !== (this.#committedTerm(this.committerOf(parent, index), index) ?? term))
        return lineage
    }
    return undefined
  }

  /** Whether `other` descends from `lineage` through any number of forks. */
  isAncestor(lineage: Lineage, other: Lineage): boolean {
    const parent = this.#forks.get(other)?.parent
    return parent !== undefined && (parent === lineage || this.isAncestor(lineage, parent))
  }

  /** The lineage in which the entry at `index` of `lineage`'s logs was made. */
  makerOf(lineage: Lineage, index: number): Lineage {
    for (let at = lineage; ;) {
      const fork = this.#forks.get(at)
      if (fork === undefined || index >= fork.index) return at
      at = fork.parent
    }
  }

  /** The lineage that committed the entry of `lineage` at `index`: itself or an ancestor. */
  committerOf(lineage: Lineage, index: number): Lineage {
    const fork = this.#forks.get(lineage)
    if (fork === undefined || index >= fork.index) return lineage
    const inParent = this.committerOf(fork.parent, index)
    if (index <= fork.sharedIndex) return inParent
    const term = fork.terms.get(index)
    // By log matching, the same entry implies the same prefix, even if the forking node did not know it to be
    // committed.
    return term !== undefined && term === this.#committedTerm(inParent, index) ? inParent : lineage
  }

  /** Whether the entry that `lineage` committed at `index` is in the history of `other`. */
  includes(other: Lineage, lineage: Lineage, index: number): boolean {
    return this.committerOf(other, index) === this.committerOf(lineage, index)
  }
}
