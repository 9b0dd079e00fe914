/** The two sides of a partition, for tests. */
import type { Lineage } from '@warren/kernel'
import { currentCluster, hare, mole, nodeDown, Replica } from '../metadata.arbitrary.ts'
import { Metadata } from '../metadata.ts'
import type { Command, MergeDefinition } from '../schema/command.ts'
import type { PreparedMerge } from './prepare-merge.ts'

/** The node mole continues alone and loses. `whole` becomes the winning side, on which mole is down. */
export class Partition {
  readonly won: Replica
  readonly lost = new Replica()

  constructor(whole: Replica) {
    this.won = whole
    this.lost.metadata = Metadata.restore(whole.metadata.snapshot())
    this.lost.index = whole.index
    this.lost.name = 'lost'
    this.lost.do({ kind: 'startLineage', lineage: 7 as Lineage, node: mole, forgotten: [] })
    whole.do(nodeDown(mole, 1))
  }

  /** Splits hare and mole, which have applied `commands` and discarded the records of these changes. */
  static after(...commands: readonly Command[]): Partition {
    const whole = currentCluster([hare, mole])
    for (const command of commands) whole.do(command)
    settle(whole)
    return new Partition(whole)
  }

  prepare(definitions: readonly MergeDefinition[] = this.lost.metadata.recentDefinitions()): PreparedMerge {
    return this.won.metadata.prepareMerge(definitions, this.lost.metadata.mergeOrigin())
  }

  /** Merges as a node of the losing side does before it is up. Returns true if that changed a definition. */
  merge(definitions?: readonly MergeDefinition[]): boolean {
    const applied = this.prepare(definitions).proposed.map((command) => this.won.apply(command))
    return applied.some(({ outcome }) => outcome.ok && outcome.value.changed)
  }
}

/** Discards the records of all changes, as a cluster does when all of its members have them. */
export function settle(replica: Replica): void {
  replica.do({ kind: 'settleDefinitions', upTo: 0, sharedUpTo: replica.index })
  replica.do({ kind: 'settleDefinitions', upTo: replica.index })
}
