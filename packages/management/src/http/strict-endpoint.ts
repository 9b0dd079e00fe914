/**
 * Input validation for Warren's own routes: an unknown, mistyped or repeated field is refused before the route runs.
 * RabbitMQ's routes use `endpoint` instead, because its clients send fields that RabbitMQ ignores.
 */
import { z } from 'zod'
import type { Need } from '../access/visitor.ts'
import type { Answer } from './answer.ts'
import type { Call, Endpoint } from './call.ts'
import { badRequest } from './refusal.ts'

/** Schemas of query parameters by name. A name that ends in `.*` stands for all names with that prefix. */
export type QueryShape = Readonly<Record<string, z.ZodType>>

export interface EndpointInput<Body> {
  /** Use `z.strictObject` at every level. Absent: the route takes no body. `definitions`: the route reads it itself. */
  readonly body?: z.ZodType<Body> | 'definitions'
  /** Only validated: the route reads the values from `call.query`. */
  readonly query?: QueryShape
}

export const QUERY_TEXT = z.string()
export const QUERY_FLAG = z.enum(['true', 'false'])
export const QUERY_NUMBER = z.string().regex(/^\d{0,15}$/, 'expected a whole number')

/** Every GET takes these; the node adds the last two to each request when its configuration says so. */
const COMMON_QUERY: QueryShape = { columns: QUERY_TEXT, disable_stats: QUERY_FLAG, enable_queue_totals: QUERY_FLAG }
export const SORT_QUERY: QueryShape = { sort: QUERY_TEXT, sort_reverse: QUERY_FLAG }
export const PAGE_QUERY: QueryShape = {
  ...SORT_QUERY,
  page: QUERY_TEXT,
  page_size: QUERY_TEXT,
  pagination: QUERY_FLAG,
  name: QUERY_TEXT,
  use_regex: QUERY_FLAG,
}
export const RATES_QUERY: QueryShape = {
  unknown_rates: QUERY_TEXT,
  ...Object.fromEntries(
    ['lengths', 'msg_rates', 'data_rates', 'node_stats'].flatMap((kind) => [
      [`${kind}_age`, QUERY_NUMBER],
      [`${kind}_incr`, QUERY_NUMBER],
    ]),
  ),
}

/** A JSON object whose keys the user chooses: headers, arguments. It is passed on as it is, `__proto__` included. */
export const FREE_OBJECT = z.custom<ReturnType<Call['body']>>(
  (value) => typeof value === 'object' && value !== null && !Array.isArray(value),
  'expected an object',
)

const NO_BODY = z.strictObject({})
const QUOTED_LENGTH_MAX = 100

export function strictEndpoint<Body = unknown>(
  needs: Need,
  input: EndpointInput<Body>,
  run: (call: Call, body: Body) => Answer | Promise<Answer>,
): Endpoint {
  return {
    needs,
    run(call) {
      const isRead = call.request.method === 'GET' || call.request.method === 'HEAD'
      checkQuery(call.query, { ...(isRead ? COMMON_QUERY : {}), ...input.query })
      const body = input.body === 'definitions' ? undefined : parseInput<unknown>(input.body ?? NO_BODY, call.body())
      return run(call, body as Body) // Without a schema, Body is `unknown`.
    },
  }
}

/** Throws HttpRefusal naming the first field that does not fit. `path` is the position of `value` in the body. */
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
  const seen = new Set<string>()
  for (const [name, value] of query) {
    const key = Object.hasOwn(shape, name) ? name : `${name.slice(0, name.indexOf('.') + 1)}*`
    const schema = shape[key]
    if (schema === undefined) throw badRequest(`unknown query parameter ${quoted([name])}`)
    if (seen.has(name)) throw badRequest(`query parameter ${quoted([name])} is given more than once`)
    seen.add(name)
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
