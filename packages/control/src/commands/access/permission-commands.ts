/** The commands that set and clear permissions and topic permissions. */
import {
  type ActionError,
  clearPermissions,
  clearTopicPermissions,
  runAction,
  setPermissions,
  setTopicPermissions,
} from '@warren/operations'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import { actionCommand } from '../../adapter/action-command.ts'
import {
  type AppContext,
  type ControlCommandTable,
  DONE,
  exactArguments,
  nameArgument,
  vhostOption,
} from '../../adapter/command.ts'
import { changeRefused, EXIT_NO_USER, type Failure, refused } from '../../adapter/failures.ts'

export const PERMISSION_COMMANDS: ControlCommandTable = {
  set_permissions: actionCommand(setPermissions, {
    arguments: 4,
    input: ({ request }, _user, configure, write, read) => ({ ...subject(request), configure, write, read }),
    refused: permissionRefused,
  }),
  set_permissions_globally: { needs: 'running', run: setPermissionsGlobally },
  clear_permissions: actionCommand(clearPermissions, {
    arguments: 1,
    input: ({ request }) => subject(request),
    refused: permissionRefused,
  }),
  set_topic_permissions: actionCommand(setTopicPermissions, {
    arguments: 4,
    input: ({ request }, _user, _exchange, write, read) => ({ ...topicSubject(request), write, read }),
    refused: permissionRefused,
  }),
  clear_topic_permissions: actionCommand(clearTopicPermissions, {
    arguments: undefined,
    input({ request }) {
      const hasExchange = request.arguments.length > 1
      exactArguments(request, hasExchange ? 2 : 1)
      return hasExchange ? topicSubject(request) : subject(request)
    },
    refused: permissionRefused,
  }),
}

/** A vhost that is deleted meanwhile is skipped. */
async function setPermissionsGlobally(context: AppContext): Promise<ControlReply> {
  const [, configure = '', write = '', read = ''] = exactArguments(context.request, 4)
  const { user } = subject(context.request)
  for (const { name: vhost } of [...context.app.metadata.vhosts()]) {
    const outcome = await runAction(context, setPermissions, { user, vhost, configure, write, read })
    if (!outcome.ok && outcome.error.kind !== 'noSuchVhost') return permissionRefused(outcome.error)
  }
  return DONE
}

function subject(request: ControlRequest): { readonly user: string; readonly vhost: string } {
  return { user: nameArgument(request, 0, 'user'), vhost: vhostOption(request) }
}

function topicSubject(request: ControlRequest): ReturnType<typeof subject> & { readonly exchange: string } {
  return { ...subject(request), exchange: nameArgument(request, 1, 'exchange') }
}

/** RabbitMQ's permission commands do not quote the name. */
function permissionRefused(error: ActionError): Failure {
  if (error.kind === 'noSuchUser') return refused(`User ${error.user} does not exist`, EXIT_NO_USER)
  return error.kind === 'noSuchVhost' ? refused(`Virtual host ${error.vhost} does not exist`) : changeRefused(error)
}
