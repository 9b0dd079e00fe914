/** Applies a channel's checks on the content of a publish without publishing, so that a batch can be refused as a whole. */
import { type Principal, REPLY_QUEUE } from '@warren/broker'
import { AmqpError, type BasicProperties } from '@warren/codec'
import { noReplyConsumer } from '../delivering/reply-consumer.ts'
import { checkBodySize, checkExpiration, checkUserId, senderSelectedKeys } from './message-checks.ts'

/** The error that would close a channel which has no direct reply-to consumer; undefined if the content is accepted. */
export function contentError(
  messageBytesMax: number,
  user: Principal,
  { userId, expiration, headers, replyTo }: BasicProperties,
  bodyBytes: number,
): AmqpError | undefined {
  try {
    checkBodySize(bodyBytes, messageBytesMax)
    if (replyTo === REPLY_QUEUE) throw noReplyConsumer()
    if (userId !== undefined) checkUserId(userId, user.name, user.tags)
    if (expiration !== undefined) checkExpiration(expiration)
    if (headers !== undefined) senderSelectedKeys(headers)
    return undefined
  } catch (error) {
    if (error instanceof AmqpError) return error
    throw error
  }
}
