/** Adds the refused changes of an MQTT client to the history. A `ClientContext` exists only after authentication. */

import { type Command, commandSubject } from '@warren/model'
import type { SessionError } from '@warren/session'
import type { ClientContext } from './client-context.ts'
import type { MqttSubscription, SubscribeOutcome } from './rules/contract.ts'
import { isShared, sharedQueueName } from './rules/names.ts'
import type { Decision } from './rules/permissions.ts'

/** `command` is undefined if the failed step was no change. */
export function reportRefusedCommand(
  { broker, session }: ClientContext,
  command: Command | undefined,
  error: SessionError,
): void {
  const subject = command && commandSubject(command, broker.metadata.current)
  if (subject !== undefined) broker.changes.report(subject, { actor: session.actor }, error.kind)
}

/**
 * One entry stands for all refused filters of a SUBSCRIBE, which can have thousands. As after a success, a subscription
 * of a clean session has no entry unless it is shared, because it has no binding of its own.
 */
export function reportRefusedSubscriptions(
  { broker, session, space, queueNames }: ClientContext,
  subscribe: {
    readonly requested: readonly MqttSubscription[]
    readonly decisions: readonly Decision[]
    readonly outcomes: readonly SubscribeOutcome[]
    readonly isPersistent: boolean
  },
): void {
  const { requested, decisions, outcomes, isPersistent } = subscribe
  const refused = requested.flatMap(({ filter }, i) => {
    const [outcome, decision] = [outcomes[i], decisions[i]]
    if (typeof outcome !== 'string' || !(isPersistent || isShared(filter))) return []
    return [{ filter, error: decision?.ok === false ? decision.error.kind : outcome }]
  })
  if (refused[0] === undefined) return

  const { filter, error } = refused[0]
  const name = isShared(filter) ? sharedQueueName(filter) : queueNames[1]
  const detail = refused.length > 1 ? `${refused.length} topic filters, first '${filter}'` : `topic filter '${filter}'`
  const binding = { kind: 'binding', vhost: space.vhost, name, related: space.exchange, detail } as const
  broker.changes.report({ action: 'create', ...binding }, { actor: session.actor }, error)
}
