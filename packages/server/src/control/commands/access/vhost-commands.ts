/** Virtual hosts: add_vhost delete_vhost set_vhost_tags restart_vhost trace_on trace_off. */
import type { VhostName } from '@warren/kernel'
import {
  defaultQueueTypeCommand,
  isQueueType,
  isVhostProtected,
  tracingCommand,
  vhostLimitReached,
  vhostProtectionCommand,
  vhostTagsCommand,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import {
  type AppContext,
  argument,
  type ControlCommandTable,
  DONE,
  exactArguments,
  nameArgument,
  textOption,
  vhostOption,
} from '../../command.ts'
import { badArgument, changeRefused, noSuchVhost, refused } from '../../failures.ts'

export const VHOST_COMMANDS: ControlCommandTable = {
  add_vhost: { needs: 'running', run: addVhost },
  delete_vhost: { needs: 'running', run: deleteVhost },
  enable_vhost_deletion_protection: { needs: 'running', run: (context) => protect(context, true) },
  disable_vhost_deletion_protection: { needs: 'running', run: (context) => protect(context, false) },
  set_vhost_tags: { needs: 'running', run: setTags },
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
  const queueType = textOption(request, 'default-queue-type')
  if (queueType !== undefined && !isQueueType(queueType)) {
    return badArgument(`${queueType} is not a type of queue that can be the default. Try one of classic, quorum.`)
  }
  const tags = (textOption(request, 'tags') ?? '').split(',').map((tag) => tag.trim())
  const outcome = await app.propose({
    kind: 'addVhost',
    name,
    description: textOption(request, 'description') ?? '',
    tags: tags.filter((tag) => tag !== ''),
  })
  if (outcome.ok && queueType !== undefined) {
    const typed = await app.propose(defaultQueueTypeCommand(name, queueType))
    if (!typed.ok) return changeRefused(typed.error)
  }
  // RabbitMQ: to add a vhost that exists is no error.
  return outcome.ok || outcome.error.kind === 'vhostExists' ? DONE : changeRefused(outcome.error)
}

async function deleteVhost({ app, request }: AppContext): Promise<ControlReply> {
  exactArguments(request, 1)
  const name = argument(request, 0) as VhostName // Looked up only.
  if (isVhostProtected(app.metadata, name)) return refused(PROTECTED_TEXT, EXIT_BAD_DATA)
  const outcome = await app.propose({ kind: 'deleteVhost', name })
  return outcome.ok ? DONE : changeRefused(outcome.error)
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
