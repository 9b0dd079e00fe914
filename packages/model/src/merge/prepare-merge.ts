/**
 * Selects the definitions that a node from the losing side of a partition proposes on the winning side.
 *
 * MERGE-1 Definitions are merged only if both sides remember all their changes since the fork. A losing side that does
 * not stays a separate cluster (`PartitionMerge`), unless the other side was promoted: it then proposes the rest. If
 * the winning side does not, an outdated definition cannot be told from a new one, so only revocations of access are proposed.
 * MERGE-2 No merge leaves a user that either side deleted, or a password that either side replaced, except as an old
 * password that both sides still accept. If both sides changed a user or its permissions, it keeps only the tags and
 * permissions that both allow (revoked-access.ts).
 */

import { forkIndex, type LineageStart } from '../history/lineage.ts'
import { withoutKnownDeletions, withoutUndoneDeletions } from '../history/recreated-users.ts'
import type { MergeDefinition } from '../schema/command.ts'
import { definitionKey } from '../state/partition-rules.ts'
import type { MetadataState } from '../state/state.ts'
import { asRecord, type RevokingSide, withRevoked } from './carried-revocations.ts'
import { revocationsInVhost, type VhostDeletion, vhostDeletionsOf } from './deleted-vhosts.ts'
import { onlySetsPasswords } from './formats/unstated-tags.ts'
import { mayHarmQueues } from './promoted-site.ts'
import { withNamesFreedFirst, withOwnUids } from './queue-copies.ts'
import { asRevocation, grantsToReplacement, liftsRestriction } from './revoked-access.ts'
import { withPositionsFirst } from './shovel-positions.ts'
import { isInUse } from './used-queues.ts'

/** The history in which the losing side's definitions were changed. */
export interface MergeOrigin {
  readonly lineages: readonly LineageStart[]
  readonly appliedIndex: number
  /** As in `SitesRecord`. An old file lacks it. */
  readonly promotions?: number
  /** For each recently changed user, the password hashes that were replaced. */
  readonly formerPasswords: readonly (readonly [user: string, hashes: readonly string[]])[]
  /** Absent if there are none. An old file lacks it. */
  readonly vhostDeletions?: readonly VhostDeletion[]
}

export interface PreparedMerge {
  readonly proposed: readonly MergeDefinition[]
  /** The part of `proposed` that overrides the winning side (MERGE-2, MERGE-5). */
  readonly revocations: readonly MergeDefinition[]
  /** The part of `proposed` that changes nothing, and only records the losing side's revocations (MERGE-6). */
  readonly records: readonly MergeDefinition[]
  /** The definitions that may be new to the winning side, but cannot be merged safely (MERGE-1, MERGE-3). */
  readonly skipped: readonly MergeDefinition[]
}

export function mergeOriginOf({ lineages, recent, sites }: MetadataState, appliedIndex: number): MergeOrigin {
  const formerPasswords = [...recent.values()].flatMap(({ command, formerPasswords: hashes }) =>
    hashes !== undefined && 'name' in command ? [[command.name, hashes] as const] : [],
  )
  const starts = lineages.map(({ lineage, since }) => ({ lineage, since }))
  const vhostDeletions = vhostDeletionsOf(recent)
  const origin = { lineages: starts, appliedIndex, promotions: sites.promotions, formerPasswords }
  return vhostDeletions.length === 0 ? origin : { ...origin, vhostDeletions }
}

/** `origin` is undefined for definitions from an old file. */
export function prepareMerge(
  state: MetadataState,
  definitions: readonly MergeDefinition[],
  origin: MergeOrigin | undefined,
): PreparedMerge {
  const { recent } = state
  const fork = origin === undefined ? Number.POSITIVE_INFINITY : forkIndex(state.lineages, origin.lineages)
  // A node that was only behind has no changes of its own, but its records may be older than the discarded ones.
  const isBehind = origin !== undefined && origin.appliedIndex < fork
  if (isBehind && recent.sharedUpTo > origin.appliedIndex)
    return { proposed: [], revocations: [], records: [], skipped: [] }
  const isOutdated = recent.sharedUpTo >= fork
  const isSiteLoss = (origin?.promotions ?? 0) < state.sites.promotions
  const known = definitions.filter((definition) => recent.hasLastChangeOf(definition))
  const knownChanges = new Set(
    definitions.flatMap(({ command: { kind }, seen }) => (kind === 'addUser' || kind === 'addVhost' ? seen : [])),
  )
  const losingSide = losingSideOf(definitions, origin, fork)
  const proposed: MergeDefinition[] = []
  const revocations: MergeDefinition[] = []
  const records: MergeDefinition[] = []
  const skipped: MergeDefinition[] = []
  const addressed = withOwnUids(state, withoutKnownDeletions(withoutUndoneDeletions(definitions), known))
  for (const lost of withPositionsFirst(state, withNamesFreedFirst(state, addressed))) {
    const merged = withRevoked(state, recent.withSharedChanges(lost), losingSide)
    const { command, seen, isRecreated } = merged
    const isConflict = [...recent.lastChanges(definitionKey(command) ?? '')].some((change) => !seen.includes(change))
    const { formerPasswords: hashes = [] } = merged
    const hasSameTags = merged.hasSameTags ?? onlySetsPasswords(lost, hashes)
    const user = { formerPasswords: hashes, isReplaced: isRecreated && !isOutdated, hasSameTags, fork }
    const widensAccess =
      liftsRestriction(state, command, fork) || grantsToReplacement(state, command, fork, knownChanges)
    const revocation = isConflict || isOutdated || widensAccess ? asRevocation(state, merged, user) : undefined
    const isSafe = !isOutdated && !widensAccess && !(isSiteLoss && mayHarmQueues(state, merged))
    const isVhostKept = keepsVhost(state, merged, isSafe && !isConflict)
    const record =
      isSafe && revocation === undefined && (isConflict || isVhostKept) ? asRecord(state, merged) : undefined
    const cleared = isVhostKept ? revocationsInVhost(state, merged, losingSide) : []
    if (revocation !== undefined) revocations.push(revocation)
    if (record !== undefined) records.push(record)
    revocations.push(...cleared)
    proposed.push(...cleared) // Once the deletion is recorded, no node repeats these.
    if (revocation !== undefined || isSafe) proposed.push(revocation ?? record ?? merged)
    else if (!recent.hasLastChangeOf(merged)) skipped.push(merged)
  }
  return { proposed, revocations, records, skipped }
}

/** True for the change of a vhost that does not delete the winning side's vhost, nor therefore its permissions. */
function keepsVhost(state: MetadataState, { command, isRecreated, side }: MergeDefinition, applies: boolean): boolean {
  if (command.kind !== 'deleteVhost' && command.kind !== 'addVhost') return false
  if (!state.vhosts.has(command.name)) return false
  const deletes = command.kind === 'deleteVhost' || isRecreated
  return !applies || !deletes || isInUse(state, { kind: 'deleteVhost', name: command.name }, side)
}

function losingSideOf(
  definitions: readonly MergeDefinition[],
  origin: MergeOrigin | undefined,
  fork: number,
): RevokingSide {
  const userDeletions = new Map<string, string | undefined>()
  for (const { command, seen } of definitions)
    if (command.kind === 'deleteUser') userDeletions.set(command.name, seen.at(-1))
  const { formerPasswords, vhostDeletions = [] } = origin ?? {}
  return { definitions, fork, formerPasswords: new Map(formerPasswords), userDeletions, vhostDeletions }
}
