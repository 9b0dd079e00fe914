/** Finds the existing queues and exchanges that a policy concerns, without setting it. */
import { fail, ok, type Result } from '@warren/kernel'
import { checkedPolicy } from './apply/policy.ts'
import { mergedDefinition, parseOperatorPolicyDefinition, parsePolicyDefinition } from './policies/policy-definition.ts'
import { type Policy, PolicyTable } from './policies/policy-table.ts'
import type { SetOperatorPolicy, SetPolicy } from './schema/command.ts'
import type { DomainError } from './schema/domain-error.ts'
import type { ExchangeRecord, PolicyDefinition, PolicyRecord, QueueRecord } from './schema/record.ts'
import type { MetadataState } from './state/state.ts'

export interface PreviewedQueue {
  readonly before: QueueRecord
  /** Of the command's kind: a policy or an operator policy. */
  readonly policyAfter: PolicyRecord | undefined
  /** The policy merged with the operator policy. */
  readonly definitionBefore: PolicyDefinition | undefined
  readonly definitionAfter: PolicyDefinition | undefined
}

export interface PolicyPreview {
  readonly policy: PolicyRecord
  /** The queues that would follow the policy, or follow it now. */
  readonly queues: readonly PreviewedQueue[]
  readonly exchanges: readonly { readonly before: ExchangeRecord; readonly policyAfter: PolicyRecord | undefined }[]
  /** Other policies of the same priority that match some of these objects, so that their names decide the winner. */
  readonly rivals: readonly PolicyRecord[]
}

/** O(queues and exchanges of the vhost). */
export function previewPolicy(
  state: MetadataState,
  command: SetPolicy | SetOperatorPolicy,
): Result<PolicyPreview, DomainError> {
  const isOperators = command.kind === 'setOperatorPolicy'
  const parsed = isOperators ? parseOperatorPolicyDefinition : parsePolicyDefinition
  const checked = checkedPolicy(state, command, parsed(command.definition))
  if (!checked.ok) return fail(checked.error)
  const policy = checked.value
  const tables = isOperators ? state.operatorPolicies : state.policies
  const table = new PolicyTable(policy.vhost, state.featureFlags)
  for (const record of tables.get(policy.vhost)?.records() ?? []) table.put(record)
  const put = table.put(policy)
  const topology = state.vhosts.get(policy.vhost)
  const peers = table
    .records()
    .filter(({ name, priority }) => name !== policy.name && priority === policy.priority)
    .flatMap(({ name }) => table.get(name) ?? [])
  const rivals = new Set<PolicyRecord>()
  const isConcerned = (
    subject: Parameters<PolicyTable['match']>[0],
    name: string,
    known: string | undefined,
  ): boolean => {
    if (!put.isFor(subject, name)) return known === policy.name
    for (const peer of peers) if (peer.isFor(subject, name)) rivals.add(peer.record)
    return known === policy.name || table.match(subject, name) === put
  }
  const queues: PreviewedQueue[] = []
  for (const { record: before } of topology?.queues.values() ?? []) {
    const { type } = before.settings
    if (!isConcerned(type, before.name, isOperators ? before.operatorPolicy : before.policy)) continue
    const now = table.match(type, before.name)
    const own = isOperators ? policyOf(state.policies, before, before.policy) : now
    const operators = isOperators ? now : policyOf(state.operatorPolicies, before, before.operatorPolicy)
    const definitionAfter = mergedDefinition(own?.record.definition, operators?.record.definition)
    queues.push({ before, policyAfter: now?.record, definitionBefore: state.definitionFor(before), definitionAfter })
  }
  const exchanges = isOperators ? [] : Array.from(topology?.exchanges.values() ?? [], (node) => node.record)
  return ok({
    policy,
    queues,
    exchanges: exchanges
      .filter(({ name, policy: known }) => isConcerned('exchange', name, known))
      .map((before) => ({ before, policyAfter: table.match('exchange', before.name)?.record })),
    rivals: [...rivals],
  })
}

function policyOf(
  tables: MetadataState['policies'],
  { vhost }: QueueRecord,
  name: PolicyRecord['name'] | undefined,
): Policy | undefined {
  return name === undefined ? undefined : tables.get(vhost)?.get(name)
}
