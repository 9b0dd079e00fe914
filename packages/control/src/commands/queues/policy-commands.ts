/** The commands on policies, runtime parameters and limits. The metadata validates the policies. */

import { parseJson, type UserName, type VhostName } from '@warren/kernel'
import {
  type ActionInput,
  clearLimits,
  clearOperatorPolicy,
  clearParameter,
  clearPolicy,
  type LimitOwner,
  limitsOf,
  setGlobalParameter,
  setLimits,
  setOperatorPolicy,
  setParameter,
  setPolicy,
} from '@warren/operations'
import type { ControlReply, ControlRequest, Json } from '@warren/rpc'
import { actionCommand, warningsReply } from '../../adapter/action-command.ts'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommandTable,
  done,
  flagOption,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { noSuchUserTerm, noSuchVhost, refused, usage } from '../../adapter/failures.ts'

export const POLICY_COMMANDS: ControlCommandTable = {
  set_policy: actionCommand(setPolicy, { arguments: 3, input: policyRule, reply: warningsReply }),
  clear_policy: actionCommand(clearPolicy, { arguments: 1, input: policyKey }),
  set_operator_policy: actionCommand(setOperatorPolicy, { arguments: 3, input: policyRule, reply: warningsReply }),
  clear_operator_policy: actionCommand(clearOperatorPolicy, { arguments: 1, input: policyKey }),
  set_parameter: actionCommand(setParameter, {
    arguments: 3,
    input: ({ request }, component, name, text) => ({
      component,
      vhost: vhostOption(request),
      name,
      value: parsed(text),
    }),
  }),
  clear_parameter: actionCommand(clearParameter, {
    arguments: 2,
    input: ({ request }, component, name) => ({ component, vhost: vhostOption(request), name }),
  }),
  set_global_parameter: actionCommand(setGlobalParameter, {
    arguments: 2,
    input: (_, name, text) => ({ name, value: parsed(text) }),
  }),
  clear_global_parameter: actionCommand(clearParameter, {
    arguments: 1,
    input: (_, name) => ({ component: '', vhost: '', name }),
  }),
  set_vhost_limits: actionCommand(setLimits, {
    arguments: 1,
    input: (context, text) => ({ owner: vhostOwner(context), limits: parsed(text) }),
  }),
  clear_vhost_limits: actionCommand(clearLimits, {
    arguments: undefined,
    input: (context) => ({ owner: vhostOwner(context) }),
  }),
  list_vhost_limits: { needs: 'running', arguments: 0, run: (context) => listLimits(context, 'vhost') },
  set_user_limits: actionCommand(setLimits, {
    arguments: 2,
    input: ({ app }, user, text) => ({ owner: userOwner(app, user), limits: parsed(text) }),
  }),
  clear_user_limits: actionCommand(clearLimits, {
    arguments: 2,
    input: ({ app }, user, limit) => ({ owner: userOwner(app, user), limit: limit === 'all' ? undefined : limit }),
  }),
  list_user_limits: { needs: 'running', arguments: 0, run: (context) => listLimits(context, 'user') },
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

function vhostOwner({ app, request }: AppContext): LimitOwner {
  const name = vhostOption(request)
  // Only looked up.
  if (app.metadata.vhost(name as VhostName) === undefined) throw new CommandRefusal(noSuchVhost(name))
  return { kind: 'vhost', name }
}

function userOwner({ metadata }: AppContext['app'], user: string): LimitOwner {
  if (metadata.user(user as UserName) === undefined) throw new CommandRefusal(noSuchUserTerm(user)) // Only looked up.
  return { kind: 'user', name: user }
}

/** The value has the limits of one owner, or a row for each owner that has limits. */
async function listLimits(context: AppContext, kind: LimitOwner['kind']): Promise<ControlReply> {
  const { app, request } = context
  await app.barrier() // Best effort.
  const user = textOption(request, 'user')
  if (kind === 'user' ? user !== undefined : !flagOption(request, 'global')) {
    const owner = user === undefined ? vhostOwner(context) : userOwner(app, user)
    return done({ limits: limitsOf(app.metadata, owner) })
  }
  const names = [...(kind === 'user' ? app.metadata.users() : app.metadata.vhosts())].map(({ name }) => name)
  const rows = names.map((name) => ({ [kind]: name, limits: limitsOf(app.metadata, { kind, name }) }))
  return done({ rows: rows.filter(({ limits }) => Object.keys(limits).length > 0) })
}

function parsed(text: string): Json {
  const value = parseJson(text)
  if (value.ok) return value.value as Json // An integer beyond 2^53 is a bigint, which `stringifyJson` writes exactly.
  const reason = value.error.kind === 'syntax' ? 'badarg' : value.error.message
  throw new CommandRefusal(refused(`JSON decoding error. Reason: ${reason}`))
}
