/** Why an action was refused. ctl turns the kind into an exit code, and the HTTP API into a status. */
import type { Unavailable } from '@warren/cluster'
import { type Failure, fail } from '@warren/kernel'
import { type DomainError, domainErrorText } from '@warren/model'

/**
 * - `invalid`: the input is wrong, whatever the state of the cluster.
 * - `rejected`: a rule or the current state forbids the action.
 * - `missing`: an object that the input names does not exist.
 * - `protected`: the object is protected from deletion.
 */
const REFUSAL_KINDS = ['invalid', 'rejected', 'missing', 'protected'] as const

export type Refusal = {
  readonly kind: (typeof REFUSAL_KINDS)[number]
  readonly text: string
  readonly cause?: DomainError
}
export type ActionError = Refusal | DomainError | Unavailable

export function refusal(kind: Refusal['kind'], text: string): Failure<ActionError> {
  return fail({ kind, text })
}

export function unavailable(text: string): Failure<ActionError> {
  return fail({ kind: 'unavailable', text })
}

export function actionErrorText(error: ActionError): string {
  return hasOwnText(error) ? error.text : domainErrorText(error).text
}

function hasOwnText(error: ActionError): error is Refusal | Unavailable {
  return error.kind === 'unavailable' || REFUSAL_KINDS.some((kind) => kind === error.kind)
}
