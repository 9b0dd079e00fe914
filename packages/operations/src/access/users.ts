/** Users and their permissions. */

import { ok, type UserName } from '@warren/kernel'
import type { Command } from '@warren/model'
import { z } from 'zod'
import { effectsOfCommands } from '../effects/command-effects.ts'
import type { NodeControl } from '../node/node-control.ts'
import { type ActionContext, defineAction, type Outcome, refusal } from '../registry/action.ts'
import { parseName } from '../registry/entry-points.ts'
import { EXCHANGE, STRINGS, USER, VHOST } from '../registry/fields.ts'
import { proposeAll } from '../registry/run-action.ts'
import { withoutLockout } from './last-administrator.ts'
import { rotationCommand } from './password-rotation.ts'

/** `password` takes precedence. An empty password or hash disables password authentication. */
const CREDENTIALS = { password: z.string().optional(), passwordHash: z.string().optional() }
const SUBJECT = { user: USER, vhost: VHOST }
const USER_NAME = { name: 'username', text: 'Name of the user', field: 'name', parse: parseName('user') } as const
const PASSWORD = { name: 'password', text: 'Password of the user' } as const
const KEEP_OLD = {
  flags: '--keep-old-for <duration>',
  text: 'also accepts the old password for this time, such as 30m, 24h or 7d',
} as const
const PERMITTED_USER = { name: 'username', text: 'Name of the user', field: 'user', parse: parseName('user') } as const
const WRITE = { name: 'write', text: 'Write permission pattern' } as const
const READ = { name: 'read', text: 'Read permission pattern' } as const

export const addUser = defineAction({
  name: 'addUser',
  summary: 'Create a user',
  input: z.object({ name: USER, ...CREDENTIALS, tags: STRINGS }),
  destroys: false,
  permission: { tag: 'administrator' },
  run({ app, node }, { name, password, passwordHash = '', tags }) {
    const hash = password === undefined ? ok(passwordHash) : hashOf(node, password)
    return hash.ok ? app.propose({ kind: 'addUser', name, passwordHash: hash.value, tags: [...new Set(tags)] }) : hash
  },
  // One route creates and updates users, so it needs a dry run for both.
  dryRun(context, { name, password, tags }) {
    const hash = password === undefined ? ok('') : hashOf(context.node, password)
    return hash.ok ? effectsOfCommands(context, [{ kind: 'addUser', name, passwordHash: hash.value, tags }]) : hash
  },
  commands: [
    {
      name: 'add_user',
      section: 'Users',
      summary:
        'Creates a new user in the internal database. This user will have no permissions for any virtual hosts by default.',
      arguments: [USER_NAME, PASSWORD],
      fixed: { tags: [] },
      banner: 'Adding user "<username>" ...',
      output: {
        kind: 'text',
        text: "Done. Don't forget to grant the user permissions to some virtual hosts! See 'rabbitmqctl help set_permissions' to learn more.",
        isAdvice: true,
      },
      refusesEmpty: 'user',
      hasJsonErrors: true,
    },
  ],
})

/** RabbitMQ 4.4's route, which keeps the password out of the URL and so out of access logs. */
export const hashPassword = defineAction({
  name: 'hashPassword',
  summary: 'Hash a password',
  input: z.object({ password: z.string() }),
  destroys: false,
  permission: { tag: 'administrator' },
  run: ({ node }, { password }) => ok(node.hashPassword(password)),
  route: { at: 'POST /auth/hash_password', section: 'Users and permissions', responds: 'json', wrapIn: 'ok' },
})

const USER_CHANGE = z.object({
  name: USER,
  ...CREDENTIALS,
  keepOldFor: z.string().optional(),
  tags: STRINGS.optional(),
})

