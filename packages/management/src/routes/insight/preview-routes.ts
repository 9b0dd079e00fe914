/** What a change would do, before anybody makes it: of policies, permissions and definitions. */

import type { PolicyName, VhostName } from '@warren/kernel'
import { domainErrorText } from '@warren/model'
import { checkPermission, compareDefinitions, matchedObjects, policyEffects } from '@warren/operations'
import { z } from 'zod'
import { has } from '../../access/visitor.ts'
import { type Answer, json } from '../../http/answer.ts'
import type { Call } from '../../http/call.ts'
import { type Resources, strictEndpoint } from '../../http/endpoint.ts'
import { badRequest, missing, notAuthorised } from '../../http/refusal.ts'
import type { JsonObject } from '../../http/request-body.ts'
import { documentOf, importOptions } from '../definition-routes.ts'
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
  POST: strictEndpoint('administrator', 'Compare definitions with the current ones, without importing them', compare, {
    body: 'definitions',
  }),
}

export const PREVIEW_ROUTES: Resources = {
  '/policy-preview/:vhost': {
    POST: strictEndpoint('policymaker', 'Preview the effects of a policy', previewPolicy, { body: PREVIEW_BODY }),
  },
  '/permission-check': {
    POST: strictEndpoint('management', 'Check whether a user has a permission', check, { body: CHECK_BODY }),
  },
  '/permission-preview': {
    POST: strictEndpoint('administrator', 'List the objects that permission patterns match', previewPermissions, {
      body: PATTERNS_BODY,
    }),
  },
  '/definitions-compare': COMPARE,
  // Not `:vhost`: one that is missing has an answer of its own here.
  '/definitions-compare/:of': COMPARE,
}

/** A policy as it is put, and its name; with `operator` one of the operator's. */
async function previewPolicy(call: Call, body: z.infer<typeof PREVIEW_BODY>): Promise<Answer> {
  if ((body.vhost ?? call.vhost) !== call.vhost) throw badRequest('"vhost" differs from the vhost in the path')
  const isOperators = body.operator === true
  const effects = await policyEffects(call, {
    kind: isOperators ? 'setOperatorPolicy' : 'setPolicy',
    vhost: call.vhost,
    name: (body.name ?? '') as PolicyName, // Any text will do.
    ...policyRule(body as JsonObject, isOperators),
  })
  if (!effects.ok) throw badRequest(domainErrorText(effects.error).text)
  return json(effects.value)
}

/** Everybody may ask about themselves. */
function check({ visitor, app }: Call, body: z.infer<typeof CHECK_BODY>): Answer {
  const { vhost, action, object, user = visitor.user.name } = body
  if (user !== visitor.user.name && !has(visitor, 'administrator')) throw notAuthorised('Not administrator user')
  const resource = object === 'amq.default' ? '' : object
  return json(
    checkPermission(app.metadata, { user, vhost, action, object: resource, routingKey: body.routing_key ?? undefined }),
  )
}

/** Of each of the three patterns that is given. */
function previewPermissions(call: Call, body: z.infer<typeof PATTERNS_BODY>): Answer {
  const vhost = body.vhost as VhostName // Looked up.
  const { metadata } = call.app
  if (metadata.vhost(vhost) === undefined) throw missing('vhost_not_found')
  const matched = (['configure', 'write', 'read'] as const).flatMap((action) => {
    const pattern = body[action]
    if (pattern === undefined) return []
    const objects = matchedObjects(metadata, vhost, pattern)
    if (!objects.ok) throw badRequest(`${action}: ${objects.error}`)
    return [[action, objects.value] as const]
  })
  return json(Object.fromEntries(matched))
}

async function compare(call: Call): Promise<Answer> {
  return json(await compareDefinitions(call, documentOf(call), importOptions(call)))
}
