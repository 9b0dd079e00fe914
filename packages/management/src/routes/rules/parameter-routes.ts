/** Runtime parameters, and the limits that are stored as parameters. */

import { parseTrustedJson } from '@warren/kernel'
import { type Json, type ParameterRecord, VHOST_LIMITS } from '@warren/model'
import {
  type ActionError,
  type ActionInput,
  clearLimits,
  clearOperatorPolicy,
  clearParameter,
  LISTED_COMPONENTS,
  type LimitOwner,
  limitsOf,
  limitsParameter,
  OPERATOR_POLICY,
  operatorPolicyDefinition,
  parameterDefinition,
  setGlobalParameter,
  setLimits,
  setOperatorPolicy,
  setParameter,
} from '@warren/operations'
import { z } from 'zod'
import { actionEndpoint, adapterEndpoint, type Declared, perform } from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import {
  endpoint,
  type Items,
  listEndpoint,
  type Resource,
  type Resources,
  type Run,
  withRequiredKeys,
} from '../../endpoint/endpoint.ts'
import { userOf, usersOf, vhostsOf } from '../../endpoint/lookups.ts'
import { badRequest, existing, type HttpError, notFound } from '../../http/http-error.ts'
import { CREATED, json, NO_CONTENT, type Reply } from '../../http/reply.ts'
import { isObject, type JsonObject } from '../../http/request-body.ts'
import { escapedRefusal, POLICY_BODY, policyOf, putPolicy } from './policy-routes.ts'

const VALUE_BODY = z.object({ value: z.unknown() })
const LIMIT_BODY = z.object({ value: z.int() })
const PARAMETERS = { GET: listEndpoint('policymaker', 'List runtime parameters', parametersOf) }
const OF_VHOSTS = { GET: listEndpoint('management', 'List virtual host limits', (call) => listLimits(call, 'vhost')) }
const OF_USERS = { GET: listEndpoint('administrator', 'List user limits', (call) => listLimits(call, 'user')) }
export const PARAMETER_ROUTES: Resources = {
  '/parameters': PARAMETERS,
  '/parameters/:component': PARAMETERS,
  '/parameters/:component/:vhost': PARAMETERS,
  '/parameters/:component/:vhost/:name': {
    GET: endpoint('policymaker', 'Get a runtime parameter', showParameter),
    PUT: actionEndpoint(setParameter, (call, { value = null }) => ({ ...parameterKey(call), value }), {
      body: VALUE_BODY,
      exists: (call) => findParameter(call) !== undefined,
      refused: (error) => (error.kind === 'rejected' ? escapedRefusal(error) : undefined),
    }),
    DELETE: adapterEndpoint(clearParameter, deleteParameter),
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
    GET: listEndpoint('policymaker', 'List global parameters', (call) => globals(call).map(globalJson)),
  },
  '/global-parameters/:name': {
    GET: endpoint('policymaker', 'Get a global parameter', (call) => json(globalJson(existing(globalOf(call))))),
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
    GET: endpoint('policymaker', `Get a parameter of ${component}`, withComponent(showParameter)),
    PUT: adapterEndpoint(actions.set, withComponent(put), {
      summary: `Set a parameter of ${component}`,
      body: VALUE_BODY,
    }),
    DELETE: adapterEndpoint(actions.clear, withComponent(remove), { summary: `Delete a parameter of ${component}` }),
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
  const exists = parametersOf(call).length > 0
  await perform(call, setLimits, { owner, limits: objectValueOf(body) })
  return exists ? NO_CONTENT : CREATED
}

/** The parameters of vhosts. As in RabbitMQ, they include limits and operator policies. */
function parametersOf(call: Call): readonly JsonObject[] {
  const vhosts = new Set<string>(vhostsOf(call))
  const limits = [...call.app.metadata.parameters()]
    .filter(({ component, vhost }) => LISTED_COMPONENTS.has(component) && vhosts.has(vhost))
    .map(parameterDefinition)
  const policies = vhostsOf(call).flatMap((vhost) => [...call.app.metadata.operatorPolicies(vhost)])
  const operators = policies.map(operatorPolicyDefinition)
  const component = call.parameters['component']
  return [...limits, ...operators].filter((one) => component === undefined || one['component'] === component)
}

function findParameter(call: Call): JsonObject | undefined {
  return parametersOf(call).find(({ name }) => name === parameter(call, 'name'))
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

function globals({ app }: Call): readonly ParameterRecord[] {
  return [...app.metadata.parameters()].filter(({ component, vhost }) => component === '' && vhost === '')
}

function globalJson({ name, value }: ParameterRecord): JsonObject {
  return { name, value: parseTrustedJson(value) as Json }
}

function globalOf(call: Call): ParameterRecord | undefined {
  return globals(call).find(({ name }) => name === parameter(call, 'name'))
}

function listLimits(call: Call, kind: LimitOwner['kind']): Items {
  const all = ownersOf(call, kind).map((name) => ({ [kind]: name, value: limitsOf(call.app.metadata, { kind, name }) }))
  return all.filter(({ value }) => Object.keys(value).length > 0)
}

function ownersOf(call: Call, kind: LimitOwner['kind']): readonly string[] {
  return kind === 'vhost' ? vhostsOf(call) : usersOf(call)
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
