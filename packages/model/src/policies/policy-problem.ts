/** RabbitMQ 3.10's error texts for invalid policies, and their explanations for people. */

import { assertNever } from '@warren/kernel'
import type { PolicyProblem } from '../schema/domain-error.ts'
import { binaryTerm, isJsonList, type JsonValue, jsonTerm } from '../schema/json-value.ts'
import { type Problem, sentence } from '../schema/problem.ts'
import { invalidValueText } from './policy-definition.ts'

/** Lists all problems, except that invalid JSON is reported alone. */
export function policyProblemsText(problems: readonly PolicyProblem[]): string {
  if (problems.some(({ kind }) => kind === 'invalidJson')) return 'JSON decoding error. Reason: badarg'
  return `Validation failed\n\n${problems.map((problem) => `${problemText(problem)}\n`).join('')}`
}

export function explainPolicyProblem(problem: PolicyProblem): readonly Problem[] {
  const text = sentence(problemText(problem, JSON.stringify))
  switch (problem.kind) {
    case 'unknownKeys':
      return problem.entries.map(([field]) => ({ field, text: `${field} is not a key of this kind of policy.` }))
    case 'invalidPattern':
      return [{ field: 'pattern', text: sentence(`The pattern is not a valid regular expression: ${problem.reason}`) }]
    case 'modeMissing':
      return [{ field: problem.key, text: `${problem.key} requires ha-mode.` }]
    case 'invalidValue':
    case 'notForStreams':
      return [{ field: problem.key, text }]
    case 'invalidParams':
      return [{ field: problem.value === undefined ? 'ha-mode' : 'ha-params', text: `ha-params is not valid: ${text}` }]
    case 'tooManyInSync':
      return [{ field: 'min-in-sync', text }]
    case 'retryMinMissing':
      return [{ field: 'delayed-retry-type', text }]
    case 'retryMaxTooSmall':
      return [{ field: 'delayed-retry-max', text }]
    default:
      return [{ text }]
  }
}

type Notation = (value: JsonValue) => string

function problemText(problem: PolicyProblem, shown: Notation = jsonTerm): string {
  switch (problem.kind) {
    case 'invalidJson':
      return 'the definition is not valid JSON'
    case 'noObject':
      return `the definition must be a JSON object, ${shown(problem.value)} given`
    case 'emptyDefinition':
      return 'no policy provided'
    case 'unknownKeys': {
      const entries = problem.entries.map(([key, value]) => `{${binaryTerm(key)},${jsonTerm(value)}}`)
      return `[${entries.join(',')}] are not recognised policy settings`
    }
    case 'invalidValue':
      return invalidValueText(problem.key, shown(problem.value))
    case 'upstreamsTwice':
      return 'cannot specify federation-upstream, federation-upstream-set or federation-upstream-pattern together'
    case 'modeMissing':
      return problem.key === 'min-in-sync'
        ? 'ha-mode must be specified to specify min-in-sync'
        : 'ha-mode must be specified to specify ha-params, ha-sync-mode or ha-promote-on-shutdown'
    case 'invalidParams':
      return paramsText(problem.mode, problem.value, shown)
    case 'tooManyInSync':
      return `min-in-sync is ${problem.minInSync}, but ha-params allow no more than ${problem.replicas} replicas`
    case 'retryMinMissing':
      return `delayed-retry-min is required when delayed-retry-type is ${problem.type}`
    case 'retryMaxTooSmall':
      return `delayed-retry-max (${problem.max}) must not be smaller than delayed-retry-min (${problem.min})`
    case 'notForStreams':
      return `${problem.key} cannot be applied to streams; apply it to classic or quorum queues`
    case 'unknownTarget':
      return `apply-to '${problem.applyTo}' unrecognised; should be 'queues', 'exchanges' or 'all'`
    case 'invalidPattern':
      return `pattern should be regular expression but is invalid: ${problem.reason}`
    default:
      return assertNever(problem)
  }
}

function paramsText(mode: string, value: JsonValue | undefined, shown: Notation): string {
  const subject = `ha-mode="${mode}"`
  if (mode === 'all') return `${subject} does not take parameters`
  const given = value === undefined ? 'none' : shown(value)
  if (mode === 'exactly') return `${subject} takes an integer, ${given} given`
  if (value === undefined || !isJsonList(value)) return `${subject} takes a list, ${given} given`
  if (value.length === 0) return `${subject} list must be non-empty`
  return `${subject} takes a list of strings, ${shown(value.filter((item) => typeof item !== 'string'))} was not a string`
}
