/**
 * An operator action is declared once, with its input schema, its permission, the node that runs it, its HTTP route and
 * its ctl commands. `run-action.ts` validates the input and forwards the action.
 */

import type { Principal, RequiredPermission } from '@warren/auth'
import type { Unavailable } from '@warren/cluster'
import { type Failure, fail, type Log, type QueueUid, type Result, type VhostName } from '@warren/kernel'
import {
  type Access,
  type Command,
  type DomainError,
  domainErrorProblems,
  domainErrorText,
  type ExchangeRecord,
  type Metadata,
  type Problem,
  type QueueRecord,
  sentence,
} from '@warren/model'
import type { z } from 'zod'
import type { Place } from '../node/node-control.ts'
import type { Confirmed, FoundEffects } from './effects.ts'
import type { CommandDeclaration, RouteDeclaration } from './entry-points.ts'
import { NO_INPUT } from './fields.ts'

export type Outcome<Value> = Result<Value, ActionError>
type Returned<Value> = Outcome<Value> | Promise<Outcome<Value>>

/** A permission on a queue or exchange, or the permission to publish to an exchange with these routing keys. */
export type RequiredAccess =
  RequiredPermission | { readonly kind: 'publish'; readonly name: string; readonly routingKeys: readonly string[] }

/**
 * The requirements for an HTTP user, who also needs access to the vhost in the path. ctl has proved that it knows the
 * Erlang cookie, and may run every action.
 */
export interface Permission<Input = never, Subject = never> {
  readonly tag: 'management' | 'monitoring' | 'policymaker' | 'administrator'
  /** The permission on the queue of a queue action. */
  readonly queue?: Access
  /** The permission on the exchange of an action that has `queueOf`. */
  readonly exchange?: Access
  /** The permissions on any other resources of the vhost in the path. They are checked in this order. */
  resources?(input: Input, metadata: Metadata, subject: Subject): readonly RequiredAccess[]
  /** Completes "permission to" in the API reference. An action with `resources` needs it. */
  readonly text?: string
  /** The user that the action is about. Only an administrator may name another user. */
  user?(input: Input): string
}

/** The HTTP user on whose behalf an action runs. */
export interface ActingUser {
  readonly principal: Principal
  /** Whether the user may see nodes, and the connections of all users. */
  readonly isMonitor: boolean
  readonly isAdministrator: boolean
  /** Whether the request comes from the console. */
  readonly isConsole: boolean
  seesVhost(vhost: VhostName): boolean
  /** The reason if the HTTP API forbids this change in a definitions import. */
  refusalOf(command: Command): string | undefined
}

/** `log`, `user` and `waiter` are the caller's, and are not forwarded to another node. ctl has no user. */
export interface ActionContext extends Place {
  readonly log?: Log
  readonly user?: ActingUser
  /** Present if the caller can wait for a long outcome and show its progress, as ctl does. */
  readonly waiter?: { readonly timeoutMs: number; report(progress: string): void }
  /** Present if the request carries a confirmation. An action on counted messages stops at its positions. */
  readonly confirmed?: Confirmed | undefined
}

interface Declaration<Schema extends z.ZodObject, Output, Subject> {
  /** The `kind` of the query between nodes. The name, input and result of a released forwarded action are fixed. */
  readonly name: string
  readonly summary: string
  /** The input of a forwarded action is JSON and is parsed on both nodes, so its schema must not transform values. */
  readonly input?: Schema
  readonly permission: Permission<NoInfer<z.output<Schema>>, Subject>
  /**
   * The action changes messages or stream positions, and so is refused during the pause of a switchover. It is also
   * refused on a standby node, unless it is `fromEitherSite`.
   */
  readonly changesMessages?: true | 'fromEitherSite'
  /**
   * The effects that the action would have now. It runs on the node that received the request, and changes nothing. It
   * refuses what the action would refuse, and names only objects that the caller may see.
   */
  dryRun?(context: ActionContext, input: z.output<Schema>, subject: Subject): Returned<FoundEffects>
  /** See `Destruction`. */
  readonly destroys: boolean | 'asStep' | 'withOwnDryRun'
  readonly route?: RouteDeclaration<
    NoInfer<FieldOf<z.input<Schema>>>,
    NoInfer<FieldOf<Output>>,
    NoInfer<z.input<Schema>>,
    NoInfer<Output>
  >
  readonly commands?: readonly CommandDeclaration<
    NoInfer<FieldOf<z.input<Schema>>>,
    NoInfer<FieldOf<Output>>,
    NoInfer<z.input<Schema>>,
    NoInfer<Output>
  >[]
}

/** Whether an action can destroy messages or access. One that can does not compile without a dry run. */
type Destruction<Schema extends z.ZodObject> =
  | { readonly destroys: false }
  | { readonly destroys: true; readonly dryRun: object }
  /** The action is the part of another action that runs on one node, and that action's dry run covers it. */
  | { readonly destroys: 'asStep'; readonly route?: never; readonly commands?: never }
  /** An action on the standby site, whose input field `dry_run` makes it return its released report. */
  | ('dry_run' extends keyof z.input<Schema> ? { readonly destroys: 'withOwnDryRun' } : never)

type FieldOf<Value> = unknown extends Value ? string : keyof Value & string

interface QueueSubject<Schema extends z.ZodObject, Output> extends Declaration<Schema, Output, QueueRecord> {
  /** With this, the caller names an exchange, and the action works on the internal queue of that exchange. */
  readonly queueOf?: (metadata: Metadata, exchange: ExchangeRecord) => Outcome<QueueRecord>
}

type NodeChoice = 'thisNode' | 'namedNode' | 'allNodes'

interface NodeDeclaration<Schema extends z.ZodObject, Output, On> extends Declaration<Schema, Output, undefined> {
  readonly runsOn?: On
  run(context: ActionContext, input: z.output<Schema>): Returned<Output>
}

