/** Policies, and the operator's beside them. */
import { type PolicyName, stringifyJson } from '@warren/kernel'
import { type DomainError, domainErrorText, type Json, type PolicyRecord } from '@warren/model'
import { deliveryLimitWarning } from '@warren/operations'
import { selected } from '../../answers/selection.ts'
import { type Answer, CREATED, DONE, json } from '../../http/answer.ts'
import { type Call, endpoint, parameter, type Resource, type Resources } from '../../http/call.ts'
import { badRequest, escaped, type HttpRefusal, notFound } from '../../http/refusal.ts'
import { type JsonObject, requireKeys, textOf } from '../../http/request-body.ts'
import { withWarnings } from '../../http/warnings.ts'
import { change } from '../change.ts'
import { vhostsOf } from '../queue-lookup.ts'

type Table = 'policies' | 'operatorPolicies'

export const POLICY_ROUTES: Resources = {
  '/policies': { GET: endpoint('management', (call) => listPolicies(call, 'policies')) },
  '/policies/:vhost': { GET: endpoint('management', (call) => listPolicies(call, 'policies')) },
  '/policies/:vhost/:name': policyResource('policies', 'policymaker'),
  '/operator-policies': { GET: endpoint('management', (call) => listPolicies(call, 'operatorPolicies')) },
  '/operator-policies/:vhost': { GET: endpoint('management', (call) => listPolicies(call, 'operatorPolicies')) },
  '/operator-policies/:vhost/:name': policyResource('operatorPolicies', 'administrator'),
}

function policyResource(table: Table, needs: 'policymaker' | 'administrator'): Resource {
  return {
    GET: endpoint('management', (call) => json(policyJson(policyOf(call, table)))),
    PUT: endpoint(needs, (call) => putPolicy(call, table)),
    DELETE: endpoint(needs, (call) => deletePolicy(call, table)),
  }
}

export async function deletePolicy(call: Call, table: Table): Promise<Answer> {
  const { vhost, name } = policyOf(call, table)
  await change(call, { kind: table === 'operatorPolicies' ? 'clearOperatorPolicy' : 'clearPolicy', vhost, name })
  return DONE
}

export function policyJson({ vhost, name, pattern, applyTo, definition, priority }: PolicyRecord): JsonObject {
  // The definition was JSON.
  return { vhost, name, pattern, 'apply-to': applyTo, definition: definition as Json, priority }
}

function listPolicies(call: Call, table: Table): Answer {
  return selected(
    vhostsOf(call).flatMap((vhost) => [...call.app.metadata[table](vhost)].map(policyJson)),
    call.query,
  )
}

function find(call: Call, table: Table): PolicyRecord | undefined {
  return [...call.app.metadata[table](call.vhost)].find(({ name }) => name === parameter(call, 'name'))
}

function policyOf(call: Call, table: Table): PolicyRecord {
  const policy = find(call, table)
  if (policy === undefined) throw notFound()
  return policy
}

export async function putPolicy(call: Call, table: Table): Promise<Answer> {
  const body = call.body()
  requireKeys(body, ['pattern', 'definition'])
  const exists = find(call, table) !== undefined
  const isOperators = table === 'operatorPolicies'
  const rule = policyRule(body, isOperators)
  await change(
    call,
    {
      kind: isOperators ? 'setOperatorPolicy' : 'setPolicy',
      vhost: call.vhost,
      name: parameter(call, 'name') as PolicyName, // Validated with the command.
      ...rule,
    },
    (error) => policyRefused(error, isOperators),
  )
  const warning = deliveryLimitWarning(rule)
  return withWarnings(call, exists ? DONE : CREATED, warning === undefined ? [] : [warning])
}

/** The body has a pattern and a definition. */
export function policyRule(body: JsonObject, isOperators: boolean) {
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
  throw badRequest(`Validation failed\n\npriority should be a number, actually was ${stringifyJson(priority)}\n`)
}

/** Only the texts of ordinary policies are escaped for HTML (RabbitMQ). */
function policyRefused(error: DomainError, isOperators: boolean): HttpRefusal {
  const { text: whole } = domainErrorText(error)
  return badRequest(isOperators ? whole : escaped(whole))
}
