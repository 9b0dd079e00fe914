/** The adapter between HTTP and the registry of operator actions: a request in, RabbitMQ's statuses and JSON out. */

import { present, type VhostName } from '@warren/kernel'
import type { Access, QueueRecord } from '@warren/model'
import {
  type ActionContext,
  type ActionError,
  actionErrorProblems,
  actionErrorText,
  type Confirmed,
  checkEffects,
  type DeletedQueue,
  deletedQueueText,
  type EntryAction,
  EXCEEDED_TEXT,
  type Outcome,
  type Permission,
  parseActionInput,
  type QueueAction,
  runAction,
  runOnQueue,
} from '@warren/operations'
import type { z } from 'zod'
import { hasTag, maySee, requireTag } from '../access/caller.ts'
import {
  accessRefused,
  badRequest,
  HttpError,
  missing,
  notAuthorised,
  notFound,
  notSubmitted,
  unavailable,
} from '../http/http-error.ts'
import { CREATED, NO_CONTENT, type Reply } from '../http/reply.ts'
import type { JsonObject } from '../http/request-body.ts'
import { selected } from '../views/selection.ts'
import type { Call } from './call.ts'
import {
  type Endpoint,
  type EndpointSpec,
  endpoint,
  type Items,
  type Run,
  SORT_QUERY,
  strictEndpoint,
} from './endpoint.ts'
import { exchangeOf, queueOf, vhostsOf } from './lookups.ts'
import { importRefusals, requireAccess, requireResources } from './permissions.ts'

/** Returns RabbitMQ's response where a route has its own, and undefined for the usual one. */
export type Wording = (error: ActionError) => HttpError | undefined

export const PLAIN_NOT_FOUND: Wording = ({ kind }) => (kind === 'missing' ? notFound() : undefined)

interface Mapping<Output> extends Omit<EndpointSpec, 'body'> {
  /** Default: the action's. */
  readonly summary?: string
  /** Default: 204. */
  readonly reply?: (value: Output, call: Call) => Reply
  readonly refused?: Wording
}

/** One of RabbitMQ's routes. The path of a queue action has `:vhost` and `:name`. */
export function actionEndpoint<Schema extends z.ZodObject, Output>(
  action: EntryAction<Schema, Output>,
  input: (call: Call, body: JsonObject) => NoInfer<z.input<Schema>>,
  mapping: Mapping<NoInfer<Output>> & {
    readonly body?: z.ZodObject | 'definitions'
    /** For a PUT, whose status is 201 if the object did not exist before. */
    readonly exists?: (call: Call, body: JsonObject) => boolean
  } = {},
): Endpoint {
  const { reply, exists, refused, ...spec } = mapping
  const run = async (call: Call, body: JsonObject): Promise<Reply> => {
    const given = input(call, body)
    const status = exists?.(call, body) === false ? CREATED : NO_CONTENT
    const value = await perform(call, action, given, refused)
    return reply?.(value, call) ?? status
  }
  return adapterEndpoint(action, run, { ...spec, hasDryRun: action.dryRun !== undefined })
}

/** One of RabbitMQ's routes that needs nothing but its path, and responds with 204. */
export function pathEndpoint<Schema extends z.ZodObject, Output>(
  action: EntryAction<Schema, Output>,
  spec: AdapterSpec<z.ZodObject> = {},
): Endpoint {
  const run = (call: Call): Promise<Reply> => performAtPath(call, action).then(() => NO_CONTENT)
  return adapterEndpoint(action, run, { ...spec, hasDryRun: action.dryRun !== undefined })
}

export type Declared = { readonly name: string; readonly summary: string; readonly permission: Permission }
type AdapterSpec<Schema> = EndpointSpec<Schema> & { readonly summary?: string }

/** One of RabbitMQ's routes with the action's tag and documentation. `run` checks the rest, usually with `perform`. */
export function adapterEndpoint(action: Declared, run: Run, spec: AdapterSpec<z.ZodObject> = {}): Endpoint {
  return { ...endpoint(action.permission.tag, spec.summary ?? action.summary, run, spec), ...documented(action) }
}

/** One of RabbitMQ's lists without paging. The response is sorted and projected as the query asks. */
export function listEndpoint(
  action: Declared,
  items: (call: Call) => Items | Promise<Items>,
  { query, ...spec }: AdapterSpec<z.ZodObject> = {},
): Endpoint {
  const run = async (call: Call) => selected(await items(call), call.query)
  return adapterEndpoint(action, run, { ...spec, query: { ...SORT_QUERY, ...query } })
}

