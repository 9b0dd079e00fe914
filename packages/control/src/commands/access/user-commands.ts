/**
 * Users: add_user delete_user change_password clear_password authenticate_user set_user_tags hash_password; and who has logged in:
 * list_node_auth_attempt_stats reset_node_auth_attempt_metrics.
 */
import type { UserName } from '@warren/kernel'
import { loginRows } from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import {
  type AppContext,
  argument,
  type CommandContext,
  CommandRefusal,
  type ControlCommandTable,
  DONE,
  done,
  exactArguments,
  nameArgument,
} from '../../adapter/command.ts'
import { changeRefused, noSuchUserTerm, notAuthenticated, refused } from '../../adapter/failures.ts'

/** From where everybody may log in. */
const LOOPBACK = '127.0.0.1'

export const USER_COMMANDS: ControlCommandTable = {
  list_node_auth_attempt_stats: { needs: 'running', run: listLogins },
  reset_node_auth_attempt_metrics: { needs: 'running', run: forgetLogins },
  hash_password: { needs: 'anything', run: hashPassword },
  add_user: { needs: 'running', run: addUser },
  delete_user: { needs: 'running', run: deleteUser },
  change_password: { needs: 'running', run: changePassword },
  clear_password: { needs: 'running', run: clearPassword },
  authenticate_user: { needs: 'running', run: authenticateUser },
  set_user_tags: { needs: 'running', run: setUserTags },
}

async function addUser({ node, app, request }: AppContext): Promise<ControlReply> {
  exactArguments(request, 2)
  const name = userName(request, 0)
  const outcome = await app.propose({ kind: 'addUser', name, passwordHash: hash(node, argument(request, 1)), tags: [] })
  return outcome.ok ? DONE : changeRefused(outcome.error)
}

async function deleteUser({ app, request }: AppContext): Promise<ControlReply> {
  exactArguments(request, 1)
  const outcome = await app.propose({ kind: 'deleteUser', name: userName(request, 0) })
  return outcome.ok ? DONE : changeRefused(outcome.error)
}

async function changePassword({ node, app, request }: AppContext): Promise<ControlReply> {
  exactArguments(request, 2)
  const passwordHash = hash(node, argument(request, 1))
  const outcome = await app.propose({ kind: 'changePassword', name: userName(request, 0), passwordHash })
  return outcome.ok ? DONE : changeRefused(outcome.error)
}

async function clearPassword({ app, request }: AppContext): Promise<ControlReply> {
  exactArguments(request, 1)
  const name = userName(request, 0)
  const outcome = await app.propose({ kind: 'changePassword', name, passwordHash: '' })
  if (outcome.ok) return DONE
  // RabbitMQ words this one differently from its neighbours.
  return outcome.error.kind === 'noSuchUser' ? noSuchUserTerm(name) : changeRefused(outcome.error)
}

async function authenticateUser({ app, request }: AppContext): Promise<ControlReply> {
  const [name = '', password = ''] = exactArguments(request, 2)
  // A user that was just added elsewhere must be found; without a leader the local copy is what logins use too.
  await app.barrier()
  const login = await app.login({ user: name, password }, LOOPBACK)
  return login.ok ? DONE : notAuthenticated(name)
}

async function setUserTags({ app, request }: AppContext): Promise<ControlReply> {
  const name = userName(request, 0)
  const tags = [...new Set(request.arguments.slice(1))]
  const outcome = await app.propose({ kind: 'setUserTags', name, tags })
  return outcome.ok ? DONE : changeRefused(outcome.error)
}

function userName(request: AppContext['request'], index: number): UserName {
  return nameArgument(request, index, 'user') as UserName // Checked: 1 to 255 bytes.
}

/** An empty password is no password: nobody logs in with it. */
function hash(node: AppContext['node'], password: string): string {
  const problem = node.settings.passwordProblem(password)
  if (problem !== undefined) throw new CommandRefusal(refused(problem))
  return password === '' ? '' : node.hashPassword(password)
}

/** By protocol; who it was is not kept. */
async function listLogins({ app, node, request }: AppContext): Promise<ControlReply> {
  exactArguments(request, 0)
  return done({ attempts: [...loginRows(app.totals())], node: node.name, result: 'ok' })
}

async function forgetLogins({ app, request }: AppContext): Promise<ControlReply> {
  exactArguments(request, 0)
  app.forgetLogins()
  return DONE
}

/** For definitions, and for whoever sets a password without saying it. */
async function hashPassword({ node, request }: CommandContext): Promise<ControlReply> {
  exactArguments(request, 1)
  return done({ value: node.hashPassword(argument(request, 0)) })
}
