/** The commands on virtual hosts. */

import type { VhostName } from '@warren/kernel'
import { type ActionInput, addVhost, deleteVhost, updateVhost } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { actionCommand, deletedQueuesReply } from '../../adapter/action-command.ts'
import { type AppContext, CommandRefusal, type ControlCommandTable, DONE, vhostOption } from '../../adapter/command.ts'
import { EXIT_BAD_DATA, EXIT_SOFTWARE, refused, usage } from '../../adapter/failures.ts'

const TRACING = actionCommand(updateVhost, {
  input: ({ request }, change) => ({ ...change, name: vhostOption(request) }),
})

export const VHOST_COMMANDS: ControlCommandTable = {
  add_vhost: actionCommand(addVhost, {
    refused(error) {
      if (error.kind === 'vhostExists') return DONE // As in RabbitMQ.
      return error.kind === 'rejected' ? refused(error.text, EXIT_SOFTWARE) : undefined
    },
  }),
  delete_vhost: actionCommand(deleteVhost, {
    reply: deletedQueuesReply,
    refused: ({ kind }) => (kind === 'protected' ? refused(PROTECTED_TEXT, EXIT_BAD_DATA) : undefined),
  }),
  set_vhost_tags: actionCommand(updateVhost, {
    refused: (error) =>
      error.kind === 'noSuchVhost' ? refused(`Virtual host "${error.vhost}" does not exist`, EXIT_BAD_DATA) : undefined,
  }),
  update_vhost_metadata: actionCommand(updateVhost, { input: withChange }),
  restart_vhost: { needs: 'running', arguments: 0, run: restartVhost },
  trace_on: TRACING,
  trace_off: TRACING,
}

const PROTECTED_TEXT =
  'Cannot delete this virtual host: it is protected from deletion. To lift the protection, inspect and update its metadata'

function withChange(_: AppContext, input: ActionInput<typeof updateVhost>): ActionInput<typeof updateVhost> {
  if (Object.keys(input).length > 1) return input
  throw new CommandRefusal(usage('not enough arguments.'))
}

/** Only checks that the vhost exists, because a vhost cannot stop separately from the application. */
async function restartVhost({ app, node, request }: AppContext): Promise<ControlReply> {
  const name = vhostOption(request)
  if (app.metadata.vhost(name as VhostName) !== undefined) return DONE // Only looked up.
  return refused(
    `Failed to start vhost '${name}' on node '${node.name}'Reason: {:no_such_vhost, ${JSON.stringify(name)}}`,
    EXIT_SOFTWARE,
  )
}
