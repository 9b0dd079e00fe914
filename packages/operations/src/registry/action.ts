/**
 * An operator action is declared once, with its input schema, its permission and the node that runs it. ctl commands
 * and HTTP routes only translate arguments and results. `run-action.ts` validates the input and forwards the action.
 */

import type { Principal } from '@warren/broker'
import type { Unavailable } from '@warren/cluster'
import { type Failure, fail, type Log, type QueueUid, type Result, type VhostName } from '@warren/kernel'
import { type Access, type Command, type DomainError, domainErrorText, type QueueRecord } from '@warren/model'
import type { z } from 'zod'
import type { Place } from '../node/node-control.ts'

export type Outcome<Value> = Result<Value, ActionError>
type Returned<Value> = Outcome<Value> | Promise<Outcome<Value>>

/** The requirements for an HTTP user. ctl has proved that it knows the Erlang cookie, and may run every action. */
export interface Permission {
  readonly tag: 'management' | 'monitoring' | 'policymaker' | 'administrator'
  /** The permission that the user needs on the queue of a queue action. */
  readonly queue?: Access
}

/** The HTTP user on whose behalf an action runs. */
export interface ActingUser {
  readonly principal: Principal
  /** Whether the user may see nodes, and the connections of all users. */
  readonly isMonitor: boolean
  seesVhost(vhost: VhostName): boolean
  /** The reason if the HTTP API forbids this change in a definitions import. */
  refusalOf(command: Command): string | undefined
}

/** `log` and `user` are the caller's, and are not forwarded to another node. ctl has no user. */
export interface ActionContext extends Place {
  readonly log?: Log
  readonly user?: ActingUser
}

interface Declaration<Schema extends z.ZodObject> {
  /** The `kind` of the query between nodes. The name, input and result of a released forwarded action are fixed. */
  readonly name: string
  readonly summary: string
  /** The input of a forwarded action is JSON and is parsed on both nodes, so its schema must not transform values. */
  readonly input: Schema
  readonly permission: Permission
}

type NodeChoice = 'thisNode' | 'namedNode' | 'allNodes'

export interface Action<Schema extends z.ZodObject, Output, On extends NodeChoice = 'thisNode'>
  extends Declaration<Schema> {
  readonly runsOn: On
  run(context: ActionContext, input: z.output<Schema>): Returned<Output>
}

/** Works on one queue, which the caller has looked up. */
interface LocalQueueAction<Schema extends z.ZodObject, Output> extends Declaration<Schema> {
  readonly runsOn: 'thisNode'
  run(context: ActionContext, input: z.output<Schema>, queue: QueueRecord): Returned<Output>
}

/** The queue may have been deleted, or may have another leader, by the time the action runs. */
interface LeaderAction<Schema extends z.ZodObject, Output> extends Declaration<Schema> {
  readonly runsOn: 'queueLeader'
  run(context: ActionContext, input: z.output<Schema>, uid: QueueUid): Returned<Output>
}

type QueueDeclaration<Schema extends z.ZodObject, Output> =
  | LocalQueueAction<Schema, Output>
  | LeaderAction<Schema, Output>
export type QueueAction<Schema extends z.ZodObject, Output> = QueueDeclaration<Schema, Output> & {
  readonly takesQueue: true
}
export type AnyAction = Action<z.ZodObject, unknown, NodeChoice> | QueueAction<z.ZodObject, unknown>

export type ActionInput<Of extends { readonly input: z.ZodObject }> = z.input<Of['input']>
export type ActionOutput<Of extends { run(...given: never[]): unknown }> = Extract<
  Awaited<ReturnType<Of['run']>>,
  { readonly ok: true; readonly value: unknown }
>['value']

export function defineAction<Schema extends z.ZodObject, Output, On extends NodeChoice>(
  action: Action<Schema, Output, On>,
): Action<Schema, Output, On> {
  return action
}

export function defineQueueAction<Schema extends z.ZodObject, Output>(
  action: QueueDeclaration<Schema, Output>,
): QueueAction<Schema, Output> {
  return { ...action, takesQueue: true }
}

/**
 * - `invalid`: the input is wrong, whatever the state of the cluster.
 * - `rejected`: a rule or the current state forbids the action.
 * - `missing`: an object that the input names does not exist.
 * - `protected`: the object is protected from deletion.
 */
const REFUSAL_KINDS = ['invalid', 'rejected', 'missing', 'protected'] as const

export type Refusal = {
  readonly kind: (typeof REFUSAL_KINDS)[number]
  readonly text: string
  readonly cause?: DomainError
}
/** Why an action failed. ctl turns the kind into an exit code, and the HTTP API into a status. */
export type ActionError = Refusal | DomainError | Unavailable

export function refusal(kind: Refusal['kind'], text: string): Failure<ActionError> {
  return fail({ kind, text })
}

export function unavailable(text: string): Failure<ActionError> {
  return fail({ kind: 'unavailable', text })
}

export function actionErrorText(error: ActionError): string {
  return hasOwnText(error) ? error.text : domainErrorText(error).text
}

function hasOwnText(error: ActionError): error is Refusal | Unavailable {
  return error.kind === 'unavailable' || REFUSAL_KINDS.some((kind) => kind === error.kind)
}
