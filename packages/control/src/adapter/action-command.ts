/** The adapter between ctl and the registry of operator actions: arguments in, RabbitMQ's texts and exit codes out. */
import type { ExchangeName, QueueName, VhostName } from '@warren/kernel'
import type { ExchangeRecord, QueueRecord } from '@warren/model'
import {
  type Action,
  type ActionError,
  type DeletedQueue,
  deletedQueueText,
  type Outcome,
  type QueueAction,
  runAction,
  runOnQueue,
} from '@warren/operations'
import type { ControlReply, Json } from '@warren/rpc'
import type { z } from 'zod'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommand,
  DONE,
  done,
  exactArguments,
  nameArgument,
  vhostOption,
} from './command.ts'
import { changeRefused, queueRefusal, refused } from './failures.ts'

/** Returns RabbitMQ's wording where a command has its own, and undefined for the usual one. */
export type Wording = (error: ActionError, context: AppContext) => ControlReply | undefined

interface Mapping<Input, Output> {
  /** The exact number of arguments, the queue included. Undefined: `input` checks them. */
  readonly arguments: number | undefined
  readonly input: (context: AppContext, ...values: string[]) => Input
  /** Default: success without a value. */
  readonly reply?: (value: Output, context: AppContext, input: Input) => ControlReply | Promise<ControlReply>
  readonly refused?: Wording
  /** Default: `queueArgument`. */
  readonly queue?: (context: AppContext) => Promise<QueueRecord>
}

/** The first argument of a queue action is the name of the queue. */
export function actionCommand<Schema extends z.ZodObject, Output>(
  action: Action<Schema, Output> | QueueAction<Schema, Output>,
  mapping: Mapping<NoInfer<z.input<Schema>>, NoInfer<Output>>,
): Extract<ControlCommand, { needs: 'running' }> {
  return {
    needs: 'running',
    async run(context) {
      const { request } = context
      if (mapping.arguments !== undefined) exactArguments(request, mapping.arguments)
      const input = mapping.input(context, ...request.arguments)
      const outcome = await ('takesQueue' in action
        ? runOnQueue(context, action, await (mapping.queue ?? queueArgument)(context), input)
        : runAction(context, action, input))
      if (!outcome.ok) return mapping.refused?.(outcome.error, context) ?? changeRefused(outcome.error)
      return mapping.reply?.(outcome.value, context, input) ?? DONE
    },
  }
}

/** Throws CommandRefusal for an error. */
export function accepted<Value>(outcome: Outcome<Value>): Value {
  if (outcome.ok) return outcome.value
  throw new CommandRefusal(changeRefused(outcome.error))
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
  if (queue === undefined) throw new CommandRefusal(noQueue)
  return queue
}

/** The exchange that the first argument names. Throws CommandRefusal. */
export async function exchangeArgument({ app, request }: AppContext): Promise<ExchangeRecord> {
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

/** Sends the rows of a list. */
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
