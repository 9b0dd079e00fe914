/** The policies of one vhost, ranked by precedence. */

import { assert, type PolicyName, type VhostName } from '@warren/kernel'
import { withSafeDeliveryLimit } from '../arguments/classic-delivery-limit.ts'
import { TARGET_GROUP_SIZE_KEY } from '../arguments/settings/setting.ts'
import { wasExcludedByKey } from '../formats/old-definitions.ts'
import { followsOldRule } from '../formats/old-rules.ts'
import { compilePattern, type Pattern } from '../patterns/pattern.ts'
import { retainedFrom, roleOf } from '../schema/names.ts'
import { QUEUE_TYPE_NAMES, QUEUE_TYPES } from '../schema/queue-types.ts'
import type { PolicyDefinition, PolicyRecord, PolicyTarget, QueueType } from '../schema/record.ts'
import { appliedDefinition, isApplicableTo } from './policy-origin.ts'

/**
 * `exchange`, or a queue type. `new TYPE` is for placing a new queue, and also matches policies with keys of other
 * types.
 */
export type PolicySubject = 'exchange' | QueueType | `new ${QueueType}`

export class PolicyTable {
  readonly vhost: VhostName
  readonly #policies = new Map<PolicyName, Policy>()
  readonly #featureFlags: ReadonlySet<string>
  #ranked: readonly Policy[] = []

  /** `featureFlags` is the cluster's own set, so that matching changes with the command that enables a flag. */
  constructor(vhost: VhostName, featureFlags: ReadonlySet<string>) {
    this.vhost = vhost
    this.#featureFlags = featureFlags
  }

  get size(): number {
    return this.#policies.size
  }

  /** In order of creation. */
  records(): readonly PolicyRecord[] {
    return Array.from(this.#policies.values(), ({ record }) => record)
  }

  get(name: PolicyName): Policy | undefined {
    return this.#policies.get(name)
  }

  /** Adds the policy, or replaces the one of the same name. */
  put(record: PolicyRecord): Policy {
    const policy = new Policy(record, this.#featureFlags)
    this.#policies.set(record.name, policy)
    this.#rank()
    return policy
  }

  remove(name: PolicyName): void {
    this.#policies.delete(name)
    this.#rank()
  }

  /** Returns the policy that applies. Costs one pattern match per policy at worst. */
  match(subject: PolicySubject, name: string): Policy | undefined {
    for (const policy of this.#ranked) if (policy.isFor(subject, name)) return policy
    return undefined
  }

  #rank(): void {
    this.#ranked = [...this.#policies.values()].sort((left, right) => (left.outranks(right) ? -1 : 1))
  }
}

export class Policy {
  readonly record: PolicyRecord
  readonly #pattern: Pattern
  readonly #subjects = new Set<PolicySubject>()
  /** Queues share their settings by the identity of a definition, so each is derived only once. */
  readonly #applied: Partial<Record<QueueType, PolicyDefinition>> = {}
  #withoutGroupSize: PolicyDefinition | undefined = undefined
  #withSafeLimit: PolicyDefinition | undefined = undefined
  readonly #featureFlags: ReadonlySet<string>

  constructor(record: PolicyRecord, featureFlags: ReadonlySet<string>) {
    const pattern = compilePolicyPattern(record.pattern)
    assert(pattern.ok, 'the pattern of a policy was compiled before it was stored')
    this.record = record
    this.#pattern = pattern.value
    this.#featureFlags = featureFlags
    const { applyTo } = record
    if (applyTo === 'all' || applyTo === 'exchanges') this.#subjects.add('exchange')
    for (const type of QUEUE_TYPE_NAMES) {
      if (applyTo !== 'all' && applyTo !== 'queues' && applyTo !== QUEUE_TYPES[type].policies.target) continue
      this.#subjects.add(`new ${type}`)
      if (isApplicableTo(type, record)) this.#subjects.add(type)
    }
  }

  isFor(subject: PolicySubject, name: string): boolean {
    if (!roleOf(name).hasPolicy) return false
    if (subject === 'exchange') return this.#subjects.has(subject) && this.#pattern.matches(name)
    if (wasExcludedByKey(this.#featureFlags, this.record, subject)) return false
    // A queue of dropped messages is matched by the name of its source queue.
    return this.#subjects.has(subject) && this.#pattern.matches(retainedFrom(name) ?? name)
  }

  /** The keys that a queue of this type obeys. */
  appliedTo(type: QueueType): PolicyDefinition {
    const applied = this.#applied[type] ?? appliedDefinition(type, this.record)
    this.#applied[type] = applied
    if (type === 'classic' && !discardsAtDeliveryLimit(this.record.applyTo, this.#featureFlags)) {
      this.#withSafeLimit ??= withSafeDeliveryLimit(applied)
      return this.#withSafeLimit
    }
    if (applied[TARGET_GROUP_SIZE_KEY] === undefined || !followsOldRule(this.#featureFlags, 'targetGroupSizeIsIgnored'))
      return applied

    const { [TARGET_GROUP_SIZE_KEY]: _size, ...others } = applied
    this.#withoutGroupSize ??= others // Only quorum queues follow a policy with the key.
    return this.#withoutGroupSize
  }

  /** The first name wins among equal priorities. In RabbitMQ the winner depends on hash table order. */
  outranks(other: Policy): boolean {
    const { priority, name } = this.record
    const theirs = other.record
    return priority === theirs.priority ? name < theirs.name : priority > theirs.priority
  }
}

/** Whether the `delivery-limit` of a policy with this target may discard the messages of classic queues (CLASSICLIMIT-1). */
function discardsAtDeliveryLimit(applyTo: PolicyTarget, featureFlags: ReadonlySet<string>): boolean {
  return applyTo === 'classic_queues' || followsOldRule(featureFlags, 'classicLimitsDiscard')
}

/** As in RabbitMQ, a policy's empty pattern matches every name, unlike a permission's. */
export function compilePolicyPattern(pattern: string): ReturnType<typeof compilePattern> {
  return compilePattern(pattern === '' ? '^' : pattern)
}
