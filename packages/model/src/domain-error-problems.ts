/** Explains domain errors to a person who has filled in a form. */

import { assertNever } from '@warren/kernel'
import { DELIVERY_RATE_FORMS } from './arguments/settings/value-types.ts'
import { domainErrorText, entityText } from './domain-error-text.ts'
import { explainPolicyProblem } from './policies/policy-problem.ts'
import type { ArgumentDetail, DomainError } from './schema/domain-error.ts'
import { type Problem, sentence } from './schema/problem.ts'

export function domainErrorProblems(error: DomainError): readonly Problem[] {
  return error.kind === 'invalidPolicy' ? error.problems.flatMap(explainPolicyProblem) : [problemOf(error)]
}

function problemOf(error: DomainError): Problem {
  const text = sentence(domainErrorText(error).text)
  switch (error.kind) {
    case 'invalidCommand':
      return { field: error.field, text }
    case 'noSuchVhost':
      return { field: 'vhost', text: `The virtual host '${error.vhost}' does not exist.` }
    case 'noSuchUser':
      return { field: 'user', text }
    case 'notFound':
      return { field: error.entity, text: `There is no ${entityText(error)}.` }
    case 'inUse':
      return { text: `The ${entityText(error)} is in use.` }
    case 'notEmpty':
      return { text: `The ${entityText(error)} is not empty.` }
    case 'reservedPrefix':
      return { field: 'name', text: "Names that start with 'amq.' are reserved." }
    case 'queueExists':
      return { field: 'name', text }
    case 'inequivalentArgument':
      return {
        field: 'name',
        text: `The ${entityText(error)} already exists, with another value of ${error.argument}.`,
      }
    case 'invalidArgumentType':
      return { field: error.argument, text: `${error.argument} must be a string.` }
    case 'invalidArgument':
      return { field: error.argument, text: `${error.argument} ${requirementOf(error.detail)}.` }
    case 'argumentOfOtherQueueType':
      return { field: error.argument, text: `The queue type ${error.queueType} does not support ${error.argument}.` }
    case 'invalidQueueProperty':
      return { text: `A queue of this type cannot be ${error.property}.` }
    case 'invalidXMatch':
      return { field: 'x-match', text: 'x-match must be all, any, all-with-x or any-with-x.' }
    case 'invalidWeight':
      return { field: 'routing_key', text: 'The routing key is the weight of the binding: a whole number above 0.' }
    case 'invalidLocalBinding':
      return error.problem === 'nonEmptyKey'
        ? { field: 'routing_key', text: 'An x-local-random exchange accepts only an empty routing key.' }
        : { text: 'An x-local-random exchange can be bound only to classic queues.' }
    case 'invalidHistoryLength':
      return { field: 'x-recent-history-length', text: 'x-recent-history-length must be a whole number above 0.' }
    case 'invalidDelayedType':
      return { field: 'x-delayed-type', text }
    case 'invalidCacheArgument':
      return { field: error.argument, text }
    case 'accessRefused':
      return { text: `You need the ${error.access} permission on ${entityText(error)}.${backendReason(error)}` }
    case 'topicAccessRefused':
      return {
        field: 'routing_key',
        text: `Your topic permissions on exchange '${error.exchange}' do not allow the routing key '${error.routingKey}'.${backendReason(error)}`,
      }
    default:
      return { text }
  }
}

function backendReason({ reason }: { readonly reason?: string }): string {
  return reason === undefined ? '' : ` Access was refused ${reason}`
}

/** Completes a sentence that starts with the name of the argument. */
function requirementOf(detail: ArgumentDetail): string {
  switch (detail.kind) {
    case 'negative':
      return 'must not be negative'
    case 'zero':
      return 'must be greater than 0'
    case 'tooLarge':
    case 'maxExceeded':
    case 'segmentTooLarge':
      return 'is too large'
    case 'expectedInteger':
      return 'must be a whole number'
    case 'unacceptableType':
      return 'has a value of the wrong type'
    case 'invalidOverflow':
    case 'invalidLocator':
    case 'invalidStrategy':
    case 'invalidFilterSize':
      return 'does not support this value'
    case 'unsupportedMode':
    case 'unsupportedVersion':
    case 'unsupportedQueueType':
    case 'unsupportedRetryType':
      return `does not support the value '${detail.value}'`
    case 'unsupportedPriorities':
      return 'must be 2 or 32'
    case 'routingKeyButNoDlx':
      return 'requires x-dead-letter-exchange'
    case 'notOneOf':
      return `must be one of ${detail.choices.join(', ')}`
    case 'invalidGroupKey':
    case 'invalidFilter':
      return `is not valid: ${detail.reason}`
    case 'invalidTraceRate':
      return 'must be a number from 0 to 1'
    case 'invalidDeliveryRate':
      return `must be ${DELIVERY_RATE_FORMS}`
    case 'invalidMaxAge':
      return 'must be a number followed by Y, M, D, h, m or s, such as 7D'
    case 'streamConversion':
      return 'cannot change a stream into a queue, or a queue into a stream'
    default:
      return assertNever(detail)
  }
}
