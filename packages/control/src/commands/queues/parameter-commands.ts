/** Runtime parameters and limits: set_*, clear_* and list_* of parameter, global_parameter, vhost_limits, user_limits. */
import { parseJson, stringifyJson, type UserName, type VhostName } from '@warren/kernel'
import type { ParameterRecord } from '@warren/model'
import { checkLimits, componentCommand, type LimitOwner, limitsOf, limitsParameter } from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  done,
  exactArguments,
  flagOption,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { changeRefused, noSuchUserTerm, noSuchVhost, refused } from '../../adapter/failures.ts'

export const PARAMETER_COMMANDS: ControlCommandTable = {
  set_parameter: { needs: 'running', run: setParameter },
  clear_parameter: { needs: 'running', run: clearParameter },
  set_global_parameter: { needs: 'running', run: setGlobalParameter },
  clear_global_parameter: { needs: 'running', run: clearGlobalParameter },
  set_vhost_limits: { needs: 'running', run: (context) => setLimits(context, vhostOwner(context), 0) },
  clear_vhost_limits: { needs: 'running', run: (context) => storeLimits(context, vhostOwner(context), {}) },
  list_vhost_limits: { needs: 'running', run: (context) => listLimits(context, 'vhost') },
  set_user_limits: { needs: 'running', run: (context) => setLimits(context, userOwner(context), 1) },
  clear_user_limits: { needs: 'running', run: clearUserLimits },
  list_user_limits: { needs: 'running', run: (context) => listLimits(context, 'user') },
}

/** Components are those of RabbitMQ's plugins. */
async function setParameter({ app, request }: AppContext): Promise<ControlReply> {
  const [component = '', name = '', text = ''] = exactArguments(request, 3)
  const parameter = { component, vhost: vhostOption(request) as VhostName, name, value: parsed(text) } // Looked up.
  const command = componentCommand(app.metadata, parameter)
  if (!command.ok) return refused(command.error)
  const outcome = await app.propose(command.value)
  return outcome.ok ? DONE : changeRefused(outcome.error)
}

async function clearParameter(context: AppContext): Promise<ControlReply> {
  const [component = '', name = ''] = exactArguments(context.request, 2)
  return clear(context, { component, vhost: vhostOption(context.request) as VhostName, name }) // Looked up.
}

async function setGlobalParameter({ app, request }: AppContext): Promise<ControlReply> {
  const [name = '', value = ''] = exactArguments(request, 2)
  const text = stringifyJson(parsed(value))
  const outcome = await app.propose({ kind: 'setParameter', component: '', vhost: '', name, value: text })
  return outcome.ok ? DONE : changeRefused(outcome.error)
}

async function clearGlobalParameter(context: AppContext): Promise<ControlReply> {
  const [name = ''] = exactArguments(context.request, 1)
  return clear(context, { component: '', vhost: '', name })
}

async function clear({ app }: AppContext, which: Omit<ParameterRecord, 'value'>): Promise<ControlReply> {
  const outcome = await app.propose({ kind: 'clearParameter', ...which })
  if (!outcome.ok) return changeRefused(outcome.error)
  return outcome.value.changed ? DONE : refused('Parameter does not exist')
}

function vhostOwner({ app, request }: AppContext): LimitOwner {
  const name = vhostOption(request)
  if (app.metadata.vhost(name as VhostName) === undefined) throw new CommandRefusal(noSuchVhost(name)) // Looked up.
  return { kind: 'vhost', name }
}

function userOwner({ app, request }: AppContext): LimitOwner {
  return knownOwner(app, request.arguments[0] ?? '')
}

function knownOwner({ metadata }: AppContext['app'], user: string): LimitOwner {
  if (metadata.user(user as UserName) === undefined) throw new CommandRefusal(noSuchUserTerm(user)) // Looked up.
  return { kind: 'user', name: user }
}

/** `before`: arguments in front of the definition. */
async function setLimits(context: AppContext, owner: LimitOwner, before: number): Promise<ControlReply> {
  const text = exactArguments(context.request, before + 1)[before] ?? ''
  const checked = checkLimits(owner.kind, parsed(text))
  if (!checked.ok) return refused(`Validation failed\n\n${checked.error}\n`)
  return storeLimits(context, owner, checked.value)
}

async function storeLimits(
  { app }: AppContext,
  owner: LimitOwner,
  limits: { readonly [name: string]: Json },
): Promise<ControlReply> {
  const { component, vhost, name } = limitsParameter(owner)
  const place = { component, vhost: vhost as VhostName, name } // It was looked up.
  const isEmpty = Object.keys(limits).length === 0
  const outcome = await app.propose(
    isEmpty ? { kind: 'clearParameter', ...place } : { kind: 'setParameter', ...place, value: stringifyJson(limits) },
  )
  return outcome.ok ? DONE : changeRefused(outcome.error)
}

async function clearUserLimits(context: AppContext): Promise<ControlReply> {
  const [, type = ''] = exactArguments(context.request, 2)
  const owner = userOwner(context)
  const { [type]: _gone, ...rest } = limitsOf(context.app.metadata, owner)
  return storeLimits(context, owner, type === 'all' ? {} : rest)
}

/** Value: the limits of one, or with --global a row for each that has some. */
async function listLimits(context: AppContext, kind: LimitOwner['kind']): Promise<ControlReply> {
  const { app, request } = context
  exactArguments(request, 0)
  await app.barrier() // Best effort.
  const user = textOption(request, 'user')
  if (kind === 'user' ? user !== undefined : !flagOption(request, 'global')) {
    const owner = user === undefined ? vhostOwner(context) : knownOwner(app, user)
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
