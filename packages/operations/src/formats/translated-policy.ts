/**
 * Until the feature flag warren_0.6.0, an import stored a translation of a RabbitMQ policy, without an origin: a count in
 * place of foreign nodes, and `dead-letter-strategy` to exclude classic queues.
 */

import { isDeepStrictEqual } from 'node:util'
import { keyExcludingClassic, listedNodes, type Metadata, parsePolicyDefinition, policyOrigin } from '@warren/model'
import { CLASSIC_TARGETS, LATE_3, type PolicyCommand, storedPolicy } from '../imported-policies/imported-policy.ts'

/**
 * A tool that owns a policy writes its original back over the translation. That must not change the policy's meaning, so
 * the original gets an origin.
 */
export function keepingMeaning<Written extends PolicyCommand>(metadata: Metadata, command: Written): Written {
  const known =
    command.kind === 'setPolicy' && command.origin === undefined ? storedPolicy(metadata, command) : undefined
  if (known === undefined || known.origin !== undefined) return command
  const isSameRule = known.pattern === command.pattern && known.applyTo === command.applyTo
  const parsed = parsePolicyDefinition(command.definition)
  if (!isSameRule || !parsed.ok || isDeepStrictEqual(parsed.value, known.definition)) return command

  const nodes = listedNodes(parsed.value)
  const hasForeignNodes = nodes !== undefined && ![...metadata.members()].some(({ name }) => nodes.includes(name))
  const counted = hasForeignNodes ? { ...parsed.value, 'ha-mode': 'exactly', 'ha-params': nodes.length } : parsed.value
  const forQuorum = { rabbitmqVersion: LATE_3 }
  const isForQuorum =
    CLASSIC_TARGETS.includes(known.applyTo) &&
    keyExcludingClassic({ applyTo: known.applyTo, definition: parsed.value, origin: forQuorum }) !== undefined &&
    isDeepStrictEqual(known.definition, { ...counted, 'dead-letter-strategy': 'at-most-once' })
  if (!isForQuorum && !isDeepStrictEqual(known.definition, counted)) return command

  return { ...command, origin: policyOrigin(isForQuorum ? LATE_3 : undefined, hasForeignNodes) }
}
