/** The commands on the transactions of a transactional exchange. */
import type { QueueRecord } from '@warren/model'
import { decideTransaction, listTransactions, showTransaction, transactionQueue } from '@warren/operations'
import { accepted, actionCommand, exchangeArgument, rowsReply } from '../../adapter/action-command.ts'
import {
  type AppContext,
  type ControlCommand,
  type ControlCommandTable,
  done,
  numberOption,
} from '../../adapter/command.ts'

export const TRANSACTION_COMMANDS: ControlCommandTable = {
  list_transactions: actionCommand(listTransactions, {
    arguments: 1,
    queue,
    input: ({ request }) => ({ count: numberOption(request, 'count') }),
    reply: ({ items, pending }, context) =>
      rowsReply(
        context,
        items,
        pending > items.length ? [`only the oldest ${items.length} of ${pending} are listed`] : [],
      ),
  }),
  show_transaction: actionCommand(showTransaction, {
    arguments: 2,
    queue,
    input: (_context, _exchange, id = '') => ({ id }),
    reply: done,
  }),
  commit_transaction: decideCommand('commit'),
  rollback_transaction: decideCommand('rollback'),
}

function decideCommand(outcome: 'commit' | 'rollback'): ControlCommand {
  return actionCommand(decideTransaction, {
    arguments: 2,
    queue,
    input: (_context, _exchange, id = '') => ({ id, outcome }),
  })
}

async function queue(context: AppContext): Promise<QueueRecord> {
  const exchange = await exchangeArgument(context)
  return accepted(transactionQueue(context.app.metadata, exchange))
}
