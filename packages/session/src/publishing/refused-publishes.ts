/** What a channel does about a message that no queue gets, beyond the answer to its client. */
import type { RefusedMessage } from '@warren/kernel'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { causeOf } from '../requests/error-causes.ts'

const DROP_REASONS = {
  outageBufferFull: 'its queue is unavailable, and the limit for waiting publishes is reached',
  noMetadataQuorum: 'this node knows no queue for it, and cannot reach a majority of the disc nodes',
} as const

/** WAITING-2. No queue has the message, and a client without confirms notices only the end of its connection. */
export function closeAfterDrop(scope: ChannelScope, cause: keyof typeof DROP_REASONS): void {
  const close = (): void => scope.host.closeConnection(`a message was dropped: ${DROP_REASONS[cause]}`, cause)
  if (scope.isBusy) scope.broker.timers.soon(close)
  else scope.awaitTurn(close)
}

/** Ends a publish with an error. The protocol records that error without the message, so the message is named here. */
export function failPublish(scope: ChannelScope, thrown: unknown, message: RefusedMessage): void {
  // The ids of a malformed message cannot be read.
  if (thrown instanceof Refusal && thrown.error.kind !== 'malformedContent') {
    const event = {
      cause: causeOf(thrown.error),
      outcome: 'closeChannel',
      client: scope.host.identity,
      count: 0,
    } as const
    scope.broker.refusals.record(event, message)
  }
  scope.failed(thrown)
}
