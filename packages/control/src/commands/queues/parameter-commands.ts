/** The commands on runtime parameters and limits. */

import { parseJson, type UserName, type VhostName } from '@warren/kernel'
import {
  clearLimits,
  clearParameter,
  type LimitOwner,
  limitsOf,
  setGlobalParameter,
  setLimits,
  setParameter,
} from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import { actionCommand } from '../../adapter/action-command.ts'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommandTable,
  done,
  flagOption,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { noSuchUserTerm, noSuchVhost, refused } from '../../adapter/failures.ts'

export const PARAMETER_COMMANDS: ControlCommandTable = {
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
