/** Runtime parameters, and the limits that are stored as parameters. */

import { parseTrustedJson } from '@warren/kernel'
import { type Json, type ParameterRecord, VHOST_LIMITS } from '@warren/model'
import {
  type ActionError,
  type ActionInput,
  clearLimits,
  clearOperatorPolicy,
  clearParameter,
  hidePasswords,
  LISTED_COMPONENTS,
  type LimitOwner,
  limitsOf,
  limitsParameter,
  listGlobalParameters,
  listParameters,
  listUserLimits,
  listVhostLimits,
  OPERATOR_POLICY,
  operatorPolicyDefinition,
  parameterDefinition,
  restorePasswords,
  setGlobalParameter,
  setLimits,
  setOperatorPolicy,
  setParameter,
} from '@warren/operations'
import { z } from 'zod'
import {
  actionEndpoint,
  adapterEndpoint,
  type Declared,
  listEndpoint,
  perform,
  performAtPath,
} from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import { type Resource, type Resources, type Run, withRequiredKeys } from '../../endpoint/endpoint.ts'
import { userOf, vhostsOf } from '../../endpoint/lookups.ts'
import { badRequest, existing, type HttpError, notFound } from '../../http/http-error.ts'
import { CREATED, json, NO_CONTENT, type Reply } from '../../http/reply.ts'
import { isObject, type JsonObject } from '../../http/request-body.ts'
import { escapedRefusal, POLICY_BODY, policyOf, putPolicy } from './policy-routes.ts'

const VALUE_BODY = z.object({ value: z.unknown() })
const LIMIT_BODY = z.object({ value: z.int() })
const PARAMETERS = {
  GET: listEndpoint(listParameters, async (call) => parametersOf(call, await performAtPath(call, listParameters))),
}
const OF_VHOSTS = {
  GET: listEndpoint(listVhostLimits, async (call) =>
    (await performAtPath(call, listVhostLimits)).map(({ name, limits }) => ({ vhost: name, value: limits })),
  ),
}
const OF_USERS = {
  GET: listEndpoint(listUserLimits, async (call) =>
    (await performAtPath(call, listUserLimits)).map(({ name, limits }) => ({ user: name, value: limits })),
  ),
}
export const PARAMETER_ROUTES: Resources = {
  '/parameters': PARAMETERS,
  '/parameters/:component': PARAMETERS,
  '/parameters/:component/:vhost': PARAMETERS,
  '/parameters/:component/:vhost/:name': {
    GET: adapterEndpoint(listParameters, showParameter, { summary: 'Get a runtime parameter' }),
    PUT: actionEndpoint(
      setParameter,
      (call, { value = null }) => ({ ...parameterKey(call), value: withPasswords(call, value) }),
      {
        body: VALUE_BODY,
        exists: (call) => findParameter(call) !== undefined,
        refused: (error) => (error.kind === 'rejected' ? escapedRefusal(error) : undefined),
      },
    ),
    DELETE: adapterEndpoint(clearParameter, deleteParameter, { hasDryRun: true }),
  },
  // These change the same as `/vhost-limits` and `/operator-policies`, and so require the same tag.
  [`/parameters/${VHOST_LIMITS}/:vhost/:name`]: operatorComponent(
    VHOST_LIMITS,
    { set: setLimits, clear: clearLimits },
    putLimitsParameter,
    deleteParameter,
  ),
  [`/parameters/${OPERATOR_POLICY}/:vhost/:name`]: operatorComponent(
    OPERATOR_POLICY,
    { set: setOperatorPolicy, clear: clearOperatorPolicy },
    (call, body) => putPolicy(call, withRequiredKeys(objectValueOf(body), POLICY_BODY), 'operatorPolicies'),
    async (call) => {
      await perform(call, clearOperatorPolicy, policyOf(call, 'operatorPolicies'))
      return NO_CONTENT
    },
  ),
  '/global-parameters': {
    GET: listEndpoint(listGlobalParameters, async (call) =>
      (await perform(call, listGlobalParameters, {})).map(globalJson),
    ),
  },
  '/global-parameters/:name': {
    GET: adapterEndpoint(listGlobalParameters, (call) => json(globalJson(existing(globalOf(call)))), {
      summary: 'Get a global parameter',
    }),
    PUT: actionEndpoint(setGlobalParameter, (call, { value = null }) => ({ name: parameter(call, 'name'), value }), {
      body: VALUE_BODY,
      exists: (call) => globalOf(call) !== undefined,
    }),
    DELETE: actionEndpoint(clearParameter, (call) => existing(globalOf(call)), {
      summary: 'Delete a global parameter',
    }),
  },
  '/vhost-limits': OF_VHOSTS,
  '/vhost-limits/:vhost': OF_VHOSTS,
  '/vhost-limits/:vhost/:limit': limitResource('virtual host', (call) => ({ kind: 'vhost', name: call.vhost })),
  '/user-limits': OF_USERS,
  '/user-limits/:user': OF_USERS,
  '/user-limits/:user/:limit': limitResource('user', (call) => ({ kind: 'user', name: parameter(call, 'user') })),
}

