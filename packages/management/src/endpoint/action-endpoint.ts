/** The adapter between HTTP and the registry of operator actions: a request in, RabbitMQ's statuses and JSON out. */
import type { VhostName } from '@warren/kernel'
import type { Access, QueueRecord } from '@warren/model'
import {
  type Action,
  type ActionContext,
  type ActionError,
  actionErrorText,
  type DeletedQueue,
  deletedQueueText,
  type Outcome,
  type QueueAction,
  runAction,
  runOnQueue,
} from '@warren/operations'
import type { z } from 'zod'
import { hasTag, maySee, requireTag } from '../access/caller.ts'
import { badRequest, HttpError, missing, notAuthorised, unavailable } from '../http/http-error.ts'
import { CREATED, NO_CONTENT, type Reply } from '../http/reply.ts'
import type { JsonObject } from '../http/request-body.ts'
import type { Call } from './call.ts'
import { type Endpoint, type EndpointSpec, endpoint, strictEndpoint } from './endpoint.ts'
import { queueOf } from './lookups.ts'
import { importRefusals, requireAccess } from './permissions.ts'

type RoutedAction<Schema extends z.ZodObject, Output> = Action<Schema, Output> | QueueAction<Schema, Output>

/** Returns RabbitMQ's response where a route has its own, and undefined for the usual one. */
type Wording = (error: ActionError) => HttpError | undefined

interface Mapping<Output> extends Omit<EndpointSpec, 'body'> {
  /** Default: the action's. */
  readonly summary?: string
  /** Default: 204. */
  readonly reply?: (value: Output, call: Call) => Reply
  readonly refused?: Wording
}

/** One of RabbitMQ's routes. The path of a queue action has `:vhost` and `:name`. */
export function actionEndpoint<Schema extends z.ZodObject, Output>(
  action: RoutedAction<Schema, Output>,
  input: (call: Call, body: JsonObject) => NoInfer<z.input<Schema>>,
  mapping: Mapping<NoInfer<Output>> & {
    readonly body?: z.ZodObject | 'definitions'
    /** For a PUT, whose status is 201 if the object did not exist before. */
    readonly exists?: (call: Call, body: JsonObject) => boolean
  } = {},
): Endpoint {
  const { summary = action.summary, reply, exists, refused, ...spec } = mapping
  const run = async (call: Call, body: JsonObject): Promise<Reply> => {
    const given = input(call, body)
    const status = exists?.(call, body) === false ? CREATED : NO_CONTENT
    const value = await perform(call, action, given, refused)
    return reply?.(value, call) ?? status
  }
  return endpoint(action.permission.tag, summary, run, { ...spec, ...queuePermission(action) })
}

/** One of Warren's own routes, whose body is the input of the action. */
export function strictActionEndpoint<Schema extends z.ZodObject, Output>(
  action: RoutedAction<Schema, Output>,
  mapping: Mapping<NoInfer<Output>> = {},
): Endpoint {
  const { summary = action.summary, reply = () => NO_CONTENT, refused, ...spec } = mapping
  const run = async (call: Call, body: unknown) =>
    reply(await perform(call, action, body as z.input<Schema>, refused), call) // Parsed by the same schema.
  const body = Object.keys(action.input.shape).length > 0 ? { body: action.input.strict() } : {}
  return strictEndpoint(action.permission.tag, summary, run, { ...spec, ...body, ...queuePermission(action) })
}

function queuePermission({ permission }: { readonly permission: object }): Pick<EndpointSpec, 'permissions'> {
  return 'queue' in permission ? { permissions: `${permission.queue} the queue` } : {}
}

/** Checks the permission of the action and runs it. Throws HttpError. */
export async function perform<Schema extends z.ZodObject, Output>(
  call: Call,
  action: RoutedAction<Schema, Output>,
  input: NoInfer<z.input<Schema>>,
  refused?: Wording,
): Promise<Output> {
  requireTag(call.caller, action.permission.tag)
  const outcome = await ('takesQueue' in action
    ? runOnQueue(contextOf(call), action, await permittedQueue(call, action.permission.queue), input)
    : runAction(contextOf(call), action, input))
  return accepted(outcome, refused)
}

export function contextOf(call: Call): ActionContext {
  const { node, app, log, caller } = call
  const user = {
    principal: caller.user,
    isMonitor: hasTag(caller, 'monitoring'),
    seesVhost: (vhost: VhostName) => maySee(app, caller, vhost),
    refusalOf: importRefusals(call),
  }
  return { node, app, log, user }
}

/** Throws HttpError for an error. */
export function accepted<Value>(outcome: Outcome<Value>, refused?: Wording): Value {
  if (outcome.ok) return outcome.value
  throw refused?.(outcome.error) ?? refusalOf(outcome.error)
}

function refusalOf(error: ActionError): HttpError {
  const reason = actionErrorText(error)
  if (error.kind === 'unavailable') return unavailable(reason)
  if (error.kind === 'accessRefused') return notAuthorised('Access refused.')
  if (error.kind === 'protected') return new HttpError(412, { error: 'precondition_failed', reason })
  return error.kind === 'missing' ? missing(reason) : badRequest(reason)
}

/** Administrators need the permission too, but only they may read another connection's exclusive queue. */
export async function permittedQueue(call: Call, access: Access | undefined): Promise<QueueRecord> {
  const queue = queueOf(call)
  if (access !== undefined) await requireAccess(call, access, 'queue', queue.name)
  if (access === 'read' && queue.exclusiveOwner !== undefined && !hasTag(call.caller, 'administrator')) {
    throw badRequest(
      `RESOURCE_LOCKED - cannot obtain exclusive access to locked queue '${queue.name}' in vhost '${queue.vhost}'`,
    )
  }
  return queue
}

/** Proxies commonly refuse a response whose headers exceed 4 KiB. The log has every warning in full. */
const HEADER_LENGTH_MAX = 2048

/** The status and body of a successful request stay RabbitMQ's, so its warnings go into a header and the log. */
export function withWarnings({ log }: Pick<Call, 'log'>, reply: Reply, warnings: readonly string[]): Reply {
  if (warnings.length === 0) return reply
  for (const warning of warnings) log.warn('change applied with a warning', { warning })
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
