/** Runtime parameters, and the limits that are kept as such. */

import { mayEnter } from '@warren/broker'
import { parseTrustedJson, stringifyJson, type UserName, type VhostName } from '@warren/kernel'
import { type DomainError, domainErrorText, type Json, type ParameterRecord, VHOST_LIMITS } from '@warren/model'
import {
  COMPONENTS,
  checkLimits,
  componentCommand,
  type LimitOwner,
  limitsOf,
  limitsParameter,
  shownParameterValue,
} from '@warren/operations'
import { z } from 'zod'
import { maySee } from '../../access/visitor.ts'
import { selected } from '../../answers/selection.ts'
import { type Answer, CREATED, DONE, json } from '../../http/answer.ts'
import { type Call, parameter } from '../../http/call.ts'
import { endpoint, type Resource, type Resources, type Run, SORT_QUERY, withRequiredKeys } from '../../http/endpoint.ts'
import { badRequest, escaped, type HttpRefusal, notFound } from '../../http/refusal.ts'
import { isObject, type JsonObject } from '../../http/request-body.ts'
import { change } from '../action-endpoint.ts'
import { vhostsOf } from '../queue-lookup.ts'
import { deletePolicy, POLICY_BODY, policyJson, putPolicy } from './policy-routes.ts'

const OPERATOR_POLICY = 'operator_policy'
const VALUE_BODY = z.object({ value: z.unknown() })
const LIMIT_BODY = z.object({ value: z.int() })

export const PARAMETER_ROUTES: Resources = {
  '/parameters': { GET: endpoint('policymaker', 'List runtime parameters', listParameters, { query: SORT_QUERY }) },
  '/parameters/:component': {
    GET: endpoint('policymaker', 'List the parameters of a component', listParameters, { query: SORT_QUERY }),
  },
  '/parameters/:component/:vhost': {
    GET: endpoint('policymaker', 'List the parameters of a component in a virtual host', listParameters, {
      query: SORT_QUERY,
    }),
  },
  '/parameters/:component/:vhost/:name': {
    GET: endpoint('policymaker', 'Get a runtime parameter', showParameter),
    PUT: endpoint('policymaker', 'Set a runtime parameter', putParameter, { body: VALUE_BODY }),
    DELETE: endpoint('policymaker', 'Delete a runtime parameter', deleteParameter),
  },
  // These change the same as `/vhost-limits` and `/operator-policies`, and so require the same tag.
  [`/parameters/${VHOST_LIMITS}/:vhost/:name`]: operatorComponent(VHOST_LIMITS, putLimitsParameter, deleteParameter),
  [`/parameters/${OPERATOR_POLICY}/:vhost/:name`]: operatorComponent(
    OPERATOR_POLICY,
    (call, body) => putPolicy(call, withRequiredKeys(objectValueOf(body), POLICY_BODY), 'operatorPolicies'),
    (call) => deletePolicy(call, 'operatorPolicies'),
  ),
  '/global-parameters': { GET: endpoint('policymaker', 'List global parameters', listGlobal, { query: SORT_QUERY }) },
  '/global-parameters/:name': {
    GET: endpoint('policymaker', 'Get a global parameter', (call) => json(globalJson(globalOf(call) ?? missing()))),
    PUT: endpoint('policymaker', 'Set a global parameter', putGlobal, { body: VALUE_BODY }),
    DELETE: endpoint('policymaker', 'Delete a global parameter', deleteGlobal),
  },
  '/vhost-limits': { GET: endpoint('management', 'List virtual host limits', listVhostLimits, { query: SORT_QUERY }) },
  '/vhost-limits/:vhost': {
    GET: endpoint('management', 'List the limits of a virtual host', listVhostLimits, { query: SORT_QUERY }),
  },
  '/vhost-limits/:vhost/:limit': {
    PUT: endpoint(
      'administrator',
      'Set a virtual host limit',
      (call, body) => putLimit(call, body, { kind: 'vhost', name: call.vhost }),
      { body: LIMIT_BODY, status: [204] },
    ),
    DELETE: endpoint('administrator', 'Clear a virtual host limit', (call) =>
      deleteLimit(call, { kind: 'vhost', name: call.vhost }),
    ),
  },
  '/user-limits': { GET: endpoint('administrator', 'List user limits', listUserLimits, { query: SORT_QUERY }) },
  '/user-limits/:user': {
    GET: endpoint('administrator', 'List the limits of a user', listUserLimits, { query: SORT_QUERY }),
  },
  '/user-limits/:user/:limit': {
    PUT: endpoint(
      'administrator',
      'Set a user limit',
      (call, body) => putLimit(call, body, { kind: 'user', name: parameter(call, 'user') }),
      { body: LIMIT_BODY, status: [204] },
    ),
    DELETE: endpoint('administrator', 'Clear a user limit', (call) => deleteLimit(call, userOf(call))),
  },
}