function operatorComponent(
  component: string,
  actions: Record<'set' | 'clear', Declared>,
  put: Run,
  remove: Run,
): Resource {
  const withComponent =
    (run: Run): Run =>
    (call, body) =>
      run({ ...call, parameters: { ...call.parameters, component } }, body)
  return {
    GET: adapterEndpoint(listParameters, withComponent(showParameter), { summary: `Get a parameter of ${component}` }),
    PUT: adapterEndpoint(actions.set, withComponent(put), {
      summary: `Set a parameter of ${component}`,
      body: VALUE_BODY,
      hasDryRun: true,
    }),
    DELETE: adapterEndpoint(actions.clear, withComponent(remove), {
      summary: `Delete a parameter of ${component}`,
      hasDryRun: true,
    }),
  }
}

function objectValueOf(body: JsonObject): JsonObject {
  if (!isObject(body['value'])) throw badRequest('"value" must be an object')
  return body['value']
}

/** Replaces all limits of the vhost. */
async function putLimitsParameter(call: Call, body: JsonObject): Promise<Reply> {
  const owner = { kind: 'vhost', name: call.vhost } as const
  const { name } = limitsParameter(owner)
  if (parameter(call, 'name') !== name) throw badRequest(`the parameter of ${VHOST_LIMITS} must be named "${name}"`)
  const exists = findParameter(call) !== undefined
  await perform(call, setLimits, { owner, limits: objectValueOf(body) })
  return exists ? NO_CONTENT : CREATED
}

/** The parameters of vhosts. As in RabbitMQ, they include limits and operator policies. */
function parametersOf(call: Call, stored: readonly ParameterRecord[]): readonly JsonObject[] {
  const limits = stored.filter(({ component }) => LISTED_COMPONENTS.has(component)).map(parameterDefinition)
  const policies = vhostsOf(call).flatMap((vhost) => [...call.app.metadata.operatorPolicies(vhost)])
  const operators = policies.map(operatorPolicyDefinition)
  const component = call.parameters['component']
  const all = [...limits, ...operators].filter((one) => component === undefined || one['component'] === component)
  return call.isConsole ? all.map((one) => ({ ...one, value: hidePasswords(one['value'] ?? null) })) : all
}

function withPasswords(call: Call, value: Json): Json {
  if (!call.isConsole) return value
  const stored = call.app.metadata.parameter({ ...parameterKey(call), vhost: call.vhost })
  const restored = restorePasswords(value, stored && (parseTrustedJson(stored.value) as Json))
  if (restored.ok) return restored.value
  throw badRequest(restored.error.text).explained(restored.error)
}

function findParameter(call: Call): JsonObject | undefined {
  const stored = [...call.app.metadata.parameters()].filter(({ vhost }) => vhost === call.vhost)
  return parametersOf(call, stored).find(({ name }) => name === parameter(call, 'name'))
}

function showParameter(call: Call): Reply {
  return json(existing(findParameter(call)))
}

function parameterKey(call: Call): ActionInput<typeof clearParameter> {
  return { component: parameter(call, 'component'), vhost: call.vhost, name: parameter(call, 'name') }
}

async function deleteParameter(call: Call): Promise<Reply> {
  if (findParameter(call) === undefined) throw notFound()
  await perform(call, clearParameter, parameterKey(call))
  return NO_CONTENT
}

function globalOf(call: Call): ParameterRecord | undefined {
  return call.app.metadata.parameter({ component: '', vhost: '', name: parameter(call, 'name') })
}

function globalJson({ name, value }: Pick<ParameterRecord, 'name' | 'value'>): JsonObject {
  return { name, value: parseTrustedJson(value) as Json }
}

function limitResource(noun: 'virtual host' | 'user', ownerOf: (call: Call) => LimitOwner): Resource {
  const withLimit = (call: Call, { value = null }: JsonObject): ActionInput<typeof setLimits> => {
    const owner = ownerOf(call)
    return { owner, limits: { ...limitsOf(call.app.metadata, owner), [parameter(call, 'limit')]: value } }
  }
  const isUser = noun === 'user'
  return {
    PUT: actionEndpoint(setLimits, withLimit, {
      summary: `Set a ${noun} limit`,
      body: LIMIT_BODY,
      status: [204],
      refused: (error) => (isUser ? userLimitRefused(error) : undefined),
    }),
    DELETE: actionEndpoint(
      clearLimits,
      (call) => ({
        owner: isUser ? { ...ownerOf(call), name: userOf(call).name } : ownerOf(call),
        limit: parameter(call, 'limit'),
      }),
      { summary: `Clear a ${noun} limit` },
    ),
  }
}

/** RabbitMQ words the errors of user limits without the heading. */
function userLimitRefused(error: ActionError): HttpError | undefined {
  if (error.kind === 'noSuchUser') return badRequest(['no_such_user', error.user])
  if (error.kind !== 'rejected') return undefined
  return badRequest(error.text.replace(/^Validation failed\n\n|\n$/g, '').replace(/in limits$/, 'in user-limits'))
}
