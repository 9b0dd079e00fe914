import type { UserName } from '@warren/kernel'
import {
  type ActionError,
  type ActionInput,
  addVhost,
  clearPermissions,
  clearTopicPermissions,
  deleteVhost,
  effectsOfCommands,
  groupLogins,
  listPermissions,
  listTopicPermissions,
  loginRows,
  recordedKind,
  resetLoginCounts,
  runAction,
  runOnNode,
  setPermissions,
  setTopicPermissions,
  startVhost,
  updateUser,
  updateVhost,
  verdictOn,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import {
  accepted,
  actionCommand,
  deletedQueuesReply,
  runRecordingRefusal,
  warningsReply,
} from '../adapter/action-command.ts'
import {
  type AppContext,
  type CommandContext,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  done,
  exactArguments,
  nameArgument,
  vhostOption,
} from '../adapter/command.ts'
import {
  changeRefused,
  EXIT_BAD_DATA,
  EXIT_NO_USER,
  EXIT_SOFTWARE,
  type Failure,
  noSuchUserTerm,
  notAuthenticated,
  refused,
  usage,
} from '../adapter/failures.ts'
import { effectsReply } from '../adapter/intent.ts'
import { recordRefusedChange } from '../adapter/refused-changes.ts'

/** Every user may log in from this address. */
const LOOPBACK = '127.0.0.1'

export const USER_COMMANDS: ControlCommandTable = {
  list_node_auth_attempt_stats: { needs: 'running', arguments: 0, run: listLogins },
  reset_node_auth_attempt_metrics: { needs: 'running', arguments: 0, run: forgetLogins },
  hash_password: { needs: 'anything', arguments: 1, run: hashPassword },
  clear_password: actionCommand(updateUser, { refused: userTerm }),
  list_user_permissions: actionCommand(listPermissions, { refused: userTerm }),
  list_user_topic_permissions: actionCommand(listTopicPermissions, { refused: userTerm }),
  authenticate_user: { needs: 'running', arguments: 2, run: authenticateUser },
  set_permissions: actionCommand(setPermissions, { refused: permissionRefused }),
  set_permissions_globally: {
    needs: 'running',
    hasDryRun: true,
    run: (context) => runRecordingRefusal(context, setPermissionsGlobally),
  },
  clear_permissions: actionCommand(clearPermissions, { refused: permissionRefused }),
  set_topic_permissions: actionCommand(setTopicPermissions, { refused: permissionRefused }),
  clear_topic_permissions: actionCommand(clearTopicPermissions, { refused: permissionRefused }),
}

function userTerm(error: ActionError): Failure | undefined {
  return error.kind === 'noSuchUser' ? noSuchUserTerm(error.user) : undefined
}

async function authenticateUser(context: AppContext, name: string, password: string): Promise<ControlReply> {
  return (await checkPassword(context, name, password)).ok ? DONE : notAuthenticated(name)
}

export async function checkPassword(
  { app }: AppContext,
  user: string,
  password: string,
): ReturnType<AppContext['app']['login']> {
  // The user may just have been added on another node. Without a leader, the local metadata decides, as it does for
  // clients.
  await app.barrier()
  return app.login({ user, password }, LOOPBACK)
}

/** By protocol; user names are not recorded. */
async function listLogins({ app, node }: AppContext): Promise<ControlReply> {
  return done({ attempts: [...loginRows(await groupLogins({ node, app }))], node: node.name, result: 'ok' })
}

async function forgetLogins(context: AppContext): Promise<ControlReply> {
  accepted(await runOnNode(context, resetLoginCounts, context.node.id, {}))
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
  const vhosts = Array.from(context.app.metadata.vhosts(), ({ name }) => name)
  const refusalOf = (error: ActionError) => new CommandRefusal(permissionRefused(error), recordedKind(error))
  if (context.intent !== undefined && context.intent.kind !== 'run') {
    const patterns = { user: user as UserName, configure, write, read } // Validated with the commands.
    const commands = vhosts.map((vhost) => ({ kind: 'setPermissions', vhost, ...patterns }) as const)
    const verdict = await verdictOn(context.intent, () => effectsOfCommands(context, commands))
    if (!verdict.ok) throw refusalOf(verdict.error)
    if (verdict.value.kind === 'exceeded') recordRefusedChange(context, 'conflict')
    if (verdict.value.kind !== 'run') return effectsReply(verdict.value)
  }
  for (const vhost of vhosts) {
    const outcome = await runAction(context, setPermissions, { user, vhost, configure, write, read })
    if (!outcome.ok && outcome.error.kind !== 'noSuchVhost') throw refusalOf(outcome.error)
  }
  return DONE
}

/** RabbitMQ's permission commands do not quote the name. */
function permissionRefused(error: ActionError): Failure {
  if (error.kind === 'noSuchUser') return refused(`User ${error.user} does not exist`, EXIT_NO_USER)
  return error.kind === 'noSuchVhost' ? refused(`Virtual host ${error.vhost} does not exist`) : changeRefused(error)
}

/** As in RabbitMQ, both commands succeed for a vhost that does not exist. */
const TRACING = actionCommand(updateVhost, {
  input: ({ request }, change) => ({ ...change, name: vhostOption(request) }),
  refused: (error, context) =>
    error.kind === 'noSuchVhost' ? warningsReply([`virtual host '${error.vhost}' does not exist`], context) : undefined,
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
  restart_vhost: actionCommand(startVhost, {
    refused: (_, { node, request }) => {
      const name = vhostOption(request)
      const reason = `{:no_such_vhost, ${JSON.stringify(name)}}`
      return refused(`Failed to start vhost '${name}' on node '${node.name}'Reason: ${reason}`, EXIT_SOFTWARE)
    },
  }),
  trace_on: TRACING,
  trace_off: TRACING,
}

const PROTECTED_TEXT =
  'Cannot delete this virtual host: it is protected from deletion. To lift the protection, inspect and update its metadata'

function withChange(_: AppContext, input: ActionInput<typeof updateVhost>): ActionInput<typeof updateVhost> {
  if (Object.keys(input).length > 1) return input
  throw new CommandRefusal(usage('not enough arguments.'))
}