const LISTED: ReadonlySet<string> = new Set([VHOST_LIMITS, ...COMPONENTS])

function operatorComponent(component: string, put: Run, remove: Run): Resource {
  const withComponent =
    (run: Run): Run =>
    (call, body) =>
      run({ ...call, parameters: { ...call.parameters, component } }, body)
  return {
    GET: endpoint('policymaker', `Get a parameter of ${component}`, withComponent(showParameter)),
    PUT: endpoint('administrator', `Set a parameter of ${component}`, withComponent(put), { body: VALUE_BODY }),
    DELETE: endpoint('administrator', `Delete a parameter of ${component}`, withComponent(remove)),
  }
}

function objectValueOf(body: JsonObject): JsonObject {
  if (!isObject(body['value'])) throw badRequest('"value" must be an object')
  return body['value']
}

/** Replaces all limits of the vhost. */
async function putLimitsParameter(call: Call, body: JsonObject): Promise<Answer> {
  const owner = { kind: 'vhost', name: call.vhost } as const
  const { name } = limitsParameter(owner)
  if (parameter(call, 'name') !== name) throw badRequest(`the parameter of ${VHOST_LIMITS} must be named "${name}"`)
  const checked = checkLimits('vhost', objectValueOf(body))
  if (!checked.ok) throw badRequest(`Validation failed\n\n${checked.error}\n`)
  const exists = parametersOf(call).length > 0
  await store(call, owner, checked.value)
  return exists ? DONE : CREATED
}

function missing(): never {
  throw notFound()
}

/** Those of vhosts: of components, limits, and the policies of the operator, which RabbitMQ keeps there too. */
function parametersOf(call: Call): readonly JsonObject[] {
  const vhosts = new Set<string>(vhostsOf(call))
  const limits = [...call.app.metadata.parameters()]
    .filter(({ component, vhost }) => LISTED.has(component) && vhosts.has(vhost))
    .map((one) => ({
      value: parseTrustedJson(shownParameterValue(one)) as Json,
      vhost: one.vhost,
      component: one.component,
      name: one.name,
    }))
  const policies = vhostsOf(call).flatMap((vhost) => [...call.app.metadata.operatorPolicies(vhost)])
  const operators = policies.map((policy) => {
    const { vhost, name, ...value } = policyJson(policy)
    return { value, vhost: vhost ?? '', component: OPERATOR_POLICY, name: name ?? '' }
  })
  const component = call.parameters['component']
  return [...limits, ...operators].filter((one) => component === undefined || one.component === component)
}

function listParameters(call: Call): Answer {
  return selected([...parametersOf(call)], call.query)
}

function showParameter(call: Call): Answer {
  return json(parametersOf(call).find(({ name }) => name === parameter(call, 'name')) ?? missing())
}

/** For the components of plugins. */
async function putParameter(call: Call, body: JsonObject): Promise<Answer> {
  const { app, vhost, visitor } = call
  const [component, name] = [parameter(call, 'component'), parameter(call, 'name')]
  const command = componentCommand(
    app.metadata,
    { component, vhost, name, value: body['value'] ?? null },
    {
      user: visitor.user.name,
      tags: visitor.user.tags,
      vhost: (wanted) => mayEnter(app.metadata, visitor.user, wanted),
    },
  )
  if (!command.ok) throw badRequest(escaped(command.error))
  const exists = parametersOf(call).some((one) => one['name'] === name)
  await change(call, command.value)
  return exists ? DONE : CREATED
}

