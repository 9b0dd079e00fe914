/** The adapter between ctl and the registry of operator actions: arguments in, RabbitMQ's texts and exit codes out. */

import { assert, type ExchangeName, ITEM_US, present, type QueueName, type VhostName } from '@warren/kernel'
import type { ExchangeRecord, QueueRecord } from '@warren/model'
import {
  type Action,
  type ActionContext,
  type ActionError,
  type AnyAction,
  actionErrorText,
  type CommandDeclaration,
  checkEffects,
  type DeletedQueue,
  deletedQueueText,
  type EntryAction,
  type Intent,
  inSlices,
  isEntryAction,
  isJsonObject,
  type JsonObject,
  type Outcome,
  type QueueAction,
  recordedKind,
  runAction,
  runOnQueue,
} from '@warren/operations'
import type { ControlReply, ControlRequest, Json } from '@warren/rpc'
import type { z } from 'zod'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommand,
  type ControlCommandTable,
  DONE,
  done,
  flagOption,
  nameArgument,
  numberOption,
  vhostOption,
} from './command.ts'
import { checkRequest, declaredInput } from './declared-input.ts'
import { changeRefused, queueRefusal, refused } from './failures.ts'
import { effectsReply } from './intent.ts'
import { recordRefusedChange } from './refused-changes.ts'

/** Returns RabbitMQ's wording where a command has its own, and undefined for the usual one. */
export type Wording = (error: ActionError, context: AppContext) => ControlReply | undefined

/** The parts of a command that its declaration cannot express. */
interface Adapter<Input, Output> {
  /** Changes or replaces the input that the declaration gives. Throws CommandRefusal. */
  readonly input?: (context: AppContext, declared: Input) => Input
  readonly reply?: (
    value: Output,
    context: AppContext,
    input: Input,
    queue?: QueueRecord,
  ) => ControlReply | Promise<ControlReply>
  readonly refused?: Wording
  /** Looks up the subject of a queue action. Throws CommandRefusal. */
  readonly queue?: (context: AppContext) => Promise<QueueRecord>
}

/** The commands that actions declare, by the name in the request. A table with an adapter replaces its entry. */
export function declaredCommands(actions: readonly AnyAction[]): ControlCommandTable {
  const entries = actions.flatMap((action) =>
    (action.commands ?? []).flatMap(requestNames).map((name) => {
      assert(isEntryAction(action), `action ${action.name} has a command, so it must run on this node or take a queue`)
      return [name, actionCommand(action)] as const
    }),
  )
  return Object.fromEntries(entries)
}

export function requestNames({ name, sentAs = name, options = [] }: CommandDeclaration): readonly string[] {
  return [sentAs, ...options.flatMap((option) => option.sentAs ?? [])]
}

/** Runs the action's command that the request names. A further name for it in a table runs its first command. */
export function actionCommand<Schema extends z.ZodObject, Output>(
  action: EntryAction<Schema, Output>,
  adapter: Adapter<NoInfer<z.input<Schema>>, NoInfer<Output>> = {},
): Extract<ControlCommand, { needs: 'running' }> {
  const untyped = action as unknown as EntryAction // The types only help the author of a declaration.
  const { commands = [] } = untyped
  const [first] = commands
  assert(first !== undefined, `action ${action.name} declares no command`)
  return {
    needs: 'running',
    hasDryRun: action.dryRun !== undefined,
    async run(context) {
      const { app, request } = context
      const command = commands.find((one) => requestNames(one).includes(request.command)) ?? first
      const intent = context.intent ?? uncheckedIntent(command, request)
      const stale = command.catchesUp === undefined && intent.kind === 'run' ? [] : await catchUp(app)
      const { input, queue } = await recordingRefusal(context, async () => {
        checkRequest(untyped, command, request)
        const declared = declaredInput(untyped, command, request) as z.input<Schema> // The action validates it.
        return {
          input: adapter.input?.(context, declared) ?? declared,
          queue: 'takesQueue' in action ? await (adapter.queue?.(context) ?? subjectOf(context, action)) : undefined,
        }
      })
      const failed = (error: ActionError): ControlReply => {
        const reply = adapter.refused?.(error, context) ?? declaredFailure(command, error)
        if (reply.kind === 'error') recordRefusedChange(context, recordedKind(error))
        return reply
      }
      const verdict = await checkEffects(context, action, { intent, input, queue })
      if (!verdict.ok) return failed(verdict.error)
      if (verdict.value.kind === 'exceeded') recordRefusedChange(context, 'conflict')
      if (verdict.value.kind !== 'run') return effectsReply(verdict.value)

      const bounded = { ...context, confirmed: verdict.value.confirmed }
      const outcome = await ('takesQueue' in action
        ? runOnQueue(bounded, action, present(queue), input)
        : runAction({ ...bounded, waiter: waiterOf(context) }, action, input))
      if (!outcome.ok) return failed(outcome.error)
      if (adapter.reply !== undefined) return adapter.reply(outcome.value, context, input, queue)
      return declaredReply(command, outcome.value, input, context, command.catchesUp === 'orWarns' ? stale : [])
    },
  }
}

