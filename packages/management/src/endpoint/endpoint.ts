import { z } from 'zod'
import type { UserTag } from '../access/caller.ts'
import { badRequest, type HttpError } from '../http/http-error.ts'
import type { Reply } from '../http/reply.ts'
import { type JsonObject, jsonObject } from '../http/request-body.ts'
import type { Call } from './call.ts'

export type HttpMethod = 'GET' | 'PUT' | 'POST' | 'DELETE'
export type Resource = { readonly [method in HttpMethod]?: Endpoint | PublicEndpoint }
/** By path, with `:name` for each path parameter. */
export type Resources = Readonly<Record<string, Resource>>

/** Schemas of query parameters by name. A name that ends in `.*` stands for all names with that prefix. */
export type QueryShape = Readonly<Record<string, z.ZodType>>

export interface EndpointSpec<Schema = z.ZodType> {
  /** Absent: the route takes no body. `definitions`: the route parses a definitions file itself. */
  readonly body?: Schema | 'definitions'
  /** The route reads the values from `call.query`. */
  readonly query?: QueryShape
  /** The success statuses. The default is 200 for GET and POST, 201 or 204 for PUT, and 204 for DELETE. */
  readonly status?: readonly (200 | 201 | 202 | 204)[]
  /** The media type of the response, unless it is JSON. */
  readonly response?: 'text/plain'
  /** Documents the permissions that `run` checks, to complete "permission to": `read the queue`. */
  readonly permissions?: string
  /** The route is also served below `/dry-run` and `/confirmed`. It calls `perform` or `confirm` before any change. */
  readonly hasDryRun?: boolean
  /** For a vhost that does not exist: `runs` for a list that is then empty, or RabbitMQ's error if it is not 404. */
  readonly withoutVhost?: 'runs' | (() => HttpError)
}

/** The part of a declaration that the OpenAPI document shows. */
export interface EndpointInfo extends EndpointSpec {
  readonly needs: UserTag | 'nobody'
  readonly summary: string
  /** The name of the action that the permission comes from. Absent: the endpoint states its own. */
  readonly action?: string
  /** Whether unknown fields and query parameters are refused. */
  readonly isStrict?: boolean
  /** The media type of the body, unless it is JSON. */
  readonly bodyType?: string
}

export interface Endpoint extends EndpointInfo {
  readonly needs: UserTag
  readonly run: (call: Call) => Reply | Promise<Reply>
}

/** Needs no authentication, and also responds while the application is stopped. */
interface PublicEndpoint extends EndpointInfo {
  readonly needs: 'nobody'
  readonly run: (call: Pick<Call, 'node'>) => Reply
}

export type Items = readonly JsonObject[]
export type Run<Body = JsonObject> = (call: Call, body: Body) => Reply | Promise<Reply>

export const QUERY_TEXT = z.string()
export const QUERY_FLAG = z.enum(['true', 'false'])
export const QUERY_NUMBER = z.string().regex(/^\d{0,15}$/, 'expected a whole number')

/** Every GET takes these; the node adds the last two to each request when its configuration says so. */
export const COMMON_QUERY: QueryShape = {
  columns: QUERY_TEXT.describe('The fields to return, separated by commas; a.b selects a nested field'),
  disable_stats: QUERY_FLAG.describe('Omit statistics'),
  enable_queue_totals: QUERY_FLAG.describe('Keep the message counts of queues despite disable_stats'),
}
export const SORT_QUERY: QueryShape = {
  sort: QUERY_TEXT.describe('The field to sort by'),
  sort_reverse: QUERY_FLAG.describe('Sort in descending order'),
}
export const PAGE_QUERY: QueryShape = {
  ...SORT_QUERY,
  page: QUERY_TEXT.describe('The page to return, from 1'),
  page_size: QUERY_TEXT.describe('Items per page: 100 by default, at most 500'),
  pagination: QUERY_FLAG.describe('Accepted for compatibility'),
  name: QUERY_TEXT.describe('With page: only items whose name contains this text'),
  use_regex: QUERY_FLAG.describe('Treat name as a regular expression'),
}
export const RATES_QUERY: QueryShape = {
  unknown_rates: QUERY_TEXT.describe('null: report a rate that is not known yet as null instead of 0'),
  ...Object.fromEntries(
    ['lengths', 'msg_rates', 'data_rates', 'node_stats'].flatMap((kind) => [
      [`${kind}_age`, QUERY_NUMBER.describe('Include samples of the last so many seconds')],
      [`${kind}_incr`, QUERY_NUMBER.describe('Seconds between samples')],
    ]),
  ),
}

