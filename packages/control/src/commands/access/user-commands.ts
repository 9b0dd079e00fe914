/** The commands on users, their passwords and their authentication attempts. */

import { addUser, deleteUser, loginRows, updateUser } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { actionCommand } from '../../adapter/action-command.ts'
import {
  type AppContext,
  type CommandContext,
  type ControlCommandTable,
  DONE,
  done,
  nameArgument,
} from '../../adapter/command.ts'
import { noSuchUserTerm, notAuthenticated } from '../../adapter/failures.ts'

/** Every user may log in from this address. */
const LOOPBACK = '127.0.0.1'

export const USER_COMMANDS: ControlCommandTable = {
  list_node_auth_attempt_stats: { needs: 'running', arguments: 0, run: listLogins },
  reset_node_auth_attempt_metrics: { needs: 'running', arguments: 0, run: forgetLogins },
  hash_password: { needs: 'anything', arguments: 1, run: hashPassword },
  add_user: actionCommand(addUser, {
    arguments: 2,
    input: (context, _name, password) => ({ name: userName(context), password, tags: [] }),
  }),
  delete_user: actionCommand(deleteUser, { arguments: 1, input: (context) => ({ name: userName(context) }) }),
  change_password: actionCommand(updateUser, {
    arguments: 2,
    input: (context, _name, password) => ({ name: userName(context), password }),
  }),
  clear_password: actionCommand(updateUser, {
    arguments: 1,
    input: (context) => ({ name: userName(context), passwordHash: '' }),
    refused: (error) => (error.kind === 'noSuchUser' ? noSuchUserTerm(error.user) : undefined),
  }),
  authenticate_user: { needs: 'running', arguments: 2, run: authenticateUser },
  set_user_tags: actionCommand(updateUser, {
    arguments: undefined,
    input: (context, _name, ...tags) => ({ name: userName(context), tags }),
  }),
}

async function authenticateUser({ app }: AppContext, name: string, password: string): Promise<ControlReply> {
  // The user may just have been added on another node. Without a leader, the local metadata decides, as it does for
  // clients.
  await app.barrier()
  const login = await app.login({ user: name, password }, LOOPBACK)
  return login.ok ? DONE : notAuthenticated(name)
}

function userName({ request }: AppContext): string {
  return nameArgument(request, 0, 'user')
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
