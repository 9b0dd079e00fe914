/** Gives a new virtual host the limits, operator policies and users that the configuration has for it. */
import type { ProposalFilter, ProposeOutcome } from '@warren/cluster'
import type { VhostDefaults } from '@warren/config'
import { fail, type VhostName } from '@warren/kernel'
import { type Command, compilePattern, LIMITS_NAME, VHOST_LIMITS } from '@warren/model'

type Hash = (password: string) => string

/** The limits and operator policies. */
export function restrictionCommands({ limits, policies }: VhostDefaults, vhost: VhostName): readonly Command[] {
  const commands: Command[] = []
  const [limit] = matching(limits, vhost)
  if (limit !== undefined)
    commands.push({ kind: 'setParameter', component: VHOST_LIMITS, vhost, name: LIMITS_NAME, value: limit.value })
  for (const { name, pattern, applyTo, definition } of matching(policies, vhost))
    commands.push({ kind: 'setOperatorPolicy', vhost, name, pattern, applyTo, definition, priority: 0 })
  return commands
}

/** `addUser` is refused for a user that exists, which keeps that user's password and tags. */
export function userCommands({ users }: VhostDefaults, vhost: VhostName, hash: Hash): readonly Command[] {
  return matching(users, vhost).flatMap(({ name, password, tags, permissions }): Command[] => [
    { kind: 'addUser', name, passwordHash: password === undefined ? '' : hash(password), tags },
    { kind: 'setPermissions', user: name, vhost, ...permissions },
  ])
}

/**
 * The restrictions are proposed in the same batch as the virtual host, so that it is not left without them when the
 * leader fails or the request times out. Users are added only once the virtual host exists. The proposer gets its
 * answer after all of these commands, or gets the first failure.
 */
export function vhostDefaultsFilter(defaults: VhostDefaults, hash: Hash): ProposalFilter {
  return (command, done, { metadata, propose }) => {
    if (command.kind !== 'addVhost' || metadata.vhost(command.name) !== undefined) {
      propose(command, done)
      return
    }
    const proposeAll = (commands: readonly Command[], then: (outcomes: readonly ProposeOutcome[]) => void): void => {
      const outcomes: ProposeOutcome[] = []
      let left = commands.length
      if (left === 0) then(outcomes)
      commands.forEach((one, at) => {
        propose(one, (outcome) => {
          outcomes[at] = outcome
          left -= 1
          if (left === 0) then(outcomes)
        })
      })
    }
    proposeAll([command, ...restrictionCommands(defaults, command.name)], (first) => {
      proposeAll(first.some(isFailure) ? [] : userCommands(defaults, command.name, hash), (second) => {
        const outcome = [...first, ...second].find(isFailure) ?? first[0]
        if (outcome === undefined) return
        // Once the virtual host was submitted, the change as a whole may have taken effect.
        const isPartial = outcome !== first[0] && !outcome.ok && outcome.error.kind === 'unavailable'
        done(isPartial ? fail({ kind: 'unavailable', text: outcome.error.text }) : outcome)
      })
    })
  }
}

function isFailure(outcome: ProposeOutcome): boolean {
  return !outcome.ok && outcome.error.kind !== 'userExists'
}

function matching<Entry extends { readonly vhostPattern: string }>(
  entries: readonly Entry[],
  vhost: VhostName,
): readonly Entry[] {
  return entries.filter(({ vhostPattern }) => {
    const pattern = compilePattern(vhostPattern)
    return pattern.ok && pattern.value.matches(vhost)
  })
}
