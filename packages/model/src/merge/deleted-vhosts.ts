/**
 * A vhost that the losing side has deleted survives the merge if the winning side may have messages in it.
 *
 * MERGE-5 Such a vhost loses its permissions, as it did on the losing side. The winning side's grants since the fork stay
 * only if that side has added a vhost of that name, or if an earlier merge has already revoked the permissions.
 */
import type { VhostName } from '@warren/kernel'
import type { MergeDefinition } from '../schema/command.ts'
import { keyOf } from '../state/partition-rules.ts'
import { joinedChangesOf, type RecentDefinition } from '../state/recent-definitions.ts'
import type { MetadataState } from '../state/state.ts'

/** The last deletion of a vhost that was added again. */
export interface VhostDeletion extends NonNullable<RecentDefinition['deletion']> {
  readonly name: VhostName
}

export interface LosingSide {
  readonly definitions: readonly MergeDefinition[]
  readonly vhostDeletions: readonly VhostDeletion[]
  /** The first Raft index at which the two histories may differ. */
  readonly fork: number
}

export function vhostDeletionsOf(recent: MetadataState['recent']): readonly VhostDeletion[] {
  return [...recent.values()].flatMap(({ command, deletion }) =>
    command.kind === 'addVhost' && deletion !== undefined ? [{ ...deletion, name: command.name }] : [],
  )
}

/** The identifier of the losing side's deletion of the vhost, unless the winning side has it. */
export function unknownVhostDeletion(
  { recent }: MetadataState,
  { command, seen }: MergeDefinition,
  { vhostDeletions, fork }: LosingSide,
): string | undefined {
  if ((command.kind !== 'deleteVhost' && command.kind !== 'addVhost') || !Number.isFinite(fork)) return undefined
  const undone = vhostDeletions.find(({ name, changedAt }) => name === command.name && changedAt >= fork)
  const deletion = command.kind === 'deleteVhost' ? seen.at(-1) : undone?.id
  return recent.get(keyOf('vhost', command.name))?.seen.includes(deletion ?? '') === true ? undefined : deletion
}

/** MERGE-5. The revocations that follow from a change that is not merged. Empty unless it has deleted a vhost. */
export function revocationsInVhost(
  state: MetadataState,
  merged: MergeDefinition,
  losingSide: LosingSide,
): readonly MergeDefinition[] {
  const { recent, permissions, users } = state
  const { command, seen, side } = merged
  const { definitions, fork } = losingSide
  const deletion = unknownVhostDeletion(state, merged, losingSide)
  if (deletion === undefined || !('name' in command)) return []
  const vhost = command.name as VhostName // Only a command about a vhost has such a deletion.
  const own = recent.get(keyOf('vhost', vhost))

  const changeOf = (user: string): RecentDefinition | undefined => recent.get(keyOf('permissions', user, vhost))
  const isRepeated = [...users.keys()].some((user) => changeOf(user)?.seen.includes(deletion))
  const isAnotherVhost =
    own !== undefined && own.changedAt >= fork && !joinedChangesOf(own).some((change) => seen.includes(change))
  const keepsNewGrants = isRepeated || isAnotherVhost
  const grantedAgain = new Set(
    definitions.flatMap(({ command: lost }) =>
      lost.kind === 'setPermissions' && lost.vhost === vhost ? lost.user : [],
    ),
  )

  const inVhost = [...permissions.values()].filter((permission) => permission.vhost === vhost)
  return inVhost.flatMap(({ user }): MergeDefinition[] => {
    const { changedAt = 0, seen: known = [] } = changeOf(user) ?? {}
    if (grantedAgain.has(user) || (keepsNewGrants && changedAt >= fork)) return []
    const clear = { kind: 'clearPermissions', user, vhost } as const
    return [{ kind: 'mergeDefinition', command: clear, seen: [...known.slice(-1), deletion], isRecreated: false, side }]
  })
}
