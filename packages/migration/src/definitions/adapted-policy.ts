/** Prepares a policy of RabbitMQ for a migration: removes the keys that Warren refuses, and translates the rest. */
import { stringifyJson } from '@warren/kernel'
import { type DomainError, domainErrorText } from '@warren/model'
import type { JsonObject } from '@warren/operations'
import { definitionOf, type TranslatedPolicy, translatePolicy } from '@warren/operations'

export interface PolicySetting {
  /** The release of RabbitMQ; undefined for a file that Warren exported. */
  readonly version: string | undefined
  readonly isOperatorPolicy: boolean
  /** The error with which this cluster would refuse the policy. */
  refusal(policy: JsonObject): DomainError | undefined
}

/** `policies` is empty if the policy is skipped. */
export function adaptPolicy(item: JsonObject, { version, isOperatorPolicy, refusal }: PolicySetting): TranslatedPolicy {
  if (item['apply-to'] === 'streams')
    return { policies: [], changes: ['applies to streams, which Warren does not have'] }
  const { policy, changes } = withoutRefused(item, refusal)
  if (policy === undefined) return { policies: [], changes }
  if (version === undefined) return { policies: [policy], changes }
  // Both clusters run at the same time, so a node of RabbitMQ is never a member of this one.
  const translated = translatePolicy(policy, { version, isOperatorPolicy, isMember: () => false })
  return { policies: translated.policies, changes: [...changes, ...translated.changes] }
}

function withoutRefused(
  given: JsonObject,
  refusal: PolicySetting['refusal'],
): { readonly policy: JsonObject | undefined; readonly changes: readonly string[] } {
  const changes: string[] = []
  for (let policy = given; ; ) {
    const error = refusal(policy)
    if (error === undefined) return { policy, changes }
    const definition = definitionOf(policy)
    const refused = refusedKeys(error).filter((key) => definition[key] !== undefined)
    if (refused.length === 0) return { policy: undefined, changes: [domainErrorText(error).text] }
    const rest = Object.entries(definition).filter(([key]) => !refused.includes(key))
    changes.push(wrongValueText(error) ?? `${refused.join(', ')}: not supported by Warren, removed`)
    if (rest.length === 0) return { policy: undefined, changes }
    policy = { ...policy, definition: Object.fromEntries(rest) }
  }
}

function refusedKeys(error: DomainError): readonly string[] {
  if (error.kind !== 'invalidPolicy') return []
  return error.problems.flatMap((problem) => {
    if (problem.kind === 'unknownKeys') return problem.entries.map(([key]) => key)
    return problem.kind === 'invalidValue' || problem.kind === 'modeMissing' ? [problem.key] : []
  })
}

/** The key would have an effect. */
function wrongValueText(error: DomainError): string | undefined {
  const wrong = error.kind === 'invalidPolicy' ? error.problems.find(({ kind }) => kind === 'invalidValue') : undefined
  if (wrong?.kind !== 'invalidValue') return undefined
  return `${wrong.key}: ${stringifyJson(wrong.value)} is not a valid value on Warren, removed`
}
