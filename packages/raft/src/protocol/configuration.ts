/** The membership of a Raft group. Voters form quorums; learners only replicate (dissertation §4.1). */
import { assertNever, fail, ok, type Result } from '@warren/kernel'

/** A member's identity, which is a `NodeId` in the cluster. A member that is reset gets a new one. */
export type PeerId = string

export type Configuration = {
  readonly voters: readonly PeerId[]
  readonly learners: readonly PeerId[]
}

/** A change affects one server, so the majorities of consecutive configurations overlap without a joint phase. */
export type ConfigurationChange =
  | { readonly kind: 'addLearner'; readonly peer: PeerId }
  /** `isStopped` skips the catch-up check, for a stopped peer when the running voters remain a majority. */
  | { readonly kind: 'promoteVoter'; readonly peer: PeerId; readonly isStopped?: boolean }
  | { readonly kind: 'makeLearner'; readonly peer: PeerId }
  | { readonly kind: 'remove'; readonly peer: PeerId }

/** The reasons why a change does not apply to the current configuration. */
export type InvalidChange =
  | { readonly kind: 'alreadyMember'; readonly peer: PeerId }
  | { readonly kind: 'notMember'; readonly peer: PeerId }
  | { readonly kind: 'alreadyVoter'; readonly peer: PeerId }
  | { readonly kind: 'notVoter'; readonly peer: PeerId }
  | { readonly kind: 'lastVoter'; readonly peer: PeerId }

export function isVoter(configuration: Configuration, peer: PeerId): boolean {
  return configuration.voters.includes(peer)
}

/** The number of voters in a majority. */
export function quorumOf(configuration: Configuration): number {
  return (configuration.voters.length >>> 1) + 1
}

/** Returns the configuration after `change`. The order of the members is preserved. */
export function changeConfiguration(
  configuration: Configuration,
  change: ConfigurationChange,
): Result<Configuration, InvalidChange> {
  const { voters, learners } = configuration
  const { kind, peer } = change
  const votes = voters.includes(peer)
  const learns = learners.includes(peer)
  if (kind === 'addLearner') {
    if (votes || learns) return fail({ kind: 'alreadyMember', peer })
    return ok({ voters, learners: [...learners, peer] })
  }
  if (!votes && !learns) return fail({ kind: 'notMember', peer })
  if (kind !== 'promoteVoter' && votes && voters.length === 1) return fail({ kind: 'lastVoter', peer })
  switch (kind) {
    case 'promoteVoter':
      if (votes) return fail({ kind: 'alreadyVoter', peer })
      return ok({ voters: [...voters, peer], learners: without(learners, peer) })
    case 'makeLearner':
      if (!votes) return fail({ kind: 'notVoter', peer })
      return ok({ voters: without(voters, peer), learners: [...learners, peer] })
    case 'remove':
      return ok({ voters: without(voters, peer), learners: without(learners, peer) })
    default:
      return assertNever(kind)
  }
}

function without(peers: readonly PeerId[], peer: PeerId): readonly PeerId[] {
  return peers.filter((other) => other !== peer)
}
