/**
 * Enforces the configured limits on virtual hosts, queues, exchanges and parameters for every change that this node
 * proposes, whatever its entry point. The limit travels in the proposal and is checked again when that is applied. The
 * check here spares the Raft log most refused commands. Until `exact_limits` is enabled it is the only one, so it then
 * also counts this node's pending proposals.
 */
import { isDeepStrictEqual } from 'node:util'
import type { ProposalFilter } from '@warren/cluster'
import type { DeclarationLimits } from '@warren/config'
import { fail, type Timers } from '@warren/kernel'
import {
  type Command,
  hasCapability,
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
  const pending = new Set<Command>()
  return (command, done, { metadata, propose }) => {
    const text = disabledFeature(limits, metadata, command)
    if (text !== undefined) return timers.soon(() => done(fail({ kind: 'refusedByConfiguration', text })))
    const countMax = countMaxOf(limits, command)
    if (countMax === undefined || countMax > COUNT_MAX) return propose(command, done)
    // The exact number takes O(pending), so it is determined only near the limit.
    const refusal =
      metadata.countLimitRefusal(command, countMax, pending.size) &&
      metadata.countLimitRefusal(command, countMax, otherCreations(metadata, command, pending))
    if (refusal !== undefined) return timers.soon(() => done(fail(refusal)))
    if (!hasCapability(metadata.featureFlags, 'limitsExactly')) pending.add(command)
    const ended: typeof done = (outcome) => {
      pending.delete(command)
      done(outcome)
    }
    return propose(command, ended, countMax)
  }
}

/** The other objects of the command's kind that `pending` creates. A proposal stays pending briefly after it is applied. */
function otherCreations(metadata: Metadata, command: Command, pending: ReadonlySet<Command>): number {
  const kindOf = (one: Command): string => (one.kind === 'setParameter' ? `parameter ${one.component}` : one.kind)
  const idOf = (one: Command): string => JSON.stringify(one, ['vhost', 'name'])
  const ids = new Set([...pending].filter((one) => kindOf(one) === kindOf(command) && isNew(metadata, one)).map(idOf))
  ids.delete(idOf(command))
  return ids.size
}

function isNew(metadata: Metadata, command: Command): boolean {
  switch (command.kind) {
    case 'addVhost':
      return metadata.vhost(command.name) === undefined
    case 'declareQueue': {
      const queue = metadata.queue(command.vhost, command.name)
      return (queue === undefined || isReplaceable(queue)) && !roleOf(command.name).isInternal
    }
    case 'declareExchange':
      return metadata.exchange(command.vhost, command.name) === undefined
    case 'setParameter':
      return ![...metadata.parameters()].some(
        ({ component, vhost, name }) =>
          component === command.component && vhost === command.vhost && name === command.name,
      )
    default:
      return false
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
    return isNew(metadata, command)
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
  if (!isNew(metadata, command)) return undefined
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
