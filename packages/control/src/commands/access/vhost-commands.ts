/** The commands on virtual hosts. */

import type { VhostName } from '@warren/kernel'
import { isQueueType, type QueueType } from '@warren/model'
import { type ActionInput, addVhost, deleteVhost, updateVhost } from '@warren/operations'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import { actionCommand, deletedQueuesReply } from '../../adapter/action-command.ts'
import {
  type AppContext,
  argument,
  CommandRefusal,
  type ControlCommand,
  type ControlCommandTable,
  DONE,
  nameArgument,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { badArgument, EXIT_BAD_DATA, EXIT_SOFTWARE, refused, usage } from '../../adapter/failures.ts'

export const VHOST_COMMANDS: ControlCommandTable = {
  add_vhost: actionCommand(addVhost, {
    arguments: 1,
    input: ({ request }) => ({
      name: nameArgument(request, 0, 'vhost'),
      description: textOption(request, 'description') ?? '',
      tags: tagsOption(request) ?? [],
      defaultQueueType: queueTypeOption(request),
    }),
    refused(error) {
      if (error.kind === 'vhostExists') return DONE // As in RabbitMQ.
      return error.kind === 'rejected' ? refused(error.text, EXIT_SOFTWARE) : undefined
    },
  }),
  delete_vhost: actionCommand(deleteVhost, {
    arguments: 1,
    input: (_, name) => ({ name }),
    reply: deletedQueuesReply,
    refused: ({ kind }) => (kind === 'protected' ? refused(PROTECTED_TEXT, EXIT_BAD_DATA) : undefined),
  }),
  enable_vhost_deletion_protection: protection(true),
  disable_vhost_deletion_protection: protection(false),
  set_vhost_tags: actionCommand(updateVhost, {
    arguments: undefined,
    input: ({ request }, _name, ...tags) => ({ name: argument(request, 0), tags }),
    refused: (error) =>
      error.kind === 'noSuchVhost' ? refused(`Virtual host "${error.vhost}" does not exist`, EXIT_BAD_DATA) : undefined,
  }),
  update_vhost_metadata: actionCommand(updateVhost, { arguments: 1, input: metadataOptions }),
  restart_vhost: { needs: 'running', arguments: 0, run: restartVhost },
  trace_on: tracing(true),
  trace_off: tracing(false),
}

const PROTECTED_TEXT =
  'Cannot delete this virtual host: it is protected from deletion. To lift the protection, inspect and update its metadata'

function metadataOptions({ request }: AppContext, name: string): ActionInput<typeof updateVhost> {
  const protectedText = textOption(request, 'protected-from-deletion')
  const changes = {
    description: textOption(request, 'description'),
    tags: tagsOption(request),
    defaultQueueType: queueTypeOption(request),
    isProtected: protectedText === undefined ? undefined : protectedText === 'true',
  }
  if (protectedText !== undefined && protectedText !== 'true' && protectedText !== 'false') {
    throw new CommandRefusal(badArgument('--protected-from-deletion must be true or false'))
  }
  if (Object.values(changes).every((value) => value === undefined))
    throw new CommandRefusal(usage('not enough arguments.'))
  return { name, ...changes }
}

function queueTypeOption(request: ControlRequest): QueueType | undefined {
  const type = textOption(request, 'default-queue-type')
  if (type === undefined || isQueueType(type)) return type
  throw new CommandRefusal(
    badArgument(`${type} is not a supported default queue type. Try one of classic, quorum, stream.`),
  )
}

function tagsOption(request: ControlRequest): readonly string[] | undefined {
  const tags = textOption(request, 'tags')?.split(',')
  return tags?.map((tag) => tag.trim()).filter((tag) => tag !== '')
}

function protection(isProtected: boolean): ControlCommand {
  return actionCommand(updateVhost, { arguments: 1, input: (_, name) => ({ name, isProtected }) })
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

function tracing(isTraced: boolean): ControlCommand {
  return actionCommand(updateVhost, {
    arguments: 0,
    input: ({ request }) => ({ name: vhostOption(request), isTraced }),
  })
}
