/** Explains the result of a permission check. */
import type { PermissionAnswer } from '@warren/operations/types'

export function answerText(answer: PermissionAnswer): string {
  if (answer.publish_allowed === undefined) return decisionText(answer)
  const publishing = answer.publish_allowed
    ? 'Publishing to the queue by its name is allowed, because the pattern matches amq.default.'
    : 'Publishing to the queue by its name is denied, because the pattern does not match amq.default.'
  return `${decisionText(answer)} For a queue, that only decides about binding it. ${publishing}`
}

function decisionText({ allowed, by: { kind, pattern } }: PermissionAnswer): string {
  const word = allowed ? 'Allowed' : 'Denied'
  const match = allowed ? 'matches' : 'does not match'
  switch (kind) {
    case 'no_permission':
      return 'Denied: the user has no permissions in this vhost.'
    case 'no_vhost':
      return 'Denied: the vhost does not exist.'
    case 'no_user':
      return 'Denied: the user does not exist.'
    case 'topic_permission':
      return `${word}: the topic permission “${pattern}” ${match} the routing key.`
    default:
      return pattern === ''
        ? 'Denied: an empty pattern matches nothing.'
        : `${word}: the pattern “${pattern}” ${match}.`
  }
}
