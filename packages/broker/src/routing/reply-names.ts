/** The names of RabbitMQ's direct reply-to. They look like queue names, but address a client directly. */
import { REPLY_QUEUE } from '@warren/model'

export const REPLY_NAME_PREFIX = `${REPLY_QUEUE}.`

/** Whether a routing key or a queue name addresses a client. */
export function isReplyName(name: string): boolean {
  return name.startsWith(REPLY_NAME_PREFIX)
}
