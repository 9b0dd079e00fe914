/** The overlap of a password rotation, in which a user's old password is valid too. `updateUser` begins it. */

import { ok, type UserName } from '@warren/kernel'
import { type Command, parseAgeMs, validOldPassword } from '@warren/model'
import { z } from 'zod'
import { effectsOfCommands } from '../effects/command-effects.ts'
import { countOldPasswordUse } from '../effects/connection-effects.ts'
import { type ActionContext, defineAction, type Outcome, refusal } from '../registry/action.ts'
import { LIST_USAGE, parseName } from '../registry/entry-points.ts'
import { USER } from '../registry/fields.ts'
import { proposeAll } from '../registry/run-action.ts'

/** A longer overlap would be a second permanent password. */
const OVERLAP_DAYS_MAX = 365
const DAY_MS = 86_400_000

function parseOverlapMs(text: string): Outcome<number> {
  // The age of a stream also has the unit M, for months, which is too easily taken for minutes.
  const ms = /[smhdD]$/.test(text) ? parseAgeMs(text.replace(/d$/, 'D')) : undefined
  if (ms !== undefined && ms <= OVERLAP_DAYS_MAX * DAY_MS) return ok(ms)
  const range = `from 1s to ${OVERLAP_DAYS_MAX}d`
  return refusal('invalid', `the time to keep the old password must be ${range}, such as 30m, 24h or 7d`)
}

/** Returns the command that sets `passwordHash`, and keeps the user's present password for the time `keepOldFor`. */
export async function rotationCommand(
  { app, node }: ActionContext,
  change: { name: UserName; password: string | undefined; passwordHash: string | undefined; keepOldFor: string },
): Promise<Outcome<Command>> {
  const { name, password, passwordHash = '' } = change
  const overlapMs = parseOverlapMs(change.keepOldFor)
  if (!overlapMs.ok) return overlapMs
  if (passwordHash === '') return refusal('invalid', 'the old password can be kept only together with a new one')
  // The request may repeat one whose outcome was unknown, so this node must have applied that change.
  const barrier = await app.barrier()
  if (!barrier.ok) return barrier

  const nowMs = Date.now()
  const keepOldUntilMs = nowMs + overlapMs.value
  const user = app.metadata.user(name)
  const stored = user?.passwordHash ?? ''
  const isRepeated = password === undefined ? passwordHash === stored : node.verifyPassword(stored, password)
  if (user === undefined || !isRepeated) return ok({ kind: 'changePassword', name, passwordHash, keepOldUntilMs })
  // With a new salt, the new password would become the old one, and displace it (ROTATE-2). So a repetition only moves
  // the end of the overlap, unless that has passed.
  const overlap = validOldPassword(user, nowMs) === undefined ? {} : { keepOldUntilMs }
  return ok({ kind: 'changePassword', name, passwordHash: stored, ...overlap })
}

export const clearOldPassword = defineAction({
  name: 'clearOldPassword',
  summary: "End a password rotation by invalidating the user's old password",
  input: z.object({ name: USER }),
  destroys: true,
  permission: { tag: 'administrator' },
  run: (context, { name }) => endOverlap(context, name, proposeAll),
  dryRun: (context, { name }) => endOverlap(context, name, effectsOfCommands),
  route: { at: 'DELETE /users/:user/old-password', section: 'Users and permissions', parameters: { user: 'name' } },
  commands: [
    {
      name: 'clear_old_password',
      section: 'Users',
      summary: 'Invalidates the password that change_password --keep-old-for has kept',
      arguments: [{ name: 'username', text: 'Name of the user', field: 'name', parse: parseName('user') }],
      banner: 'Clearing the old password of user "<username>" ...',
      refusesEmpty: 'user',
      hasJsonErrors: true,
    },
  ],
})

/** Only the HTTP API has an acting user. Unlike ctl, it reports an unknown user as missing, and spares a protected one. */
async function endOverlap<Value>(
  context: ActionContext,
  name: UserName,
  perform: (context: ActionContext, commands: readonly Command[]) => Promise<Outcome<Value>>,
): Promise<Outcome<Value>> {
  if (context.user && !context.app.metadata.user(name)) return refusal('missing', `no user '${name}'`)
  const command = { kind: 'endPasswordOverlap', name } as const
  const text = context.user?.refusalOf(command)
  return text === undefined ? perform(context, [command]) : refusal('rejected', text)
}

export const listOldPasswords = defineAction({
  name: 'listOldPasswords',
  summary: 'List the users whose old password is still valid',
  destroys: false,
  permission: { tag: 'administrator' },
  async run(place) {
    const { countOf, warnings } = await countOldPasswordUse(place)
    const users = [...place.app.metadata.users()].flatMap((user) => {
      const old = validOldPassword(user, Date.now())
      if (old === undefined) return []
      return [{ user: user.name, expires_at: new Date(old.expiresAtMs).toISOString(), connections: countOf(user.name) }]
    })
    return ok({ users, warnings })
  },
  commands: [
    {
      name: 'list_old_passwords',
      section: 'Users',
      summary: 'Lists the old passwords that are still valid, and counts the connections that use them',
      usage: LIST_USAGE,
      banner: 'Listing old passwords ...',
      output: { kind: 'list', field: 'users', preset: 'user expires_at connections' },
      catchesUp: 'orWarns',
    },
  ],
})