async function deleteParameter(call: Call): Promise<Answer> {
  showParameter(call)
  const [component, name] = [parameter(call, 'component'), parameter(call, 'name')]
  await change(call, { kind: 'clearParameter', component, vhost: call.vhost, name })
  return DONE
}

function globals({ app }: Call): readonly ParameterRecord[] {
  return [...app.metadata.parameters()].filter(({ component, vhost }) => component === '' && vhost === '')
}

function globalJson({ name, value }: ParameterRecord): JsonObject {
  return { name, value: parseTrustedJson(value) as Json }
}

function listGlobal(call: Call): Answer {
  return selected(globals(call).map(globalJson), call.query)
}

function globalOf(call: Call): ParameterRecord | undefined {
  return globals(call).find(({ name }) => name === parameter(call, 'name'))
}

async function putGlobal(call: Call, body: JsonObject): Promise<Answer> {
  const exists = globalOf(call) !== undefined
  const value = stringifyJson(body['value'])
  await change(call, { kind: 'setParameter', component: '', vhost: '', name: parameter(call, 'name'), value })
  return exists ? DONE : CREATED
}

async function deleteGlobal(call: Call): Promise<Answer> {
  const { component, vhost, name } = globalOf(call) ?? missing()
  await change(call, { kind: 'clearParameter', component, vhost, name })
  return DONE
}

function listVhostLimits(call: Call): Answer {
  const { app, visitor } = call
  const seen = vhostsOf(call).filter((vhost) => maySee(app, visitor, vhost))
  const all = seen.map((vhost) => ({ vhost, value: limitsOf(app.metadata, { kind: 'vhost', name: vhost }) }))
  return selected(all.filter(hasSome), call.query)
}

function listUserLimits(call: Call): Answer {
  const { metadata } = call.app
  const names =
    call.parameters['user'] === undefined ? [...metadata.users()].map(({ name }) => name) : [userOf(call).name]
  const all = names.map((user) => ({ user, value: limitsOf(metadata, { kind: 'user', name: user }) }))
  return selected(all.filter(hasSome), call.query)
}

function hasSome({ value }: { readonly value: JsonObject }): boolean {
  return Object.keys(value).length > 0
}

function userOf(call: Call): LimitOwner {
  const name = parameter(call, 'user')
  if (call.app.metadata.user(name as UserName) === undefined) throw notFound() // Looked up only.
  return { kind: 'user', name }
}

async function putLimit(call: Call, body: JsonObject, owner: LimitOwner): Promise<Answer> {
  const changed = { ...limitsOf(call.app.metadata, owner), [parameter(call, 'limit')]: body['value'] ?? null }
  const checked = checkLimits(owner.kind, changed)
  if (!checked.ok && owner.kind === 'user') throw badRequest(checked.error.replace(/in limits$/, 'in user-limits'))
  if (!checked.ok) throw badRequest(`Validation failed\n\n${checked.error}\n`)
  await store(call, owner, checked.value)
  return DONE
}

async function deleteLimit(call: Call, owner: LimitOwner): Promise<Answer> {
  const { [parameter(call, 'limit')]: _gone, ...rest } = limitsOf(call.app.metadata, owner)
  await store(call, owner, rest)
  return DONE
}

async function store(call: Call, owner: LimitOwner, limits: JsonObject): Promise<void> {
  const { component, vhost, name } = limitsParameter(owner)
  const place = { component, vhost: vhost as VhostName, name } // It was looked up.
  if (Object.keys(limits).length === 0) await change(call, { kind: 'clearParameter', ...place })
  else await change(call, { kind: 'setParameter', ...place, value: stringifyJson(limits) }, refused)
}

function refused(error: DomainError): HttpRefusal {
  if (error.kind === 'noSuchUser') return badRequest(['no_such_user', error.user])
  return badRequest(domainErrorText(error).text)
}
