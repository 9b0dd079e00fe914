/**
 * Policies and operator policies. A queue or exchange follows at most one of each, and its record carries the resulting
 * settings. This file keeps the records up to date, so that no other code needs to match policies.
 */

import { fail, ok, type Result, type VhostName } from '@warren/kernel'
import { exchangeRecord } from '../arguments/exchange-arguments.ts'
import { areOrderedAlike, formerOf } from '../arguments/former-queue.ts'
import { queueSettings } from '../arguments/queue-settings.ts'
import { oldPolicyRefusal } from '../formats/old-refusals.ts'
import {
  disabledFlagOfPolicy,
  parseOperatorPolicyDefinition,
  parsePolicyDefinition,
  policyDefinitionText,
} from '../policies/policy-definition.ts'
import { originAfterRewrite } from '../policies/policy-origin.ts'
import { compilePolicyPattern, type Policy, type PolicySubject, type PolicyTable } from '../policies/policy-table.ts'
import type { ExchangeNode } from '../routing/graph/node.ts'
import type { ClearOperatorPolicy, ClearPolicy, SetOperatorPolicy, SetPolicy } from '../schema/command.ts'
import type { DomainError, PolicyProblem } from '../schema/domain-error.ts'
import type { ExchangeRecord, PolicyDefinition, PolicyRecord, PolicyTarget, QueueRecord } from '../schema/record.ts'
import type { Change } from '../state/change.ts'
import { changeInSteps, type Decision, keep, refuse, type Steps } from '../state/decision.ts'
import { place, withoutMirrors } from '../state/placement.ts'
import type { MetadataState } from '../state/state.ts'

export const RATE_KEYS = ['max-delivery-rate', 'max-delivery-burst']
const TARGETS: ReadonlySet<string> = new Set<PolicyTarget>([
  'queues',
  'exchanges',
  'all',
  'classic_queues',
  'quorum_queues',
  'streams',
])

export function decideSetPolicy(state: MetadataState, command: SetPolicy, isMerged = false): Decision {
  const checked = checkedPolicy(state, command, parsePolicyDefinition(command.definition), isMerged)
  if (!checked.ok) return refuse(checked.error)
  const policy = checked.value
  if (isAlreadySet(state.policies, policy)) return keep()
  return changeInSteps((target) => applyPolicyChange(target, target.putPolicy(policy)))
}

/** Operator policies apply to queues only, because exchanges have no limits. */
export function decideSetOperatorPolicy(state: MetadataState, command: SetOperatorPolicy, isMerged = false): Decision {
  const checked = checkedPolicy(state, command, parseOperatorPolicyDefinition(command.definition), isMerged)
  if (!checked.ok) return refuse(checked.error)
  if (isAlreadySet(state.operatorPolicies, checked.value)) return keep()
  return changeInSteps((target) => applyOperatorPolicyChange(target, target.putOperatorPolicy(checked.value)))
}

/**
 * A command without an origin keeps that of the policy which it replaces. One that `isMerged` after a partition states
 * the origin that its side had, so a policy that was deleted and set again there has none.
 */
export function checkedPolicy(
  state: MetadataState,
  command: SetPolicy | SetOperatorPolicy,
  definition: Result<PolicyDefinition, PolicyProblem>,
  isMerged = false,
): Result<PolicyRecord, DomainError> {
  const { vhost, name, pattern, applyTo, priority } = command
  if (!state.vhosts.has(vhost)) return fail({ kind: 'noSuchVhost', vhost })
  const problems: PolicyProblem[] = definition.ok ? [] : [definition.error]
  if (!isTarget(applyTo)) problems.push({ kind: 'unknownTarget', applyTo })
  const rateKey = definition.ok ? RATE_KEYS.find((key) => definition.value[key] !== undefined) : undefined
  if (applyTo === 'streams' && rateKey !== undefined) problems.push({ kind: 'notForStreams', key: rateKey })
  const compiled = compilePolicyPattern(pattern)
  if (!compiled.ok) problems.push({ kind: 'invalidPattern', reason: compiled.error.reason })
  if (!definition.ok || !isTarget(applyTo) || problems.length > 0) return fail({ kind: 'invalidPolicy', problems })
  const isOperatorPolicy = command.kind === 'setOperatorPolicy'
  const flag = disabledFlagOfPolicy(definition.value, isOperatorPolicy, state.featureFlags)
  if (flag !== undefined) return fail({ kind: 'featureFlagDisabled', flag: flag.name })
  const isBeyondRe2 = compiled.ok && compiled.value.isBeyondRe2
  const facts = { definition: definition.value, applyTo, isOperatorPolicy, isBeyondRe2 }
  const oldRefusal = oldPolicyRefusal(state.featureFlags, facts)
  if (oldRefusal !== undefined) return fail(oldRefusal)

  const tables = command.kind === 'setPolicy' ? state.policies : state.operatorPolicies
  const known = isMerged ? undefined : tables.get(vhost)?.get(name)?.record
  const isMember = (node: string): boolean => [...state.members.values()].some((member) => member.name === node)
  const written = { applyTo, definition: definition.value }
  const origin = command.origin ?? originAfterRewrite(known, written, isMember, state.featureFlags)
  return ok({ vhost, name, pattern, applyTo, definition: definition.value, priority, ...(origin && { origin }) })
}

