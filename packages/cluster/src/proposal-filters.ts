import type { Command, Initiator } from '@warren/model'
import type { MetadataReplica } from './consensus/metadata-replica.ts'
import type { ProposeDone } from './interfaces/metadata-access.ts'
import type { ProposalFilter } from './service-options.ts'

/** Passes a command through the filters in their order, and proposes whatever the last one lets through. */
export function proposeThrough(
  filters: readonly ProposalFilter[],
  replica: MetadataReplica,
  first: Command,
  firstDone: ProposeDone,
  initiator?: Initiator,
): void {
  const pass = (at: number, command: Command, done: ProposeDone, countMax?: number): void => {
    const filter = filters[at]
    const propose = (next: Command, then: ProposeDone, max = next === command ? countMax : undefined): void =>
      pass(at + 1, next, then, max)
    if (filter === undefined) replica.propose(command, done, countMax, initiator)
    else filter(command, done, { metadata: replica.metadata, propose })
  }
  pass(0, first, firstDone)
}
