/** Shows messages without consuming them: list_messages list_scheduled_messages show_message. */
import type { ExchangeName, VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import { lookAtMessage, lookAtMessages, MESSAGES_MAX, scheduleQueue } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import {
  type AppContext,
  argument,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  done,
  exactArguments,
  flagOption,
  nameArgument,
  numberOption,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { badArgument, queueRefusal, refused } from '../../adapter/failures.ts'
import { findQueue } from '../queues/queue-commands.ts'

export const MESSAGE_COMMANDS: ControlCommandTable = {
  list_messages: { needs: 'running', run: async (context) => listMessages(context, await findQueue(context)) },
  list_scheduled_messages: {
    needs: 'running',
    run: async (context) => listMessages(context, await findScheduleQueue(context)),
  },
  show_message: { needs: 'running', run: showMessage },
}

const COUNT_DEFAULT = 50
const LIST_BYTES = 1_000
const WHOLE_BYTES_MAX = 1024 ** 2

/** The queue of the delayed-message exchange that the first argument names. Throws CommandRefusal. */
export async function findScheduleQueue({ app, request }: AppContext): Promise<QueueRecord> {
  const name = nameArgument(request, 0, 'exchange name') as ExchangeName // Only looked up, like the vhost.
  const vhost = vhostOption(request) as VhostName
  if (app.metadata.exchange(vhost, name) === undefined) await app.barrier()
  const exchange = app.metadata.exchange(vhost, name)
  if (exchange === undefined) throw new CommandRefusal(queueRefusal('Exchange not found'))
  const queue = scheduleQueue(app.metadata, exchange)
  if (!queue.ok) throw new CommandRefusal(badArgument(queue.error))
  return queue.value
}

async function listMessages(context: AppContext, record: QueueRecord | undefined): Promise<ControlReply> {
  const { request, emitRow } = context
  exactArguments(request, 1)
  if (record === undefined) return queueRefusal('Queue not found')
  const count = numberOption(request, 'count') ?? COUNT_DEFAULT
  if (count < 1 || count > MESSAGES_MAX) return badArgument(`--count must be from 1 to ${MESSAGES_MAX}`)
  const [contains, routingKey, header] = ['contains', 'routing-key', 'header'].map((name) => textOption(request, name))
  const page = await lookAtMessages(context, record, {
    ...startOf(context),
    isBackwards: flagOption(request, 'newest-first'),
    count,
    ...payloadForm(context, LIST_BYTES),
    ...(contains === undefined || contains === '' ? {} : { contains }),
    ...(routingKey === undefined ? {} : { routingKey }),
    ...(header === undefined ? {} : { headers: headerOf(header) }),
  })
  if (!page.ok) return refused(page.error.text)
  const { items, next, scanned } = page.value
  for (const item of items) emitRow(item)
  if (next === null) return DONE
  return done({ warnings: [`${scanned} messages were scanned; continue with --from ${next}`] })
}

async function showMessage(context: AppContext): Promise<ControlReply> {
  exactArguments(context.request, 2)
  const record = await findQueue(context)
  if (record === undefined) return queueRefusal('Queue not found')
  const index = Number(argument(context.request, 1))
  if (!Number.isSafeInteger(index)) return badArgument('the index must be an integer')
  const message = await lookAtMessage(context, record, { index, ...payloadForm(context, WHOLE_BYTES_MAX) })
  if (!message.ok) return refused(message.error.text)
  return message.value === undefined ? refused('The queue has no such message') : done(message.value)
}

function startOf({ request }: AppContext): { readonly from?: number; readonly fromMs?: number } {
  const from = textOption(request, 'from')
  if (from === undefined) return {}
  if (/^\d{1,15}$/.test(from)) return { from: Number(from) }
  const fromMs = Date.parse(from)
  if (Number.isNaN(fromMs)) throw new CommandRefusal(badArgument('--from must be a message index or an ISO 8601 time'))
  return { fromMs }
}

/** `name=value`, or a name alone. */
export function headerOf(text: string): { readonly [name: string]: string } {
  const at = text.indexOf('=')
  return at < 0 ? { [text]: '' } : { [text.slice(0, at)]: text.slice(at + 1) }
}

function payloadForm(
  { request }: AppContext,
  bytes: number,
): { readonly bytesMax: number; readonly isBase64: boolean } {
  const bytesMax = Math.min(numberOption(request, 'truncate') ?? bytes, WHOLE_BYTES_MAX)
  return { bytesMax, isBase64: flagOption(request, 'base64') }
}