/** A CommandRefusal of `prepare` gets an entry in the history, unless it is a usage error, which has a `reason`. */
async function recordingRefusal<Value>(context: AppContext, prepare: () => Promise<Value>): Promise<Value> {
  try {
    return await prepare()
  } catch (error) {
    if (error instanceof CommandRefusal && error.failure.reason === undefined) recordRefusedChange(context, error.kind)
    throw error
  }
}

/** Runs a hand-written command, and records the refusal that it throws or returns. A usage error gets no entry. */
export async function runRecordingRefusal(
  context: AppContext,
  run: (context: AppContext) => Promise<ControlReply>,
): Promise<ControlReply> {
  const reply = await recordingRefusal(context, () => run(context))
  if (reply.kind === 'error' && reply.reason === undefined) recordRefusedChange(context, 'rejected')
  return reply
}

/** `--dry-run` under the plain name must never run the action. Only a command that declares the option handles it itself. */
function uncheckedIntent({ options = [] }: CommandDeclaration, request: ControlRequest): Intent {
  const isDeclared = options.some(({ flags }) => flags === '--dry-run')
  return { kind: !isDeclared && flagOption(request, 'dry-run') ? 'dryRun' : 'run' }
}

/** ctl's own default timeout. */
const WAIT_SECONDS = 3600

function waiterOf({ request, emitRow }: AppContext): NonNullable<ActionContext['waiter']> {
  const timeoutMs = (numberOption(request, 'timeout') ?? WAIT_SECONDS) * 1000
  return { timeoutMs, report: (progress) => emitRow({ progress }) }
}

async function subjectOf(context: AppContext, { queueOf }: Pick<QueueAction<never, never>, 'queueOf'>) {
  if (queueOf === undefined) return queueArgument(context)
  const exchange = await exchangeArgument(context)
  return accepted(queueOf(context.app.metadata, exchange))
}

function declaredFailure({ errors, hasPlainErrors }: CommandDeclaration, error: ActionError): ControlReply {
  if (error.kind === 'invalid' || error.kind === 'rejected') {
    const text = errors?.[error.kind]?.replace('{error}', () => error.text)
    if (text !== undefined) return changeRefused({ ...error, text })
  }
  return hasPlainErrors === true ? refused(actionErrorText(error)) : changeRefused(error)
}