export const updateUser = defineAction({
  name: 'updateUser',
  summary: "Change a user's password or tags",
  input: USER_CHANGE,
  destroys: true,
  permission: { tag: 'administrator' },
  async run(place, change) {
    const commands = await updateCommands(place, change)
    return commands.ok ? proposeAll(place, commands.value) : commands
  },
  async dryRun(context, change) {
    const commands = await updateCommands(context, change)
    if (!commands.ok) return commands
    const { name, password, keepOldFor } = change
    const { passwordHash: stored = '', oldPassword } = context.app.metadata.user(name) ?? {}
    const isSame = stored !== '' && password !== undefined && context.node.verifyPassword(stored, password)
    if (!isSame || keepOldFor !== undefined) return effectsOfCommands(context, commands.value)
    // The same password gets a new salt, which loses only the old password.
    const others = commands.value.filter(({ kind }) => kind !== 'changePassword')
    return effectsOfCommands(context, oldPassword ? [{ kind: 'endPasswordOverlap', name }, ...others] : others)
  },
  commands: [
    {
      name: 'change_password',
      section: 'Users',
      summary: 'Changes the user password',
      usage: '<username> <password> [--keep-old-for <duration>]',
      // ctl repeats the option as an argument, which a node that would ignore the option refuses.
      arguments: [
        USER_NAME,
        PASSWORD,
        { name: 'duration', text: KEEP_OLD.text, field: 'keepOldFor', isOptional: true },
      ],
      options: [KEEP_OLD],
      banner: 'Changing password for user "<username>" ...',
      refusesEmpty: 'user',
      hasJsonErrors: true,
    },
    {
      name: 'clear_password',
      section: 'Users',
      summary: 'Clears (resets) password and disables password login for a user',
      arguments: [USER_NAME],
      fixed: { passwordHash: '' },
      banner: 'Clearing password for user "<username>" ...',
      refusesEmpty: 'user',
    },
    {
      name: 'set_user_tags',
      section: 'Users',
      summary: 'Sets user tags',
      usage: '<username> <tag> [...]',
      arguments: [
        USER_NAME,
        {
          name: 'tag',
          text: 'Tags that replace all existing tags; omit them to clear the tags',
          isOptional: true,
          isVariadic: true,
          field: 'tags',
        },
      ],
      banner: 'Setting tags for user "<username>" to [<tag>] ...',
      refusesEmpty: 'user',
      hasJsonErrors: true,
    },
  ],
})

export const deleteUser = defineAction({
  name: 'deleteUser',
  summary: 'Delete a user',
  input: z.object({ name: USER }),
  destroys: true,
  permission: { tag: 'administrator' },
  run: (context, { name }) => deleteAll(context, [name], proposeAll),
  dryRun: (context, { name }) => deleteAll(context, [name], effectsOfCommands),
  commands: [
    {
      name: 'delete_user',
      section: 'Users',
      summary: 'Removes a user from the internal database',
      arguments: [USER_NAME],
      banner: 'Deleting user "<username>" ...',
      refusesEmpty: 'user',
      hasJsonErrors: true,
    },
  ],
})

export const deleteUsers = defineAction({
  name: 'deleteUsers',
  summary: 'Delete several users',
  input: z.object({ names: z.array(USER) }),
  destroys: true,
  permission: { tag: 'administrator' },
  run: (place, { names }) => deleteAll(place, names, proposeAll),
  dryRun: (context, { names }) => deleteAll(context, names, effectsOfCommands),
})

async function deleteAll<Value>(
  context: ActionContext,
  names: readonly UserName[],
  perform: (context: ActionContext, commands: readonly Command[]) => Promise<Outcome<Value>>,
): Promise<Outcome<Value>> {
  const commands = await withoutLockout(
    context,
    names.map((name) => ({ kind: 'deleteUser', name })),
  )
  return commands.ok ? perform(context, commands.value) : commands
}

export const setPermissions = defineAction({
  name: 'setPermissions',
  summary: "Set a user's permissions in a virtual host",
  input: z.object({ ...SUBJECT, configure: z.string(), write: z.string(), read: z.string() }),
  destroys: true,
  permission: { tag: 'administrator' },
  run: ({ app }, input) => app.propose({ kind: 'setPermissions', ...input }),
  dryRun: (context, input) => effectsOfCommands(context, [{ kind: 'setPermissions', ...input }]),
  commands: [
    {
      name: 'set_permissions',
      section: 'Access Control',
      summary: 'Sets user permissions for a vhost',
      arguments: [
        PERMITTED_USER,
        { name: 'conf', text: 'Configuration permission pattern', field: 'configure' },
        WRITE,
        READ,
      ],
      banner: 'Setting permissions for user "<username>" in vhost "{vhost}" ...',
    },
  ],
})

