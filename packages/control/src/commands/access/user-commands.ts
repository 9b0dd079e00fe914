/** The commands on users: their passwords, permissions and authentication attempts. */
import {
  type ActionError,
  clearPermissions,
  clearTopicPermissions,
  loginRows,
  runAction,
  setPermissions,
  setTopicPermissions,
  updateUser,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { actionCommand } from '../../adapter/action-command.ts'
import {
  type AppContext,
  type CommandContext,
  type ControlCommandTable,
  DONE,
  done,
  exactArguments,
  nameArgument,
} from '../../adapter/command.ts'
import {
  changeRefused,
  EXIT_NO_USER,
  type Failure,
  noSuchUserTerm,
  notAuthenticated,
  refused,
} from '../../adapter/failures.ts'

/** Every user may log in from this address. */
const LOOPBACK = '127.0.0.1'

export const USER_COMMANDS: ControlCommandTable = {
  list_node_auth_attempt_stats: { needs: 'running', arguments: 0, run: listLogins },
  reset_node_auth_attempt_metrics: { needs: 'running', arguments: 0, run: forgetLogins },
  hash_password: { needs: 'anything', arguments: 1, run: hashPassword },
  clear_password: actionCommand(updateUser, {
    refused: (error) => (error.kind === 'noSuchUser' ? noSuchUserTerm(error.user) : undefined),
  }),
  authenticate_user: { needs: 'running', arguments: 2, run: authenticateUser },
  set_permissions: actionCommand(setPermissions, { refused: permissionRefused }),
  set_permissions_globally: { needs: 'running', run: setPermissionsGlobally },
  clear_permissions: actionCommand(clearPermissions, { refused: permissionRefused }),
  set_topic_permissions: actionCommand(setTopicPermissions, { refused: permissionRefused }),
  clear_topic_permissions: actionCommand(clearTopicPermissions, { refused: permissionRefused }),
}

async function authenticateUser({ app }: AppContext, name: string, password: string): Promise<ControlReply> {
  // The user may just have been added on another node. Without a leader, the local metadata decides, as it does for
  // clients.
  await app.barrier()
  const login = await app.login({ user: name, password }, LOOPBACK)
  return login.ok ? DONE : notAuthenticated(name)
}

/** By protocol; user names are not recorded. */
async function listLogins({ app, node }: AppContext): Promise<ControlReply> {
  return done({ attempts: [...loginRows(app.totals())], node: node.name, result: 'ok' })
}

async function forgetLogins({ app }: AppContext): Promise<ControlReply> {
  app.forgetLogins()
  return DONE
}

/** For definitions files. */
async function hashPassword({ node }: CommandContext, password: string): Promise<ControlReply> {
  return done({ value: node.hashPassword(password) })
}

/** A vhost that is deleted meanwhile is skipped. */
async function setPermissionsGlobally(context: AppContext): Promise<ControlReply> {
  const [, configure = '', write = '', read = ''] = exactArguments(context.request, 4)
  const user = nameArgument(context.request, 0, 'user')
  for (const { name: vhost } of [...context.app.metadata.vhosts()]) {
    const outcome = await runAction(context, setPermissions, { user, vhost, configure, write, read })
    if (!outcome.ok && outcome.error.kind !== 'noSuchVhost') return permissionRefused(outcome.error)
  }
  return DONE
}

/** RabbitMQ's permission commands do not quote the name. */
function permissionRefused(error: ActionError): Failure {
  if (error.kind === 'noSuchUser') return refused(`User ${error.user} does not exist`, EXIT_NO_USER)
  return error.kind === 'noSuchVhost' ? refused(`Virtual host ${error.vhost} does not exist`) : changeRefused(error)
}
