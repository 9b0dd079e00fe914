import { AmqpError, ReplyCode } from '@warren/codec'
import type { Cause } from '@warren/kernel'

/** The cause of an error that this package has thrown at a client's frame. The session's errors have `causeOf`. */
export function causeOfThrown(thrown: unknown): Cause {
  if (!(thrown instanceof AmqpError)) return 'internalError'
  const isRequest =
    thrown.scope === 'channel' || thrown.code === ReplyCode.notAllowed || thrown.code === ReplyCode.notImplemented
  return isRequest ? 'invalidRequest' : 'protocolError'
}