/** The result is sent only if ctl prints it. */
function declaredReply(
  { output }: CommandDeclaration,
  result: unknown,
  input: unknown,
  context: AppContext,
  stale: readonly string[],
): ControlReply | Promise<ControlReply> {
  if (output === undefined || (output.kind === 'text' && !output.text.includes('{value'))) return DONE
  const listed = output.kind === 'list' ? output.rows?.(result, input) : undefined
  if (listed !== undefined) return listReply(context, listed.rows, [...stale, ...(listed.warnings ?? [])])
  const fields = result as JsonObject & { readonly warnings?: readonly string[] } // Results are JSON.
  const value = (output.field === undefined ? result : fields[output.field]) as Json
  const warnings = (output.field === undefined ? undefined : fields.warnings) ?? []
  if (output.kind === 'list') return listReply(context, value as readonly Json[], [...stale, ...warnings])
  if (warnings.length > 0 && isJsonObject(value)) return done({ ...value, warnings })
  warningsReply(warnings, context)
  return done(value)
}

/** Throws CommandRefusal for an error. */
export function accepted<Value>(outcome: Outcome<Value>): Value {
  if (outcome.ok) return outcome.value
  throw new CommandRefusal(changeRefused(outcome.error))
}

/** The result of an action, for a command that only formats it. Throws CommandRefusal. */
export async function resultOf<Schema extends z.ZodObject, Output>(
  context: AppContext,
  action: Action<Schema, Output>,
  input: NoInfer<z.input<Schema>>,
): Promise<Output> {
  return accepted(await runAction(context, action, input))
}

/** Applies the changes that were committed before the request. Returns a warning if the node cannot. */
export async function catchUp(app: AppContext['app']): Promise<readonly string[]> {
  const barrier = await app.barrier()
  return barrier.ok ? [] : [`this may be out of date: ${barrier.error.text}`]
}

/** The queue that the first argument names. Throws CommandRefusal. */
export async function queueArgument(
  { app, request }: AppContext,
  noQueue = queueRefusal('Queue not found'),
): Promise<QueueRecord> {
  const name = nameArgument(request, 0, 'queue name') as QueueName // Checked: 1 to 255 bytes.
  const vhost = vhostOption(request) as VhostName // Only looked up.
  // The queue may have been declared on another node a moment ago.
  if (app.metadata.queue(vhost, name) === undefined) await app.barrier()
  const queue = app.metadata.queue(vhost, name)
  if (queue === undefined) throw new CommandRefusal(noQueue, 'notFound')
  return queue
}

/** The exchange that the first argument names. Throws CommandRefusal. */
async function exchangeArgument({ app, request }: AppContext): Promise<ExchangeRecord> {
  const name = nameArgument(request, 0, 'exchange name') as ExchangeName // Only looked up, like the vhost.
  const vhost = vhostOption(request) as VhostName
  if (app.metadata.exchange(vhost, name) === undefined) await app.barrier()
  const exchange = app.metadata.exchange(vhost, name)
  if (exchange === undefined) throw new CommandRefusal(queueRefusal('Exchange not found'))
  return exchange
}

/** For RabbitMQ's commands that report a missing queue with this term. */
export function queueOrNotFound(context: AppContext): Promise<QueueRecord> {
  return queueArgument(context, refused('not_found'))
}

/** Sends a list of any length, over several turns. */
export async function listReply(
  context: AppContext,
  rows: Iterable<Json>,
  warnings: readonly string[],
): Promise<ControlReply> {
  await inSlices().each(rows, ITEM_US.sentRow, (row) => context.emitRow(row))
  return rowsReply(context, [], warnings)
}

/** Sends a few rows at once. */
export function rowsReply(context: AppContext, rows: Iterable<Json>, warnings: readonly string[] = []): ControlReply {
  for (const row of rows) context.emitRow(row)
  return warnings.length === 0 ? DONE : done({ warnings })
}

/** Names the queues of a vhost or super stream that was deleted: on standard error, and not with `--quiet`. */
export function deletedQueuesReply(queues: readonly DeletedQueue[], context: AppContext): ControlReply {
  return rowsReply(
    context,
    queues.map((queue) => ({ progress: deletedQueueText(queue) })),
  )
}

/** Shows the warnings of a command that succeeded. */
export function warningsReply(warnings: readonly string[], context: AppContext): ControlReply {
  return rowsReply(
    context,
    warnings.map((warning) => ({ warning })),
  )
}