/** Like `adapterEndpoint`, for one of Warren's own routes. */
export function strictAdapterEndpoint<Body = unknown>(
  action: Declared,
  run: Run<Body>,
  spec: AdapterSpec<z.ZodType<Body>> = {},
): Endpoint {
  return { ...strictEndpoint(action.permission.tag, spec.summary ?? action.summary, run, spec), ...documented(action) }
}

function documented({ name, permission }: Declared): Pick<Endpoint, 'action' | 'permissions'> {
  const { queue, exchange } = permission
  const onSubject = (access: Access, kind: string): string => `${access === 'write' ? 'write to' : access} the ${kind}`
  const text = permission.text ?? (queue && onSubject(queue, 'queue')) ?? (exchange && onSubject(exchange, 'exchange'))
  return { action: name, ...(text !== undefined && { permissions: text }) }
}

type Input<Schema extends z.ZodObject> = NoInfer<z.input<Schema>> | (() => NoInfer<z.input<Schema>>)

/**
 * Checks the permission of the action and runs it. An `input` that is a function is called after the subject has been
 * found and its permission checked. Throws HttpError, also for the response to a dry run.
 */
export async function perform<Schema extends z.ZodObject, Output>(
  call: Call,
  action: EntryAction<Schema, Output>,
  input: Input<Schema>,
  refused?: Wording,
): Promise<Output> {
  const { given, queue, confirmed } = await admit(call, action, input, refused)
  const context = { ...contextOf(call), confirmed }
  if (!('takesQueue' in action)) return accepted(await runAction(context, action, given), refused, given)
  return accepted(await runOnQueue(context, action, present(queue), given), refused, given)
}

/**
 * For a route that does the work of an action by itself, such as in a session: ends a dry run, and a request that
 * exceeds its confirmation, as `perform` does. Does nothing for a plain request. Throws HttpError.
 */
export async function confirm<Schema extends z.ZodObject, Output>(
  call: Call,
  action: EntryAction<Schema, Output>,
  input: Input<Schema>,
  refused?: Wording,
): Promise<Confirmed | undefined> {
  return call.intent.kind === 'run' ? undefined : (await admit(call, action, input, refused)).confirmed
}

async function admit<Schema extends z.ZodObject, Output>(
  call: Call,
  action: EntryAction<Schema, Output>,
  input: Input<Schema>,
  refused: Wording | undefined,
): Promise<{ given: z.input<Schema>; queue: QueueRecord | undefined; confirmed: Confirmed | undefined }> {
  requireTag(call.caller, action.permission.tag)
  const queue = 'takesQueue' in action ? await permittedSubject(call, action) : undefined
  const permission = action.permission as Permission<z.output<Schema>, typeof queue> // A queue action has a queue.
  const given = typeof input === 'function' ? input() : input
  const parsed = accepted(parseActionInput(action.input, given), refused)
  const user = permission.user?.(parsed)
  if (user !== undefined && user !== call.caller.user.name) requireTag(call.caller, 'administrator')
  await requireResources(call, () => permission.resources?.(parsed, call.app.metadata, queue) ?? [])

  const request = { intent: call.intent, input: given, queue }
  const verdict = accepted(await checkEffects(contextOf(call), action, request), refused, given)
  if (verdict.kind === 'run') return { given, queue, confirmed: verdict.confirmed }
  // The response is thrown, so that no route can continue as if the action had run.
  if (verdict.kind === 'dryRun') throw new HttpError(200, verdict.effects)
  throw new HttpError(409, { error: 'effects_changed', reason: EXCEEDED_TEXT, effects: verdict.effects })
}

/** Performs an action whose input is the path: its parameters, and `vhosts` as for a declared route. Throws HttpError. */
export function performAtPath<Schema extends z.ZodObject, Output>(
  call: Call,
  action: EntryAction<Schema, Output>,
  others: NoInfer<Partial<z.input<Schema>>> = {},
): Promise<Output> {
  const vhosts = 'vhosts' in action.input.shape ? vhostsOf(call) : undefined
  const input = { ...call.parameters, vhosts, ...others } as z.input<Schema> // The action validates it.
  return perform(call, action, input, (error) => (error.kind === 'noSuchUser' ? notFound() : PLAIN_NOT_FOUND(error)))
}

