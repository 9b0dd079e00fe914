/** Policies and operator policies. */

import { stringifyJson } from '@warren/kernel'
import type { PolicyRecord } from '@warren/model'
import {
  type ActionError,
  actionErrorText,
  clearOperatorPolicy,
  clearPolicy,
  exportedPolicy,
  JSON_OBJECT,
  listOperatorPolicies,
  listPolicies,
  policyDefinition,
  previewPolicy,
  setOperatorPolicy,
  setPolicy,
} from '@warren/operations'
import { z } from 'zod'
import {
  actionEndpoint,
  adapterEndpoint,
  listEndpoint,
  perform,
  performAtPath,
  strictAdapterEndpoint,
  withWarnings,
} from '../../endpoint/action-endpoint.ts'
import { type Call, parameter } from '../../endpoint/call.ts'
import type { Resource, Resources } from '../../endpoint/endpoint.ts'
import { badRequest, escaped, existing, type HttpError } from '../../http/http-error.ts'
import { CREATED, json, NO_CONTENT, type Reply } from '../../http/reply.ts'
import { type JsonObject, textOf } from '../../http/request-body.ts'

type Table = 'policies' | 'operatorPolicies'

const POLICY_ACTIONS = {
  policies: { list: listPolicies, set: setPolicy, clear: clearPolicy },
  operatorPolicies: { list: listOperatorPolicies, set: setOperatorPolicy, clear: clearOperatorPolicy },
}

export const POLICY_BODY = z.object({
  pattern: z.string().describe('A regular expression for the names of queues and exchanges'),
  definition: JSON_OBJECT,
  priority: z.union([z.number(), z.string()]).optional(),
  'apply-to': z.string().optional().describe('all, queues, classic_queues, quorum_queues, streams or exchanges'),
})

const PREVIEW_BODY = z.strictObject({
  ...POLICY_BODY.shape,
  name: z.string().optional(),
  operator: z.boolean().optional(),
  // A policy that was read from the API can be previewed as it is.
  vhost: z.string().optional(),
})

const ORIGIN_QUERY = {
  include_origin: z.enum(['true', 'false']).optional().describe('Add the origin of an imported policy'),
}

const POLICIES = policyList('policies')
const OPERATOR_POLICIES = policyList('operatorPolicies')

export const POLICY_ROUTES: Resources = {
  '/policies': POLICIES,
  '/policies/:vhost': POLICIES,
  '/policies/:vhost/:name': policyResource('policies'),
  '/operator-policies': OPERATOR_POLICIES,
  '/operator-policies/:vhost': OPERATOR_POLICIES,
  '/operator-policies/:vhost/:name': policyResource('operatorPolicies'),
}

export const POLICY_PREVIEW_ROUTES: Resources = {
  '/policy-preview/:vhost': { POST: strictAdapterEndpoint(previewPolicy, policyEffects, { body: PREVIEW_BODY }) },
}

function policyList(table: Table): Resource {
  const { list } = POLICY_ACTIONS[table]
  const items = async (call: Call) => (await performAtPath(call, list)).map(viewFor(call))
  return { GET: listEndpoint(list, items, { query: ORIGIN_QUERY }) }
}

function policyResource(table: Table): Resource {
  const { list, set, clear } = POLICY_ACTIONS[table]
  const noun = table === 'policies' ? 'a policy' : 'an operator policy'
  return {
    GET: adapterEndpoint(list, (call) => json(viewFor(call)(policyOf(call, table))), {
      summary: `Get ${noun}`,
      query: ORIGIN_QUERY,
    }),
    PUT: adapterEndpoint(set, (call, body) => putPolicy(call, body, table), { body: POLICY_BODY, hasDryRun: true }),
    DELETE: actionEndpoint(clear, (call) => policyOf(call, table)),
  }
}

/** By default a tool reads exactly the fields that it has written. */
function viewFor({ query }: Call): typeof exportedPolicy {
  return query.get('include_origin') === 'true' ? exportedPolicy : policyDefinition
}

function find(call: Call, table: Table): PolicyRecord | undefined {
  return [...call.app.metadata[table](call.vhost)].find(({ name }) => name === parameter(call, 'name'))
}

export function policyOf(call: Call, table: Table): PolicyRecord {
  return existing(find(call, table))
}

export async function putPolicy(call: Call, body: JsonObject, table: Table): Promise<Reply> {
  const exists = find(call, table) !== undefined
  const isOperators = table === 'operatorPolicies'
  const rule = { vhost: call.vhost, name: parameter(call, 'name'), ...policyRule(body, isOperators) }
  // RabbitMQ escapes the error texts of ordinary policies only.
  const warnings = await perform(call, POLICY_ACTIONS[table].set, rule, isOperators ? undefined : escapedRefusal)
  return withWarnings(call, exists ? NO_CONTENT : CREATED, warnings)
}

/** The body has a pattern and a definition. */
function policyRule(body: JsonObject, isOperators: boolean) {
  return {
    pattern: textOf(body['pattern'], 'pattern'),
    definition: stringifyJson(body['definition']),
    applyTo: textOf(body['apply-to'] ?? (isOperators ? 'queues' : 'all'), 'apply-to'),
    priority: priorityOf(body),
  }
}

function priorityOf({ priority }: JsonObject): number {
  const number = typeof priority === 'object' && priority !== null ? Number.NaN : Number(priority ?? 0)
  if (Number.isSafeInteger(number)) return number
  throw badRequest(
    `Validation failed\n\npriority should be a number, actually was ${stringifyJson(priority)}\n`,
  ).explained({ field: 'priority', text: 'The priority must be a whole number of at most 15 digits.' })
}

export function escapedRefusal(error: ActionError): HttpError | undefined {
  return error.kind === 'unavailable' ? undefined : badRequest(escaped(actionErrorText(error)))
}

/** The body is a policy and its name. `operator` makes it an operator policy. */
async function policyEffects(call: Call, body: z.infer<typeof PREVIEW_BODY>): Promise<Reply> {
  if ((body.vhost ?? call.vhost) !== call.vhost) throw badRequest('"vhost" differs from the vhost in the path')
  const isOperator = body.operator === true
  const rule = { vhost: call.vhost, name: body.name ?? '', ...policyRule(body as JsonObject, isOperator) }
  return json(await perform(call, previewPolicy, { ...rule, isOperator }))
}