export const PAGED_RATES_QUERY: QueryShape = { ...PAGE_QUERY, ...RATES_QUERY }

export const TAG_LIST = z.union([z.array(z.string()), z.string()]).describe('A list, or names separated by commas')

const NO_BODY = z.strictObject({})
const QUOTED_LENGTH_MAX = 100

/**
 * One of RabbitMQ's routes, whose clients send unknown fields and loosely typed values (`"true"`). Only the presence of
 * required fields is checked here: `run` converts the values, and reports errors with RabbitMQ's texts.
 */
export function endpoint(needs: UserTag, summary: string, run: Run, spec: EndpointSpec<z.ZodObject> = {}): Endpoint {
  const { body } = spec
  return {
    ...spec,
    needs,
    summary,
    run: (call) => run(call, typeof body === 'object' ? withRequiredKeys(jsonObject(call.raw), body) : {}),
  }
}

/** One of Warren's own routes: an unknown, mistyped or repeated field is refused. Use `z.strictObject` at every level. */
export function strictEndpoint<Body = unknown>(
  needs: UserTag,
  summary: string,
  run: Run<Body>,
  spec: EndpointSpec<z.ZodType<Body>> = {},
): Endpoint {
  const { body = NO_BODY, query } = spec
  return {
    ...spec,
    needs,
    summary,
    isStrict: true,
    run(call) {
      const isRead = call.request.method === 'GET' || call.request.method === 'HEAD'
      checkQuery(call.query, isRead ? { ...COMMON_QUERY, ...query } : (query ?? {}))
      const input = body === 'definitions' ? undefined : parseInput<unknown>(body, jsonObject(call.raw))
      return run(call, input as Body) // Without a schema, Body is `unknown`.
    },
  }
}

/** A required field of one of RabbitMQ's routes whose absence the route reports itself, with a text of its own. */
export function required(schema: z.ZodType): z.ZodType {
  return schema.meta({ ...schema.meta(), 'x-own-error': true })
}

/** Refuses a body that lacks a required field of `schema`, with RabbitMQ's text. */
export function withRequiredKeys(body: JsonObject, schema: z.ZodObject): JsonObject {
  const absent = Object.entries(schema.shape)
    .filter(([key, field]) => body[key] === undefined && !isOmissible(field))
    .map(([key]) => `{key_missing,${key}}`)
  if (absent.length === 0) return body
  const text = `[${absent.join(',')}]`
  throw badRequest(text.length < 80 && absent.length < 4 ? text : `[${absent.join(',\n ')}]`)
}

function isOmissible(field: z.ZodType): boolean {
  return field instanceof z.ZodOptional || field instanceof z.ZodDefault || field.meta()?.['x-own-error'] === true
}

/** Throws HttpError naming the first field that does not fit. `path` is the position of `value` in the body. */
export function parseInput<Value>(schema: z.ZodType<Value>, value: unknown, path: readonly PropertyKey[] = []): Value {
  const parsed = schema.safeParse(value)
  if (parsed.success) return parsed.data
  // A misspelt field also shows as a missing one; the misspelling is the more useful report.
  const { issues } = parsed.error
  const issue = issues.find(({ code }) => code === 'unrecognized_keys') ?? issues[0]
  const at = [...path, ...(issue?.path ?? [])]
  if (issue?.code === 'unrecognized_keys') throw badRequest(`unknown field ${quoted([...at, issue.keys[0] ?? ''])}`)
  throw badRequest(`invalid ${at.length === 0 ? 'request body' : `field ${quoted(at)}`}: ${problemOf(issue)}`)
}

function checkQuery(query: URLSearchParams, shape: QueryShape): void {
  const visited = new Set<string>()
  for (const [name, value] of query) {
    const key = Object.hasOwn(shape, name) ? name : `${name.slice(0, name.indexOf('.') + 1)}*`
    const schema = shape[key]
    if (schema === undefined) throw badRequest(`unknown query parameter ${quoted([name])}`)
    if (visited.has(name)) throw badRequest(`query parameter ${quoted([name])} is given more than once`)
    visited.add(name)
    const issue = schema.safeParse(value).error?.issues[0]
    if (issue !== undefined) throw badRequest(`invalid query parameter ${quoted([name])}: ${problemOf(issue)}`)
  }
}

function problemOf(issue: z.core.$ZodIssue | undefined): string {
  return issue?.message.replace(/^(?:Invalid input|Invalid option|Too big|Too small): /, '') ?? ''
}

function quoted(path: readonly PropertyKey[]): string {
  return JSON.stringify(path.join('.').slice(0, QUOTED_LENGTH_MAX))
}