export interface Action<Schema extends z.ZodObject, Output, On extends NodeChoice = 'thisNode'>
  extends NodeDeclaration<Schema, Output, On> {
  readonly input: Schema
  readonly runsOn: On
}

/** Works on one queue, which the caller has looked up. */
interface LocalQueueAction<Schema extends z.ZodObject, Output> extends QueueSubject<Schema, Output> {
  readonly runsOn?: 'thisNode'
  run(context: ActionContext, input: z.output<Schema>, queue: QueueRecord): Returned<Output>
}

/** The queue may have been deleted, or may have another leader, by the time the action runs. */
interface LeaderAction<Schema extends z.ZodObject, Output> extends QueueSubject<Schema, Output> {
  readonly runsOn: 'queueLeader'
  run(context: ActionContext, input: z.output<Schema>, uid: QueueUid): Returned<Output>
}

type QueueDeclaration<Schema extends z.ZodObject, Output> =
  LocalQueueAction<Schema, Output> | LeaderAction<Schema, Output>
export type QueueAction<Schema extends z.ZodObject, Output> = QueueDeclaration<Schema, Output> & {
  readonly input: Schema
  readonly runsOn: 'thisNode' | 'queueLeader'
  readonly takesQueue: true
}
export type AnyAction = Action<z.ZodObject, unknown, NodeChoice> | QueueAction<z.ZodObject, unknown>

/** An action that a route or a command can start, because the choice of its node needs no further input. */
export type EntryAction<Schema extends z.ZodObject = z.ZodObject, Output = unknown> =
  Action<Schema, Output> | QueueAction<Schema, Output>

export function isEntryAction(action: AnyAction): action is EntryAction {
  return action.runsOn === 'thisNode' || action.runsOn === 'queueLeader'
}

/** Whether the caller may see the connections, channels and jobs of the user. */
export function seesUser({ user }: Pick<ActionContext, 'user'>, name: unknown): boolean {
  return user === undefined || user.isMonitor || user.principal.name === name
}

export function seesVhost({ user }: Pick<ActionContext, 'user'>, vhost: unknown): boolean {
  return user?.seesVhost(vhost as VhostName) ?? true // Only looked up.
}

export type ActionInput<Of extends { readonly input: z.ZodObject }> = z.input<Of['input']>
export type ActionOutput<Of extends { run(...given: never[]): unknown }> = Extract<
  Awaited<ReturnType<Of['run']>>,
  { readonly ok: true; readonly value: unknown }
>['value']

/** Unless it says otherwise, an action has no input and runs on the node that received the request. */
const DEFAULTS = { input: NO_INPUT, runsOn: 'thisNode' }

export function defineAction<
  Schema extends z.ZodObject = typeof NO_INPUT,
  Output = unknown,
  On extends NodeChoice = 'thisNode',
>(action: NodeDeclaration<Schema, Output, On> & Destruction<NoInfer<Schema>>): Action<Schema, Output, On> {
  return { ...DEFAULTS, ...action } as Action<Schema, Output, On> // The type parameters have the same defaults.
}

export function defineQueueAction<Schema extends z.ZodObject = typeof NO_INPUT, Output = unknown>(
  action: QueueDeclaration<Schema, Output> & Destruction<NoInfer<Schema>>,
): QueueAction<Schema, Output> {
  return { ...DEFAULTS, ...action, takesQueue: true } as QueueAction<Schema, Output> // As above.
}

/**
 * - `invalid`: the input is wrong, whatever the state of the cluster.
 * - `rejected`: a rule or the current state forbids the action.
 * - `missing`: an object that the input names does not exist.
 * - `protected`: the object is protected from deletion.
 * - `forbidden`: the object belongs to another user.
 * - `conflict`: the action needs another state, or a confirmation.
 */
const REFUSAL_KINDS = ['invalid', 'rejected', 'missing', 'protected', 'forbidden', 'conflict'] as const

export type Refusal = {
  readonly kind: (typeof REFUSAL_KINDS)[number]
  readonly text: string
  readonly cause?: DomainError
  /** Needed if `text` is not plain English, or concerns one field. */
  readonly problems?: readonly Problem[]
}
/** Why an action failed. ctl turns the kind into an exit code, and the HTTP API into a status. */
export type ActionError = Refusal | DomainError | Unavailable

export function refusal(kind: Refusal['kind'], text: string): Failure<ActionError> {
  return fail({ kind, text })
}

export function unavailable(text: string): Failure<ActionError> {
  return fail({ kind: 'unavailable', text })
}

/** For a change that was refused before it was submitted. After `unavailable`, the outcome is unknown. */
export function notSubmitted(text: string): Failure<ActionError> {
  return fail({ kind: 'unavailable', text, isNotSubmitted: true })
}

export function actionErrorText(error: ActionError): string {
  return hasOwnText(error) ? error.text : domainErrorText(error).text
}

/** Explains the error to a person. `input` is that of the action, in which an invalid pattern is looked up. */
export function actionErrorProblems(error: ActionError, input: object = {}): readonly Problem[] {
  if (hasOwnText(error)) return ('problems' in error ? error.problems : undefined) ?? [{ text: sentence(error.text) }]
  if (error.kind !== 'invalidRegex') return domainErrorProblems(error)

  const text = sentence(`'${error.pattern}' is not a valid regular expression: ${error.reason}`)
  const field = Object.entries(input).find(([, value]) => value === error.pattern)?.[0]
  return [field === undefined ? { text } : { field, text }]
}

function hasOwnText(error: ActionError): error is Refusal | Unavailable {
  return error.kind === 'unavailable' || REFUSAL_KINDS.some((kind) => kind === error.kind)
}
