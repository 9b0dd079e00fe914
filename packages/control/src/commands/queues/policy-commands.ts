/** Policies: set_policy clear_policy set_operator_policy clear_operator_policy. The metadata checks them; the lists are among the lists. */
import type { PolicyName, VhostName } from '@warren/kernel'
import { deliveryLimitWarning } from '@warren/operations'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import {
  type AppContext,
  argument,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  exactArguments,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { changeRefused, usage } from '../../adapter/failures.ts'

export const POLICY_COMMANDS: ControlCommandTable = {
  set_policy: { needs: 'running', run: (context) => setPolicy(context, 'setPolicy') },
  clear_policy: { needs: 'running', run: (context) => clearPolicy(context, 'clearPolicy') },
  set_operator_policy: { needs: 'running', run: (context) => setPolicy(context, 'setOperatorPolicy') },
  clear_operator_policy: { needs: 'running', run: (context) => clearPolicy(context, 'clearOperatorPolicy') },
}

async function setPolicy(context: AppContext, kind: 'setPolicy' | 'setOperatorPolicy'): Promise<ControlReply> {
  const { app, request, emitRow } = context
  const rule = policyRule(request)
  const outcome = await app.propose({ kind, ...subject(request), ...rule })
  if (!outcome.ok) return changeRefused(outcome.error)
  const warning = deliveryLimitWarning(rule)
  if (warning !== undefined) emitRow({ warning })
  return DONE
}

/** Behind its name: the pattern, and the definition in JSON. Throws CommandRefusal. */
export function policyRule(request: ControlRequest) {
  const [, pattern = '', definition = ''] = exactArguments(request, 3)
  const applyTo = textOption(request, 'apply-to') ?? 'all'
  return { pattern, definition: doubleQuoted(definition), applyTo, priority: priorityOption(request) }
}

/** RabbitMQ's JSON takes strings in single quotes too, and scripts have them: `"{'ha-mode':'all'}"`. */
export function doubleQuoted(json: string): string {
  return json.replace(/"(?:[^"\\]|\\.)*"|'((?:[^'\\]|\\.)*)'/g, (string, inner: string | undefined) =>
    inner === undefined ? string : `"${inner.replace(/\\.|"/g, escapedForDouble)}"`,
  )
}

function escapedForDouble(character: string): string {
  if (character === '"') return '\\"'
  return character === "\\'" ? "'" : character
}

async function clearPolicy(
  { app, request }: AppContext,
  kind: 'clearPolicy' | 'clearOperatorPolicy',
): Promise<ControlReply> {
  exactArguments(request, 1)
  const outcome = await app.propose({ kind, ...subject(request) })
  return outcome.ok ? DONE : changeRefused(outcome.error)
}

/** Any text will do for the name, also the empty one (RabbitMQ). */
function subject(request: ControlRequest): { readonly vhost: VhostName; readonly name: PolicyName } {
  return { vhost: vhostOption(request) as VhostName, name: argument(request, 0) as PolicyName } // The vhost is looked up.
}

function priorityOption(request: ControlRequest): number {
  const text = textOption(request, 'priority') ?? '0'
  const priority = /^-?\d+$/.test(text) ? Number(text) : Number.NaN
  if (Number.isSafeInteger(priority)) return priority
  throw new CommandRefusal(usage(`Invalid options for this command:\n--priority : ${text}`))
}
