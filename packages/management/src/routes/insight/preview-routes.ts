/** Previews of changes to policies, permissions and definitions. */
import type { VhostName } from '@warren/kernel'
import type { Json } from '@warren/model'
import { actionErrorText, checkPermission, compareDocument, previewPermission, previewPolicy } from '@warren/operations'
import { z } from 'zod'
import { perform, strictAdapterEndpoint } from '../../endpoint/action-endpoint.ts'
import type { Call } from '../../endpoint/call.ts'
import type { Resources } from '../../endpoint/endpoint.ts'
import { badRequest, missing } from '../../http/http-error.ts'
import { json, type Reply } from '../../http/reply.ts'
import type { JsonObject } from '../../http/request-body.ts'
import { definitionsInput } from '../definition-routes.ts'
import { POLICY_BODY, policyRule } from '../rules/policy-routes.ts'

/** Matching a permission takes time in proportion to the name, and no name or routing key is longer. */
const NAME_LENGTH_MAX = 255

const PREVIEW_BODY = z.strictObject({
  ...POLICY_BODY.shape,
  name: z.string().optional(),
  operator: z.boolean().optional(),
  // A policy that was read from the API can be previewed as it is.
  vhost: z.string().optional(),
})
const CHECK_BODY = z.strictObject({
  vhost: z.string(),
  action: z.enum(['configure', 'write', 'read']),
  object: z.string().max(NAME_LENGTH_MAX),
  user: z.string().optional(),
  routing_key: z.string().max(NAME_LENGTH_MAX).nullish(),
})
const PATTERNS_BODY = z.strictObject({
  vhost: z.string(),
  configure: z.string().optional(),
  write: z.string().optional(),
  read: z.string().optional(),
})
const COMPARE = {
  POST: strictAdapterEndpoint(compareDocument, compare, { body: 'definitions' }),
}

export const PREVIEW_ROUTES: Resources = {
  '/policy-preview/:vhost': {
    POST: strictAdapterEndpoint(previewPolicy, policyEffects, { body: PREVIEW_BODY }),
  },
  '/permission-check': {
    POST: strictAdapterEndpoint(checkPermission, check, { body: CHECK_BODY }),
  },
  '/permission-preview': {
    POST: strictAdapterEndpoint(previewPermission, previewPermissions, {
      summary: 'List the objects that permission patterns match',
      body: PATTERNS_BODY,
    }),
  },
  '/definitions-compare': COMPARE,
  // Not `:vhost`, because this route reports a missing vhost differently.
  '/definitions-compare/:of': COMPARE,
}

/** The body is a policy and its name. `operator` makes it an operator policy. */
async function policyEffects(call: Call, body: z.infer<typeof PREVIEW_BODY>): Promise<Reply> {
  if ((body.vhost ?? call.vhost) !== call.vhost) throw badRequest('"vhost" differs from the vhost in the path')
  const isOperator = body.operator === true
  const rule = { vhost: call.vhost, name: body.name ?? '', ...policyRule(body as JsonObject, isOperator) }
  return json(await perform(call, previewPolicy, { ...rule, isOperator }))
}

async function check(call: Call, body: z.infer<typeof CHECK_BODY>): Promise<Reply> {
  const { caller } = call
  const { user = caller.user.name, routing_key: routingKey, ...question } = body
  return json(await perform(call, checkPermission, { ...question, user, routingKey: routingKey ?? undefined }))
}

async function previewPermissions(call: Call, body: z.infer<typeof PATTERNS_BODY>): Promise<Reply> {
  const vhost = body.vhost as VhostName // Only looked up.
  if (call.app.metadata.vhost(vhost) === undefined) throw missing('vhost_not_found')
  const matched: Record<string, Json> = {}
  for (const access of ['configure', 'write', 'read'] as const) {
    const pattern = body[access]
    if (pattern === undefined) continue
    matched[access] = await perform(call, previewPermission, { vhost, pattern }, (error) =>
      badRequest(`${access}: ${actionErrorText(error)}`),
    )
  }
  return json(matched)
}

async function compare(call: Call): Promise<Reply> {
  return json(await perform(call, compareDocument, definitionsInput(call)))
}
