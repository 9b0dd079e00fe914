/** Describes a queue's dead letter exchange for the label DLX. */
import type { Queue } from '@warren/operations/types'

export const DEAD_LETTER_ARGUMENT = 'x-dead-letter-exchange'
const POLICY_KEY = 'dead-letter-exchange'
/** The API fields that `deadLetterText` reads. */
export const DEAD_LETTER_FIELDS: readonly string[] = ['type', 'arguments', `effective_policy_definition.${POLICY_KEY}`]

/** Returns undefined if the queue has no dead letter exchange. The argument takes precedence over a policy. */
export function deadLetterText(queue: Queue): string | undefined {
  if (queue.type === 'stream') return undefined // A policy can match a stream, but a stream never dead-letters.
  const fromArgument = queue.arguments?.[DEAD_LETTER_ARGUMENT]
  const exchange = fromArgument ?? queue.effective_policy_definition?.[POLICY_KEY]
  if (typeof exchange !== 'string') return undefined
  const source = fromArgument === undefined ? 'a policy' : DEAD_LETTER_ARGUMENT
  return `Dead letter exchange: ${exchange === '' ? '(default)' : exchange}, set by ${source}`
}
