/** The adapter between ctl and the registry of operator actions: arguments in, RabbitMQ's texts and exit codes out. */
import type { QueueName, VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import {
  type Action,
  type ActionError,
  type Outcome,
  type QueueAction,
  runAction,
  runOnQueue,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import type { z } from 'zod'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommand,
  DONE,
  exactArguments,
  nameArgument,
  vhostOption,
} from './command.ts'
import { changeRefused, type Failure, queueRefusal } from './failures.ts'

/** Returns RabbitMQ's wording where a command has its own, and undefined for the usual one. */
export type Wording = (error: ActionError, context: AppContext) => Failure | undefined

interface Mapping<Input, Output> {
  /** The exact number of arguments, the queue included. Undefined: `input` checks them. */
  readonly arguments: number | undefined
  readonly input: (context: AppContext, ...values: string[]) => Input
  /** Default: success without a value. */
  readonly reply?: (value: Output, context: AppContext) => ControlReply
  readonly refused?: Wording
  /** The failure if the queue does not exist. */
  readonly noQueue?: Failure
}

/** The first argument of a queue action is the name of the queue. */
export function actionCommand<Schema extends z.ZodObject, Output>(
  action: Action<Schema, Output> | QueueAction<Schema, Output>,
  mapping: Mapping<NoInfer<z.input<Schema>>, NoInfer<Output>>,
): ControlCommand {
  return {
    needs: 'running',
    async run(context) {
      const { request } = context
      if (mapping.arguments !== undefined) exactArguments(request, mapping.arguments)
      const input = mapping.input(context, ...request.arguments)
      const outcome = await ('takesQueue' in action
        ? runOnQueue(context, action, await queueArgument(context, mapping.noQueue), input)
        : runAction(context, action, input))
      if (!outcome.ok) return mapping.refused?.(outcome.error, context) ?? changeRefused(outcome.error)
      return mapping.reply?.(outcome.value, context) ?? DONE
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
