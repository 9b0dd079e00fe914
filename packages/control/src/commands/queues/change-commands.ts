/** Queues that change in place: change_queue spread_queue join_queue. */
import { parseJson } from '@warren/kernel'
import { domainErrorText } from '@warren/model'
import {
  changeQueue,
  joinQueue,
  parseSpreadBy,
  previewQueueChange,
  type QueueWishes,
  type SpreadRefusal,
  spreadQueue,
} from '@warren/operations'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import {
  type AppContext,
  allowOptions,
  CommandRefusal,
  DONE,
  done,
  exactArguments,
  flagOption,
  textOption,
} from '../../adapter/command.ts'
import { badArgument, queueRefusal, refused } from '../../adapter/failures.ts'
import { doubleQuoted } from './policy-commands.ts'
import { findQueue } from './queue-commands.ts'

/** A dry run has its own command name: an older node would ignore an option, and apply the change. */
export const CHANGE_DRY_RUN = 'check_queue_change'

export async function change(context: AppContext): Promise<ControlReply> {
  const { app, request } = context
  exactArguments(request, 1)
  allowOptions(request, ['name', 'type', 'arguments', 'forget', 'dry-run'])
  const wishes = wishesOf(request)
  const record = await findQueue(context)
  if (record === undefined) return queueRefusal('Queue not found')
  if (request.command === CHANGE_DRY_RUN || flagOption(request, 'dry-run')) {
    const preview = await previewQueueChange(context, record, wishes)
    return preview.ok ? done(preview.value) : refused(textOf(preview.error))
  }
  const outcome = await changeQueue(app, record, wishes)
  return outcome.ok ? DONE : refused(textOf(outcome.error))
}

export async function spread(context: AppContext): Promise<ControlReply> {
  const { app, request } = context
  exactArguments(request, 1)
  const by = parseSpreadBy(textOption(request, 'by') ?? '')
  if (by === undefined) return badArgument('--by must be header:NAME or routing-key')
  const record = await findQueue(context)
  if (record === undefined) return queueRefusal('Queue not found')
  const outcome = await spreadQueue(app, record, by)
  return outcome.ok ? DONE : refused(textOf(outcome.error))
}

export async function join(context: AppContext): Promise<ControlReply> {
  exactArguments(context.request, 1)
  const record = await findQueue(context)
  if (record === undefined) return queueRefusal('Queue not found')
  const outcome = await joinQueue(context.app, record)
  return outcome.ok ? DONE : refused(textOf(outcome.error))
}

function wishesOf(request: ControlRequest): QueueWishes {
  const [name, type, json] = ['name', 'type', 'arguments'].map((option) => textOption(request, option))
  const forgets = flagOption(request, 'forget')
  if (name === undefined && type === undefined && json === undefined && !forgets)
    throw new CommandRefusal(badArgument('specify at least one of --name, --type, --arguments and --forget'))
  const wanted = json === undefined ? undefined : argumentsIn(json)
  const typeArgument = wanted?.['x-queue-type']
  if (type !== undefined && typeArgument !== undefined && typeArgument !== type) {
    throw new CommandRefusal(badArgument('--type differs from x-queue-type in --arguments'))
  }
  return {
    ...(name === undefined ? {} : { name }),
    ...(type === undefined ? {} : { type }),
    ...(wanted === undefined ? {} : { arguments: wanted }),
    forgets,
  }
}

function argumentsIn(json: string): { readonly [name: string]: unknown } {
  const parsed = parseJson(doubleQuoted(json))
  if (!parsed.ok && parsed.error.kind !== 'syntax') throw new CommandRefusal(badArgument(parsed.error.message))
  const value: unknown = parsed.ok ? parsed.value : undefined
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return { ...value }
  throw new CommandRefusal(badArgument('--arguments must be a JSON object, such as {"x-max-length":1000}'))
}

function textOf(error: SpreadRefusal): string {
  if (error.kind === 'notSpread') return 'The queue is not spread'
  return error.kind === 'unavailable' ? error.text : domainErrorText(error).text
}
