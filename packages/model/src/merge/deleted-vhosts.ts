/**
 * A vhost that the losing side has deleted survives the merge if the winning side may have messages in it.
 *
 * MERGE-5 Such a vhost loses its permissions, as it did on the losing side. The winning side's grants since the fork stay
 * only if that side has added a vhost of that name, or if an earlier merge has already revoked the permissions.
 */
import type { VhostName } from '@warren/kernel'
import type { MergeDefinition } from '../schema/command.ts'
import { keyOf } from '../state/partition-rules.ts'
import type { RecentDefinition } from '../state/recent-definitions.ts'
import type { MetadataState } from '../state/state.ts'

/** The last deletion of a vhost that was added again. */
export interface VhostDeletion extends NonNullable<RecentDefinition['deletion']> {
  readonly name: VhostName
}

interface LosingSide {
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

/** MERGE-5. The revocations that follow from a change that is not merged. Empty unless it has deleted a vhost. */
export function revocationsInVhost(
  { recent, permissions, users }: MetadataState,
  { command, seen, side }: MergeDefinition,
  { definitions, vhostDeletions, fork }: LosingSide,
): readonly MergeDefinition[] {
  if ((command.kind !== 'deleteVhost' && command.kind !== 'addVhost') || !Number.isFinite(fork)) return []
  const { name: vhost } = command
  const undone = vhostDeletions.find(({ name, changedAt }) => name === vhost && changedAt >= fork)
  const deletion = command.kind === 'deleteVhost' ? seen.at(-1) : undone?.id
  const own = recent.get(keyOf('vhost', vhost))
  if (deletion === undefined || own?.seen.includes(deletion) === true) return []

  const changeOf = (user: string): RecentDefinition | undefined => recent.get(keyOf('permissions', user, vhost))
  const isRepeated = [...users.keys()].some((user) => changeOf(user)?.seen.includes(deletion))
  const keepsNewGrants = isRepeated || (own?.changedAt ?? 0) >= fork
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
