/** What a client is told of an answer of the cluster, or of the lack of one. */
import type { ProposeOutcome } from '@warren/cluster'
import { AmqpError, ReplyCode } from '@warren/codec'
import type { CommandOk } from '@warren/model'
import { domainErrorToAmqp } from './domain-errors.ts'
import { operationTimedOut } from './queue-errors.ts'

/** `not found` is all that the node can say, and less than it sounds. */
export function doubted(error: unknown, doubt: string | undefined): unknown {
  if (doubt === undefined || !(error instanceof AmqpError) || error.code !== ReplyCode.notFound) return error
  return new AmqpError(error.code, `${error.explanation}, as far as this node knows (${doubt})`)
}

/** Throws what is to be answered when the change was not made. */
export function answer(outcome: ProposeOutcome, subject: string, done: (outcome: CommandOk) => void): void {
  if (outcome.ok) done(outcome.value)
  else if (outcome.error.kind === 'unavailable') throw operationTimedOut(subject, outcome.error.text)
  else throw domainErrorToAmqp(outcome.error)
}
