/** The commands on policies, parameters and limits. The metadata validates the policies. */

import type { UserName, VhostName } from '@warren/kernel'
import {
  clearLimits,
  clearParameter,
  type LimitOwner,
  limitsOf,
  listUserLimits,
  listVhostLimits,
  noShovelText,
  parseDocument,
  setLimits,
  setOperatorPolicy,
  setPolicy,
} from '@warren/operations'
import type { ControlReply, ControlRequest, Json } from '@warren/rpc'
import { accepted, actionCommand, resultOf, warningsReply } from '../../adapter/action-command.ts'
import {
  type AppContext,
  argument,
  CommandRefusal,
  type ControlCommandTable,
  done,
  flagOption,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { noSuchUserTerm, noSuchVhost, refused } from '../../adapter/failures.ts'

export const POLICY_COMMANDS: ControlCommandTable = {
  set_policy: actionCommand(setPolicy, { reply: warningsReply }),
  set_operator_policy: actionCommand(setOperatorPolicy, { reply: warningsReply }),
  delete_shovel: actionCommand(clearParameter, {
    refused: ({ kind }, context) =>
      kind === 'missing' ? refused(noShovelText(context, vhostOption(context.request))) : undefined,
  }),
  set_vhost_limits: actionCommand(setLimits, {
    input: (context) => ({ owner: vhostOwner(context), limits: documentAt(context.request, 0) }),
  }),
  clear_vhost_limits: actionCommand(clearLimits, { input: (context) => ({ owner: limitedVhost(context) }) }),
  list_vhost_limits: { needs: 'running', arguments: 0, run: (context) => listLimits(context, 'vhost') },
  set_user_limits: actionCommand(setLimits, {
    input: ({ app, request }) => ({ owner: userOwner(app, argument(request, 0)), limits: documentAt(request, 1) }),
  }),
  clear_user_limits: actionCommand(clearLimits, {
    input: ({ app, request }, { limit }) => ({
      owner: userOwner(app, argument(request, 0)),
      limit: limit === 'all' ? undefined : limit,
    }),
  }),
  list_user_limits: { needs: 'running', arguments: 0, run: (context) => listLimits(context, 'user') },
}

function vhostOwner({ app, request }: AppContext): LimitOwner {
  const name = vhostOption(request)
  // Only looked up.
  if (app.metadata.vhost(name as VhostName) === undefined) throw new CommandRefusal(noSuchVhost(name))
  return { kind: 'vhost', name }
}

/** RabbitMQ keeps a vhost's limits in a parameter, and fails to clear one that does not exist. */
function limitedVhost({ app, request }: AppContext): LimitOwner {
  const owner = { kind: 'vhost', name: vhostOption(request) } as const
  if (Object.keys(limitsOf(app.metadata, owner)).length > 0) return owner
  throw new CommandRefusal(refused('Parameter does not exist'))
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
  const vhosts = Array.from(app.metadata.vhosts(), ({ name }) => name)
  const all = await (kind === 'user'
    ? resultOf(context, listUserLimits, {})
    : resultOf(context, listVhostLimits, { vhosts }))
  return done({ rows: all.map(({ name, limits }) => ({ [kind]: name, limits })) })
}

function documentAt(request: ControlRequest, index: number): Json {
  return accepted(parseDocument(argument(request, index))) as Json
}