export const clearPermissions = defineAction({
  name: 'clearPermissions',
  summary: "Clear a user's permissions in a virtual host",
  input: z.object(SUBJECT),
  destroys: true,
  permission: { tag: 'administrator' },
  run: ({ app }, input) => app.propose({ kind: 'clearPermissions', ...input }),
  dryRun: (context, input) => effectsOfCommands(context, [{ kind: 'clearPermissions', ...input }]),
  commands: [
    {
      name: 'clear_permissions',
      section: 'Access Control',
      summary: 'Revokes user permissions for a vhost',
      arguments: [PERMITTED_USER],
      banner: 'Clearing permissions for user "<username>" in vhost "{vhost}" ...',
    },
  ],
})

/** The exchange need not exist. */
export const setTopicPermissions = defineAction({
  name: 'setTopicPermissions',
  summary: "Set a user's topic permissions on an exchange",
  input: z.object({ ...SUBJECT, exchange: EXCHANGE, write: z.string(), read: z.string() }),
  destroys: true,
  permission: { tag: 'administrator' },
  run: ({ app }, input) => app.propose({ kind: 'setTopicPermissions', ...input }),
  dryRun: (context, input) => effectsOfCommands(context, [{ kind: 'setTopicPermissions', ...input }]),
  commands: [
    {
      name: 'set_topic_permissions',
      section: 'Access Control',
      summary: 'Sets user topic permissions for an exchange',
      arguments: [
        PERMITTED_USER,
        { name: 'exchange', text: 'Topic exchange to set the permissions for', parse: parseName('exchange') },
        WRITE,
        READ,
      ],
      banner: 'Setting topic permissions on "<exchange>" for user "<username>" in vhost "{vhost}" ...',
    },
  ],
})

export const clearTopicPermissions = defineAction({
  name: 'clearTopicPermissions',
  summary: "Clear a user's topic permissions in a virtual host",
  input: z.object({ ...SUBJECT, exchange: EXCHANGE.exactOptional() }),
  destroys: true,
  permission: { tag: 'administrator' },
  run: ({ app }, input) => app.propose({ kind: 'clearTopicPermissions', ...input }),
  dryRun: (context, input) => effectsOfCommands(context, [{ kind: 'clearTopicPermissions', ...input }]),
  commands: [
    {
      name: 'clear_topic_permissions',
      section: 'Access Control',
      summary: 'Clears user topic permissions for a vhost or exchange',
      arguments: [
        PERMITTED_USER,
        {
          name: 'exchange',
          text: 'Clears only the permissions for this exchange',
          isOptional: true,
          parse: parseName('exchange'),
        },
      ],
    },
  ],
})

async function updateCommands(
  context: ActionContext,
  change: z.output<typeof USER_CHANGE>,
): Promise<Outcome<readonly Command[]>> {
  const { name, password, passwordHash, keepOldFor, tags } = change
  const hash = password === undefined ? ok(passwordHash) : hashOf(context.node, password)
  if (!hash.ok) return hash
  const commands: Command[] = []
  if (keepOldFor !== undefined) {
    const rotation = await rotationCommand(context, { name, password, passwordHash: hash.value, keepOldFor })
    if (!rotation.ok) return rotation
    commands.push(rotation.value)
  } else if (hash.value !== undefined) commands.push({ kind: 'changePassword', name, passwordHash: hash.value })
  if (tags !== undefined) commands.push({ kind: 'setUserTags', name, tags: [...new Set(tags)] })
  return withoutLockout(context, commands)
}

function hashOf(node: NodeControl, password: string): Outcome<string> {
  const problem = node.settings.passwordProblem(password)
  if (problem !== undefined) return refusal('rejected', problem)
  return ok(password === '' ? '' : node.hashPassword(password))
}

const SALT_BYTES = 4
/** RabbitMQ's password hash is base64 of the salt and the digest, so its length identifies the algorithm. */
const ALGORITHMS: Readonly<Record<number, 'md5' | 'sha256' | 'sha512'>> = { 16: 'md5', 32: 'sha256', 64: 'sha512' }

/** Undefined for a text that is not such a hash. A user without a password counts as sha256. */
export function hashingAlgorithm(passwordHash: string): 'md5' | 'sha256' | 'sha512' | undefined {
  if (passwordHash === '') return 'sha256'
  const bytes = Buffer.from(passwordHash, 'base64')
  return bytes.toString('base64') === passwordHash ? ALGORITHMS[bytes.length - SALT_BYTES] : undefined
}
