/**
 * Decides whether a queue's settings let it accept a message. Open queues, dormant queues, commits, dead-lettering and the
 * explanation of a route all ask here, so that they cannot disagree. The functions are pure and allocate nothing.
 */
import type { MessageRule, OfferedMessage, QueueSettings } from '../schema/record.ts'

/**
 * `dropsHead`: the queue takes the message, and then drops its oldest ones. `refusedAndDeadLettered`: the message is still
 * written, to be dead-lettered.
 */
export type LimitAdmittance = 'taken' | 'dropsHead' | 'refused' | 'refusedAndDeadLettered'

/** Hot. `count` and `bytes` are those of the messages that already count against the length limits. */
export function admittanceOf(
  settings: QueueSettings,
  count: number,
  bytes: number,
  message: OfferedMessage,
): LimitAdmittance {
  const { messageRules } = settings
  if (messageRules !== undefined && isRefusedBy(messageRules, message)) return 'refused'
  return admittanceAtLength(settings, count + 1, bytes + message.bodyBytes)
}

function isRefusedBy(rules: readonly MessageRule[], message: OfferedMessage): boolean {
  for (let i = 0; i < rules.length; i += 1) {
    const { refuses, value } = rules[i] as MessageRule // i < rules.length.
    if (refuses(value, message)) return true
  }
  return false
}

/** Hot. The answer of the length limits to messages that would bring the queue to this length. */
export function admittanceAtLength(settings: QueueSettings, count: number, bytes: number): LimitAdmittance {
  const { messagesMax = count, messageBytesMax = bytes, overflow } = settings
  if (count <= messagesMax && bytes <= messageBytesMax) return 'taken'

  if (overflow === 'drop-head') return 'dropsHead'
  const deadLetters = overflow === 'reject-publish-dlx' && settings.deadLetterExchange !== undefined
  return deadLetters ? 'refusedAndDeadLettered' : 'refused'
}

/** Hot. Whether the publisher gets a nack. */
export function isRefusal(admittance: LimitAdmittance): admittance is 'refused' | 'refusedAndDeadLettered' {
  return admittance === 'refused' || admittance === 'refusedAndDeadLettered'
}

/** False if `admittanceOf` refuses no message at any length. */
export function mayRefuse({ overflow, messageRules }: QueueSettings): boolean {
  return overflow !== 'drop-head' || messageRules !== undefined
}

/** Whether the queue would refuse the message even when empty. A queue that dead-letters its overflow accepts it. */
export function neverTakes(settings: QueueSettings, bodyBytes: number): boolean {
  return mayRefuse(settings) && admittanceOf(settings, 0, 0, { bodyBytes }) === 'refused'
}
