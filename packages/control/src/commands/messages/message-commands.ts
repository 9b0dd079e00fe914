/** The commands that show messages without consuming them, and those on messages that were damaged on disk. */

import type { ExchangeName, VhostName } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import {
  browseMessages,
  forgetDamaged,
  listDamaged,
  type MessageFilter,
  scheduleQueue,
  showMessage,
} from '@warren/operations'
import type { ControlRequest } from '@warren/rpc'
import { accepted, actionCommand, queueArgument, rowsReply } from '../../adapter/action-command.ts'
import {
  type AppContext,
  CommandRefusal,
  type ControlCommand,
  type ControlCommandTable,
  done,
  flagOption,
  nameArgument,
  numberOption,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { badArgument, queueRefusal } from '../../adapter/failures.ts'

export const MESSAGE_COMMANDS: ControlCommandTable = {
  list_messages: browseCommand(queueArgument),
  list_scheduled_messages: browseCommand(scheduleArgument),
  show_message: actionCommand(showMessage, {
    arguments: 2,
    input: ({ request }, _queue, index) => ({ index: Number(index), ...payloadForm(request) }),
    reply: done,
    refused: ({ kind }) => (kind === 'invalid' ? badArgument('the index must be an integer') : undefined),
  }),
  list_damaged_messages: {
    needs: 'running',
    arguments: 0,
    async run(context) {
      const { rows, warnings } = await listDamaged(context)
      for (const row of rows) context.emitRow(row)
      return done({ warnings })
    },
  },
  forget_damaged_messages: actionCommand(forgetDamaged, { arguments: 1, input: () => ({}), reply: done }),
}

/** The queue of the delayed-message exchange that the first argument names. Throws CommandRefusal. */
export async function scheduleArgument({ app, request }: AppContext): Promise<QueueRecord> {
  const name = nameArgument(request, 0, 'exchange name') as ExchangeName // Only looked up, like the vhost.
  const vhost = vhostOption(request) as VhostName
  if (app.metadata.exchange(vhost, name) === undefined) await app.barrier()
  const exchange = app.metadata.exchange(vhost, name)
  if (exchange === undefined) throw new CommandRefusal(queueRefusal('Exchange not found'))
  return accepted(scheduleQueue(app.metadata, exchange))
}

function browseCommand(queue: (context: AppContext) => Promise<QueueRecord>): ControlCommand {
  return actionCommand(browseMessages, {
    arguments: 1,
    queue,
    input: ({ request }) => ({
      ...filterOptions(request),
      ...payloadForm(request),
      from: textOption(request, 'from'),
      count: numberOption(request, 'count'),
      isBackwards: flagOption(request, 'newest-first'),
    }),
    reply: ({ items, next, scanned }, context) =>
      rowsReply(
        context,
        items,
        next === null ? [] : [`${scanned} messages were scanned; continue with --from ${next}`],
      ),
    // The text begins with the name of the option.
    refused: (error) => (error.kind === 'invalid' ? badArgument(`--${error.text}`) : undefined),
  })
}

export function filterOptions(request: ControlRequest): MessageFilter {
  const [contains, routingKey, header] = ['contains', 'routing-key', 'header'].map((name) => textOption(request, name))
  return { contains, routingKey, headers: header === undefined ? undefined : headerOf(header) }
}

/** `name=value`, or a name alone. */
function headerOf(text: string): { readonly [name: string]: string } {
  const at = text.indexOf('=')
  return at < 0 ? { [text]: '' } : { [text.slice(0, at)]: text.slice(at + 1) }
}

function payloadForm(request: ControlRequest): { readonly truncate: number | undefined; readonly isBase64: boolean } {
  return { truncate: numberOption(request, 'truncate'), isBase64: flagOption(request, 'base64') }
}
