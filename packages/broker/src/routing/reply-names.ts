/** The names of RabbitMQ's direct reply-to. They look like queue names, but address a client directly. */

/** The pseudo-queue that a client consumes from, and names as the reply address of its requests. */
export const REPLY_QUEUE = 'amq.rabbitmq.reply-to'
export const REPLY_NAME_PREFIX = `${REPLY_QUEUE}.`

/** Whether a routing key or a queue name addresses a client. */
export function isReplyName(name: string): boolean {
  return name.startsWith(REPLY_NAME_PREFIX)
}
