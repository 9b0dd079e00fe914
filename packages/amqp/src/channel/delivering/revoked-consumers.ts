/** Ends consumers whose token has expired, or whose permission an external backend has revoked. Deliveries check nothing. */
import { isReadRevoked } from '@warren/broker'
import { AmqpError, ReplyCode } from '@warren/codec'
import type { Channel } from '../channel.ts'

export const REVOCATION_CHECK_MS = 5_000

/** Closing the channel requeues its unacknowledged messages. */
export function closeIfRevoked(channel: Channel): void {
  if (channel.consumers.size === 0 && channel.replyConsumer === undefined) return
  const { principal, vhost, user } = channel.host
  const queue = Array.from(channel.consumers.values(), ({ options }) => options.requestedQueue).find((name) =>
    isReadRevoked(principal, vhost, name),
  )
  if (queue === undefined && principal.rights?.isRevoked?.(vhost) !== true) return
  const what = queue === undefined ? `vhost '${vhost}'` : `queue '${queue}' in vhost '${vhost}'`
  channel.abort(
    new AmqpError(ReplyCode.accessRefused, `access to ${what} has expired or was revoked for user '${user}'`),
  )
}
