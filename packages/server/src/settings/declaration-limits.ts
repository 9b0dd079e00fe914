/**
 * Enforces the configured limits on virtual hosts, queues, exchanges and parameters for every change that this node
 * proposes, whatever its entry point. The limit travels in the proposal and is checked again when that is applied. The
 * check here spares the Raft log most refused commands.
 */
import { isDeepStrictEqual } from 'node:util'
import type { ProposalFilter } from '@warren/cluster'
import type { DeclarationLimits } from '@warren/config'
import { fail, type Timers } from '@warren/kernel'
import {
  type Command,
  isReplaceable,
  type Metadata,
  parsePolicyDefinition,
  type QueueRecord,
  queueTypeOf,
  roleOf,
} from '@warren/model'

/** The largest value of `Proposal.count_max`. No cluster can have that many objects. */
const COUNT_MAX = 2 ** 32 - 1

export function declarationLimitsFilter(limits: DeclarationLimits, timers: Timers): ProposalFilter {
  return (command, done, { metadata, propose }) => {
    const text = disabledFeature(limits, metadata, command)
    if (text !== undefined) return timers.soon(() => done(fail({ kind: 'refusedByConfiguration', text })))
    const countMax = countMaxOf(limits, command)
    if (countMax === undefined || countMax > COUNT_MAX) return propose(command, done)
    const refusal = metadata.countLimitRefusal(command, countMax)
    if (refusal !== undefined) return timers.soon(() => done(fail(refusal)))
    return propose(command, done, countMax)
  }
}

function countMaxOf(limits: DeclarationLimits, command: Command): number | undefined {
  if (command.kind === 'addVhost') return limits.vhostsMax
  if (command.kind === 'declareQueue') return limits.queuesMax
  if (command.kind === 'declareExchange') return limits.exchangesMax
  return command.kind === 'setParameter' ? limits.parametersMax?.get(command.component) : undefined
}

function disabledFeature(limits: DeclarationLimits, metadata: Metadata, command: Command): string | undefined {
  if (command.kind === 'setPolicy' || command.kind === 'setOperatorPolicy') {
    const feature = deniedPolicyFeature(limits, metadata, command)
    return feature && `cannot set policy '${command.name}': the deprecated feature ${feature} is not permitted`
  }
  if (command.kind === 'declareExchange' && command.type === 'x-local-random' && !limits.allowsLocalRandomExchanges)
    return metadata.exchange(command.vhost, command.name) === undefined
      ? `cannot declare exchange '${command.name}': exchange type x-local-random is not enabled`
      : undefined
  if (command.kind !== 'declareQueue' && command.kind !== 'changeQueue') return undefined
  const type = queueTypeOf(command.arguments)
  const isEnabled = {
    classic: limits.allowsClassicQueues,
    quorum: limits.allowsQuorumQueues,
    stream: limits.allowsStreams,
  }[type]
  if (command.kind === 'changeQueue') {
    const queue = metadata.queueByUid(command.uid)
    if (queue === undefined) return undefined
    if (!limits.allowsMasterLocator && hasMasterLocator(command) && !hasMasterLocator(queue))
      return `cannot change queue '${queue.name}': the deprecated feature queue_master_locator is not permitted`
    return isEnabled || queue.settings.type === type
      ? undefined
      : `cannot change queue '${queue.name}': queue type ${type} is not enabled`
  }
  const existing = metadata.queue(command.vhost, command.name)
  if ((existing !== undefined && !isReplaceable(existing, metadata.featureFlags)) || roleOf(command.name).isInternal)
    return undefined
  if (!isEnabled) return `cannot declare queue '${command.name}': queue type ${type} is not enabled`
  if (!command.durable && !command.exclusive && !limits.allowsTransientQueues)
    return `cannot declare queue '${command.name}': the deprecated feature transient_nonexcl_queues is not permitted`
  if (!limits.allowsMasterLocator && hasMasterLocator(command))
    return `cannot declare queue '${command.name}': the deprecated feature queue_master_locator is not permitted`
  return undefined
}

function hasMasterLocator(queue: Pick<QueueRecord, 'arguments'>): boolean {
  return queue.arguments.some(({ name }) => name === 'x-queue-master-locator')
}

/**
 * An unchanged policy is accepted, because `load_definitions` sets it again at each start. The model refuses a definition
 * that cannot be parsed.
 */
function deniedPolicyFeature(
  limits: DeclarationLimits,
  metadata: Metadata,
  {
    kind,
    vhost,
    name,
    pattern,
    applyTo,
    priority,
    definition,
  }: Extract<Command, { kind: 'setPolicy' | 'setOperatorPolicy' }>,
): string | undefined {
  const parsed = parsePolicyDefinition(definition)
  if (!parsed.ok) return undefined
  const stored = kind === 'setPolicy' ? metadata.policy(vhost, name) : metadata.operatorPolicy(vhost, name)
  const { origin: _origin, ...existing } = stored ?? { origin: undefined } // An origin adds no denied feature.
  if (isDeepStrictEqual(existing, { vhost, name, pattern, applyTo, priority, definition: parsed.value }))
    return undefined
  if (!limits.allowsMirroringPolicies && parsed.value['ha-mode'] !== undefined) return 'classic_queue_mirroring'
  if (!limits.allowsMasterLocator && parsed.value['queue-master-locator'] !== undefined) return 'queue_master_locator'
  return undefined
}
