/**
 * Recognises the errors with which shovels and federation links find out what a broker has and supports. They expect
 * these errors, so the history of refusals omits them. A link that fails reports the reason in its own status.
 */
import type { RefusalEvent } from '@warren/kernel'

/** Warren's links name their connections as RabbitMQ's do, and send the same probes. */
const PROBES: readonly { readonly connectionName: string; readonly error: RegExp }[] = [
  { connectionName: 'Shovel ', error: /^NOT_FOUND - no queue |^PRECONDITION_FAILED - invalid arg 'x-stream-offset'/ },
  { connectionName: 'Federation link ', error: /^NOT_FOUND - no (?:queue|exchange) / },
  { connectionName: 'Federation link ', error: /^[A-Z_]+ - \w+ exchange type 'x-federation-upstream'$/ },
]

export function isLinkProbe({ outcome, client, detail }: RefusalEvent): boolean {
  if (outcome !== 'closeChannel' && outcome !== 'close') return false
  return PROBES.some(({ connectionName, error }) => client?.name.startsWith(connectionName) && error.test(detail ?? ''))
}
