/**
 * The latest Raft terms of a history, by which nodes compare their logs (decision 0077). The list has every identified
 * term after its first one. A snapshot of an earlier release lacks it, so it affects neither a command's outcome nor the state hash.
 */
import type { Proposal, TermStart } from '../schema/command.ts'

/** Every heartbeat carries the list. A cluster begins a term only when its Raft leader stops or fails. */
export const TERM_STARTS_MAX = 64

/** Returns the list as it is after the proposal. */
export function termStartsAfter(starts: readonly TermStart[], { termStart, command }: Proposal): readonly TermStart[] {
  if (termStart !== undefined) return [...starts, termStart].slice(-TERM_STARTS_MAX)
  // An old log has started this lineage without `forkedAfter`, so the earlier terms can no longer be compared.
  return command.kind === 'startLineage' ? [] : starts
}
