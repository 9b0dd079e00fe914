/** Virtual hosts: add_vhost delete_vhost set_vhost_tags restart_vhost trace_on trace_off. */

import type { VhostName } from '@warren/kernel'
import type { QueueType } from '@warren/model'
import {
  defaultQueueTypeCommand,
  deleteVhost,
  isQueueType,
  tracingCommand,
  vhostDescriptionCommand,
  vhostLimitReached,
  vhostProtectionCommand,
  vhostTagsCommand,
} from '@warren/operations'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import { actionCommand } from '../../adapter/action-command.ts'
import {
  type AppContext,
  argument,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  exactArguments,
  nameArgument,
  textOption,
  vhostOption,
} from '../../adapter/command.ts'
import { badArgument, changeRefused, noSuchVhost, refused, usage } from '../../adapter/failures.ts'

export const VHOST_COMMANDS: ControlCommandTable = {
  add_vhost: { needs: 'running', run: addVhost },
  delete_vhost: actionCommand(deleteVhost, {
    arguments: 1,
    input: (_, name) => ({ name }),
    refused: ({ kind }) => (kind === 'protected' ? refused(PROTECTED_TEXT, EXIT_BAD_DATA) : undefined),
  }),
  enable_vhost_deletion_protection: { needs: 'running', run: (context) => protect(context, true) },
  disable_vhost_deletion_protection: { needs: 'running', run: (context) => protect(context, false) },
  set_vhost_tags: { needs: 'running', run: setTags },
  update_vhost_metadata: { needs: 'running', run: updateMetadata },
  restart_vhost: { needs: 'running', run: restartVhost },
  trace_on: { needs: 'running', run: (context) => trace(context, true) },
  trace_off: { needs: 'running', run: (context) => trace(context, false) },
}

const EXIT_BAD_DATA = 65
const EXIT_SOFTWARE = 70
const PROTECTED_TEXT =
  'Cannot delete this virtual host: it is protected from deletion. To lift the protection, inspect and update its metadata'

async function addVhost(context: AppContext): Promise<ControlReply> {
  const { app, request } = context
  exactArguments(request, 1)
  const name = nameArgument(request, 0, 'vhost') as VhostName // Checked: 1 to 255 bytes.
  const obstacle = vhostLimitReached(context, name)
  if (obstacle !== undefined) return refused(obstacle, EXIT_SOFTWARE)
  const queueType = queueTypeOption(request)
  const outcome = await app.propose({
    kind: 'addVhost',
    name,
    description: textOption(request, 'description') ?? '',
    tags: tagsOption(request) ?? [],
  })
  if (outcome.ok && queueType !== undefined) {
    const typed = await app.propose(defaultQueueTypeCommand(name, queueType))
    if (!typed.ok) return changeRefused(typed.error)
  }
  // RabbitMQ: to add a vhost that exists is no error.
  return outcome.ok || outcome.error.kind === 'vhostExists' ? DONE : changeRefused(outcome.error)
}

/** Metadata without an option keeps its value. */
async function updateMetadata({ app, request }: AppContext): Promise<ControlReply> {
  exactArguments(request, 1)
  const name = argument(request, 0) as VhostName // Looked up.
  const description = textOption(request, 'description')
  const tags = tagsOption(request)
  const queueType = queueTypeOption(request)
  const protection = textOption(request, 'protected-from-deletion')
  if (protection !== undefined && protection !== 'true' && protection !== 'false') {
    return badArgument('--protected-from-deletion must be true or false')
  }
  const commands = [
    ...(description === undefined ? [] : [vhostDescriptionCommand(name, description)]),
    ...(tags === undefined ? [] : [vhostTagsCommand(name, tags)]),
    ...(queueType === undefined ? [] : [defaultQueueTypeCommand(name, queueType)]),
    ...(protection === undefined ? [] : [vhostProtectionCommand(name, protection === 'true')]),
  ]
  if (commands.length === 0) return usage('not enough arguments.')
  if (app.metadata.vhost(name) === undefined) return noSuchVhost(name)
  // All changes are checked first, so that an invalid one does not leave the others applied.
  for (const command of commands) {
    const checked = app.metadata.evaluate(command)
    if (checked?.ok === false) return changeRefused(checked.error)
  }
  for (const command of commands) {
    const outcome = await app.propose(command)
    if (!outcome.ok) return changeRefused(outcome.error)
  }
  return DONE
}

function queueTypeOption(request: ControlRequest): QueueType | undefined {
  const type = textOption(request, 'default-queue-type')
  if (type === undefined || isQueueType(type)) return type
  throw new CommandRefusal(badArgument(`${type} is not a supported default queue type. Try one of classic, quorum.`))
}

function tagsOption(request: ControlRequest): readonly string[] | undefined {
  const tags = textOption(request, 'tags')?.split(',')
  return tags?.map((tag) => tag.trim()).filter((tag) => tag !== '')
}

async function protect({ app, request }: AppContext, isProtected: boolean): Promise<ControlReply> {
  exactArguments(request, 1)
  const name = argument(request, 0) as VhostName // Looked up.
  if (app.metadata.vhost(name) === undefined) return noSuchVhost(name)
  const outcome = await app.propose(vhostProtectionCommand(name, isProtected))
  return outcome.ok ? DONE : changeRefused(outcome.error)
}

/** Without tags it has none any more. */
async function setTags({ app, request }: AppContext): Promise<ControlReply> {
  const name = argument(request, 0) as VhostName // Looked up.
  if (app.metadata.vhost(name) === undefined) return refused(`Virtual host "${name}" does not exist`, EXIT_BAD_DATA)
  const outcome = await app.propose(vhostTagsCommand(name, request.arguments.slice(1)))
  return outcome.ok ? DONE : changeRefused(outcome.error)
}

/** A vhost runs wherever the application does: there is nothing of its own that could have stopped. */
async function restartVhost({ app, node, request }: AppContext): Promise<ControlReply> {
  exactArguments(request, 0)
  const name = vhostOption(request)
  if (app.metadata.vhost(name as VhostName) !== undefined) return DONE // Looked up only.
  return refused(
    `Failed to start vhost '${name}' on node '${node.name}'Reason: {:no_such_vhost, ${JSON.stringify(name)}}`,
    EXIT_SOFTWARE,
  )
}

async function trace({ app, request }: AppContext, isOn: boolean): Promise<ControlReply> {
  exactArguments(request, 0)
  const name = vhostOption(request) as VhostName // Looked up.
  if (app.metadata.vhost(name) === undefined) return noSuchVhost(name)
  const outcome = await app.propose(tracingCommand(name, isOn))
  return outcome.ok ? DONE : changeRefused(outcome.error)
}