function contextOf(call: Call): ActionContext {
  const { node, app, log, caller } = call
  const user = {
    principal: caller.user,
    isMonitor: hasTag(caller, 'monitoring'),
    isAdministrator: hasTag(caller, 'administrator'),
    isConsole: call.isConsole,
    seesVhost: (vhost: VhostName) => maySee(app, caller, vhost),
    refusalOf: importRefusals(call),
  }
  return { node, app, log, user }
}

/** Throws HttpError for an error. */
export function accepted<Value>(outcome: Outcome<Value>, refused?: Wording, input?: object): Value {
  if (outcome.ok) return outcome.value
  const { error } = outcome
  throw (refused?.(error) ?? refusalOf(error)).explained(...actionErrorProblems(error, input))
}

function refusalOf(error: ActionError): HttpError {
  const reason = actionErrorText(error)
  if (error.kind === 'unavailable') return error.isNotSubmitted === true ? notSubmitted(reason) : unavailable(reason)
  if (error.kind === 'accessRefused') return accessRefused()
  if (error.kind === 'forbidden') return notAuthorised(reason)
  if (error.kind === 'protected') return new HttpError(412, { error: 'precondition_failed', reason })
  if (error.kind === 'conflict') return new HttpError(409, { error: 'conflict', reason })
  return error.kind === 'missing' ? missing(reason) : badRequest(reason)
}

/** The queue that the path names, or the internal queue of the exchange that it names. Throws HttpError. */
export async function permittedSubject(
  call: Call,
  action: Declared & Pick<QueueAction<never, never>, 'queueOf'>,
): Promise<QueueRecord> {
  const { permission } = action
  if (action.queueOf === undefined) return permittedQueue(call, permission.queue)
  const exchange = exchangeOf(call)
  if (permission.exchange !== undefined) await requireAccess(call, permission.exchange, 'exchange', exchange.name)
  return accepted(action.queueOf(call.app.metadata, exchange))
}

/** Administrators need the permission too, but only they may read another connection's exclusive queue. */
async function permittedQueue(call: Call, access: Access | undefined): Promise<QueueRecord> {
  const queue = queueOf(call)
  if (access !== undefined) await requireAccess(call, access, 'queue', queue.name)
  if (access === 'read' && queue.exclusiveOwner !== undefined && !hasTag(call.caller, 'administrator')) {
    throw badRequest(
      `RESOURCE_LOCKED - cannot obtain exclusive access to locked queue '${queue.name}' in vhost '${queue.vhost}'`,
    ).explained({ text: 'Only an administrator can read the exclusive queue of another connection.' })
  }
  return queue
}

/** Proxies commonly refuse a response whose headers exceed 4 KiB. The log has every warning in full. */
const HEADER_LENGTH_MAX = 2048

/** The status and body of a successful request stay RabbitMQ's, so its warnings go into a header and the log. */
export function withWarnings(
  { log, request }: Pick<Call, 'log' | 'request'>,
  reply: Reply,
  warnings: readonly string[],
): Reply {
  if (warnings.length === 0) return reply
  const isRead = request.method === 'GET' || request.method === 'HEAD'
  if (!isRead) for (const warning of warnings) log.warn('change applied with a warning', { warning })
  return withWarningHeader(reply, warnings)
}

/** The response to a deletion that includes queues. They are in the log already. */
export function deletedQueuesReply(queues: readonly DeletedQueue[]): Reply {
  // More names than this never fit into the header.
  const named = queues.slice(0, HEADER_LENGTH_MAX / 16).map(deletedQueueText)
  return named.length === 0 ? NO_CONTENT : withWarningHeader(NO_CONTENT, named)
}

function withWarningHeader(reply: Reply, warnings: readonly string[]): Reply {
  // Names may contain any character, and a header only printable ASCII.
  const text = warnings
    .join(' | ')
    .toWellFormed()
    .replace(/[^ -~]+/g, encodeURIComponent)
  const shown = text.length > HEADER_LENGTH_MAX ? `${text.slice(0, HEADER_LENGTH_MAX)}... (see the log)` : text
  return { ...reply, headers: { ...reply.headers, 'x-warren-warning': shown } }
}
