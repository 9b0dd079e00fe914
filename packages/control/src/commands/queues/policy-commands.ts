/** The commands that set and clear policies and operator policies. The metadata validates them. */

import { type ActionInput, clearOperatorPolicy, clearPolicy, setOperatorPolicy, setPolicy } from '@warren/operations'
import type { ControlRequest } from '@warren/rpc'
import { actionCommand, warningsReply } from '../../adapter/action-command.ts'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommandTable,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { usage } from '../../adapter/failures.ts'

export const POLICY_COMMANDS: ControlCommandTable = {
  set_policy: actionCommand(setPolicy, { arguments: 3, input: policyRule, reply: warningsReply }),
  clear_policy: actionCommand(clearPolicy, { arguments: 1, input: policyKey }),
  set_operator_policy: actionCommand(setOperatorPolicy, { arguments: 3, input: policyRule, reply: warningsReply }),
  clear_operator_policy: actionCommand(clearOperatorPolicy, { arguments: 1, input: policyKey }),
}

/** Any name is valid, also the empty one, as in RabbitMQ. */
function policyKey({ request }: AppContext, name: string): ActionInput<typeof clearPolicy> {
  return { vhost: vhostOption(request), name }
}

export function policyRule(
  context: AppContext,
  name: string,
  pattern: string,
  definition: string,
): ActionInput<typeof setPolicy> {
  const { request } = context
  const applyTo = textOption(request, 'apply-to') ?? 'all'
  return {
    ...policyKey(context, name),
    pattern,
    definition: doubleQuoted(definition),
    applyTo,
    priority: priorityOption(request),
  }
}

/** RabbitMQ's JSON parser accepts single-quoted strings, and scripts rely on that: `"{'ha-mode':'all'}"`. */
export function doubleQuoted(json: string): string {
  return json.replace(/"(?:[^"\\]|\\.)*"|'((?:[^'\\]|\\.)*)'/g, (string, inner: string | undefined) =>
    inner === undefined ? string : `"${inner.replace(/\\.|"/g, escapedForDouble)}"`,
  )
}

function escapedForDouble(character: string): string {
  if (character === '"') return '\\"'
  return character === "\\'" ? "'" : character
}

function priorityOption(request: ControlRequest): number {
  const text = textOption(request, 'priority') ?? '0'
  const priority = /^-?\d+$/.test(text) ? Number(text) : Number.NaN
  if (Number.isSafeInteger(priority)) return priority
  throw new CommandRefusal(usage(`Invalid options for this command:\n--priority : ${text}`))
}