export function decideClearPolicy(state: MetadataState, command: ClearPolicy): Decision {
  const { vhost, name } = command
  const policy = state.policies.get(vhost)?.get(name)
  if (policy === undefined) return refuse({ kind: 'noSuchPolicy', policy: name, vhost })
  return changeInSteps((target) => {
    target.removePolicy(policy.record)
    return applyPolicyChange(target, policy)
  })
}

export function decideClearOperatorPolicy(state: MetadataState, command: ClearOperatorPolicy): Decision {
  const { vhost, name } = command
  const policy = state.operatorPolicies.get(vhost)?.get(name)
  if (policy === undefined) return refuse({ kind: 'noSuchPolicy', policy: name, vhost })
  return changeInSteps((target) => {
    target.removeOperatorPolicy(policy.record)
    return applyOperatorPolicyChange(target, policy)
  })
}

/** Updates every queue and exchange that `changed` applied to before or applies to now. */
function* applyPolicyChange(target: Change, changed: Policy): Steps {
  const { vhost } = changed.record
  const topology = target.state.vhosts.get(vhost)
  const table = target.state.policies.get(vhost)
  for (const node of topology?.exchanges.values() ?? []) {
    const found = policyAfter(table, changed, 'exchange', node.record)
    if (found !== undefined) updateExchange(target, node, found.policy)
  }
  for (const node of topology?.queues.values() ?? []) {
    const found = policyAfter(table, changed, node.record.settings.type, node.record)
    if (found !== undefined) updateQueue(target, { ...node.record, policy: found.policy?.record.name })
    yield
  }
}

/** Like `applyPolicyChange`, for an operator policy. */
function* applyOperatorPolicyChange(target: Change, changed: Policy): Steps {
  const { vhost } = changed.record
  const table = target.state.operatorPolicies.get(vhost)
  for (const { record } of target.state.vhosts.get(vhost)?.queues.values() ?? []) {
    const { name, operatorPolicy, settings } = record
    const found = policyAfter(table, changed, settings.type, { name, policy: operatorPolicy })
    if (found !== undefined) updateQueue(target, { ...record, operatorPolicy: found.policy?.record.name })
    yield
  }
}

/**
 * Returns the new policy of `record`, or undefined if the change does not affect it. Only a record that followed the
 * changed policy is matched against all policies, which keeps a change cheap when there are many.
 */
function policyAfter(
  table: PolicyTable | undefined,
  changed: Policy,
  subject: PolicySubject,
  record: Pick<QueueRecord | ExchangeRecord, 'name' | 'policy'>,
): { readonly policy: Policy | undefined } | undefined {
  const { name, policy } = record
  if (policy === changed.record.name) return { policy: table?.match(subject, name) }
  const current = table?.get(changed.record.name)
  if (current === undefined) return undefined
  if (policy !== undefined && table?.get(policy)?.outranks(current) === true) return undefined
  return current.isFor(subject, name) ? { policy: current } : undefined
}

function updateExchange(target: Change, node: ExchangeNode, policy: Policy | undefined): void {
  const { name, definition } = policy?.record ?? {}
  target.replaceExchange(node, exchangeRecord(node.record, name, definition, node.record.declaredAt))
}

/** `queue` names its new policies, but still has its old settings. */
export function updateQueue(target: Change, queue: QueueRecord): void {
  const { index, state } = target
  const isExclusive = queue.exclusiveOwner !== undefined
  const definition = state.definitionFor(queue, queue.settings.type)
  const settings = queueSettings(queue.arguments, definition, isExclusive, queue.quorumDefaults, queue.durable)
  const configured = { ...queue, settings }
  // A new delivery order is recorded as for change_queue: delivery progress noted under the old order must not be reused.
  const changed = areOrderedAlike(queue.settings, settings)
    ? configured
    : { ...configured, former: formerOf(queue, configured, index, false, state.featureFlags) }
  const isUnmirrored = queue.settings.mirroring !== undefined && settings.mirroring === undefined
  target.replaceQueue(isUnmirrored ? withoutMirrors(state, changed, index) : place(state, changed, index))
}

function isTarget(applyTo: string): applyTo is PolicyTarget {
  return TARGETS.has(applyTo)
}

function isAlreadySet(tables: ReadonlyMap<VhostName, PolicyTable>, policy: PolicyRecord): boolean {
  const known = tables.get(policy.vhost)?.get(policy.name)?.record
  return known !== undefined && isSame(known, policy)
}

function isSame(left: PolicyRecord, right: PolicyRecord): boolean {
  return (
    left.pattern === right.pattern &&
    left.applyTo === right.applyTo &&
    left.priority === right.priority &&
    left.origin?.rabbitmqVersion === right.origin?.rabbitmqVersion &&
    left.origin?.hasForeignNodes === right.origin?.hasForeignNodes &&
    left.origin?.keepsClassicQueues === right.origin?.keepsClassicQueues &&
    policyDefinitionText(left.definition) === policyDefinitionText(right.definition)
  )
}
