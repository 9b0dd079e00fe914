/** Derives routes from the `route` of each action: their input, permission, response and OpenAPI entry. */
import { assert } from '@warren/kernel'
import type { Json } from '@warren/model'
import { type AnyAction, type EntryAction, fieldType, isEntryAction, type RouteDeclaration } from '@warren/operations'
import { z } from 'zod'
import { HttpError } from '../http/http-error.ts'
import { json, list, NO_CONTENT, type Reply } from '../http/reply.ts'
import type { JsonObject } from '../http/request-body.ts'
import { selected } from '../views/selection.ts'
import {
  accepted,
  PLAIN_NOT_FOUND,
  perform,
  strictAdapterEndpoint,
  type Wording,
  withWarnings,
} from './action-endpoint.ts'
import type { Call } from './call.ts'
import {
  type Endpoint,
  type HttpMethod,
  PAGE_QUERY,
  QUERY_FLAG,
  QUERY_TEXT,
  type QueryShape,
  type Resource,
  type Resources,
  SORT_QUERY,
} from './endpoint.ts'
import { vhostsOf } from './lookups.ts'

/** The order of the methods in the `Allow` header. */
const METHODS: readonly HttpMethod[] = ['GET', 'PUT', 'POST', 'DELETE']
const QUERY_INTEGER = z.coerce.number().int()

const FAILED_CHECK: Wording = (error) =>
  error.kind === 'conflict' ? new HttpError(503, { status: 'failed', reason: error.text }) : undefined

/** Adds the routes that actions declare to the hand-written ones, by section of the API reference. */
export function withDeclaredRoutes(
  written: Readonly<Record<string, Resources>>,
  actions: readonly AnyAction[],
): Readonly<Record<string, Resources>> {
  const sections = { ...written }
  for (const action of actions) {
    const { route } = action
    if (route === undefined) continue
    assert(isEntryAction(action), `action ${action.name} has a route, so it must run on this node or take a queue`)
    const [method, ...paths] = route.at.split(' ') as [HttpMethod, ...string[]] // As the type of `at` says.
    const declared = declaredEndpoint(action, route, method, paths)
    for (const path of paths) {
      const others = sections[route.section]?.[path]
      const isElsewhere = others === undefined && Object.values(sections).some((resources) => path in resources)
      assert(!isElsewhere && others?.[method] === undefined, `${method} ${path} is taken, or is in another section`)
      sections[route.section] = { ...sections[route.section], [path]: inOrder({ ...others, [method]: declared }) }
    }
  }
  return sections
}

function inOrder(resource: Resource): Resource {
  return Object.fromEntries(METHODS.filter((method) => method in resource).map((method) => [method, resource[method]]))
}

function declaredEndpoint(
  action: EntryAction,
  route: RouteDeclaration,
  method: HttpMethod,
  paths: readonly string[],
): Endpoint {
  const { shape } = action.input
  const subject = 'takesQueue' in action ? ['vhost', 'name'] : []
  const inPath = (paths.join().match(/(?<=:)\w+/g) ?? [])
    .filter((name) => !subject.includes(name))
    .map((name) => [name, route.parameters?.[name] ?? name] as const)
  const others = Object.keys(shape).filter((name) => name !== 'vhosts' && !inPath.some(([, field]) => field === name))
  const hasBody = method === 'PUT' || method === 'POST'
  const inQuery = Object.entries(route.query ?? Object.fromEntries(hasBody ? [] : others.map((name) => [name, name])))
  const inBody = hasBody ? others.filter((name) => !inQuery.some(([, field]) => field === name)) : []

  const inputOf = (call: Call, body: unknown): Record<string, unknown> => {
    const given = route.body === undefined ? body : accepted(route.body.toInput(body, call.caller.user.name))
    const input: Record<string, unknown> = { ...(given as object) } // Parsed by the schema of the body.
    if ('vhosts' in shape) input['vhosts'] = vhostsOf(call)
    for (const [name, field] of inPath) input[field] = fieldValue(shape[field], call.parameters[name])
    for (const [name, field] of inQuery) input[field] = fieldValue(shape[field], call.query.get(name) ?? undefined)
    return input
  }
  const wording = route.isHealthCheck === true ? FAILED_CHECK : route.hasPlainNotFound && PLAIN_NOT_FOUND
  const run = async (call: Call, body: unknown): Promise<Reply> =>
    replyOf(route, await perform(call, action, () => inputOf(call, body), wording), call)
  // Only the whole schema has the refinements.
  const fields =
    inBody.length === Object.keys(shape).length
      ? action.input.strict()
      : z.strictObject(Object.fromEntries(inBody.map((name) => [name, shape[name]])))
  const query = Object.fromEntries(inQuery.map(([name, field]) => [name, querySchema(shape[field])]))
  return strictAdapterEndpoint(action, run, {
    status: [route.responds === undefined ? 204 : 200],
    hasDryRun: action.dryRun !== undefined,
    query: { ...listQuery(route), ...query },
    ...(route.withoutVhost !== undefined && { withoutVhost: route.withoutVhost }),
    ...(inBody.length > 0 && { body: route.body?.schema ?? fields }),
  })
}

function fieldValue(field: z.ZodType | undefined, text: string | undefined): unknown {
  const type = fieldType(field)
  if (text === undefined || type === 'other') return text
  return type === 'number' ? Number(text) : text === 'true'
}

function querySchema(field: z.ZodType | undefined): z.ZodType {
  const schema = { boolean: QUERY_FLAG, number: QUERY_INTEGER, other: QUERY_TEXT }[fieldType(field)]
  return schema.describe(field?.description ?? '')
}

function listQuery({ responds }: RouteDeclaration): QueryShape {
  if (responds === 'paged') return PAGE_QUERY
  return responds === 'sorted' ? SORT_QUERY : {}
}

/** The generator of the response schemas has checked that the result is JSON. */
function replyOf({ responds, field, wrapIn, warns, isConflict }: RouteDeclaration, result: unknown, call: Call): Reply {
  const fields = result as JsonObject & { readonly warnings: readonly string[] }
  const value = (field === undefined ? result : fields[field]) as Json
  const reply = (): Reply => {
    if (responds === undefined) return NO_CONTENT
    if (isConflict?.(result) === true) return { kind: 'json', status: 409, value }
    if (responds === 'json') return json(wrapIn === undefined ? value : { [wrapIn]: value })
    const items = value as readonly JsonObject[]
    return responds === 'list' ? list(items) : selected(items, call.query, responds === 'paged')
  }
  return withWarnings(call, reply(), warns === true ? fields.warnings : [])
}
