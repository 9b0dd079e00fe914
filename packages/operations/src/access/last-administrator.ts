/**
 * Keeps the last administrator from locking everyone out through the console. ctl and RabbitMQ's API may do so, because
 * scripts delete `guest` before they add their own users.
 */

import { ok } from '@warren/kernel'
import type { Command, Metadata, UserRecord } from '@warren/model'
import { tryCommands } from '../effects/trial.ts'
import { type ActionContext, type Outcome, refusal } from '../registry/action.ts'

const LOCKOUT =
  'no administrator could sign in after this change: first give another user the tag administrator and a password'

/** Returns a check of the definitions after a change, or undefined if the caller cannot cause a lockout. */
export function lockoutCheck({ app, user }: ActionContext): ((after: Metadata) => string | undefined) | undefined {
  // A user whose tags come from LDAP or OAuth 2 stays an administrator, whatever happens to the internal users.
  if (user?.isConsole !== true || user.principal.permissions !== undefined) return undefined
  const caller = app.metadata.user(user.principal.name)
  if (caller === undefined || !isAdministrator(caller)) return undefined

  // A caller without a password has signed in by other means, such as LDAP, and can do so again.
  const canSignIn = ({ name, passwordHash }: UserRecord): boolean =>
    passwordHash !== '' || (name === caller.name && caller.passwordHash === '')
  return (after) => ([...after.users()].some((one) => isAdministrator(one) && canSignIn(one)) ? undefined : LOCKOUT)
}

/** Returns the commands, unless they would cause a lockout. */
export async function withoutLockout(
  context: ActionContext,
  commands: readonly Command[],
): Promise<Outcome<readonly Command[]>> {
  const check = lockoutCheck(context)
  if (check === undefined) return ok(commands)
  const trial = await tryCommands(context.app.metadata, commands)
  if (!trial.ok) return trial
  const text = check(trial.value.metadata)
  return text === undefined ? ok(commands) : refusal('rejected', text)
}

function isAdministrator({ tags }: UserRecord): boolean {
  return tags.includes('administrator')
}
