/** Commands on users, permissions and virtual hosts. */

import { factText, isFacts } from '../output/facts.ts'
import {
  type ArgumentSpec,
  type Invocation,
  inSection,
  type OptionSpec,
  quoted,
  type SectionEntry,
} from '../spec/command-spec.ts'
import { EXIT_BAD_DATA, EXIT_SOFTWARE, EXIT_USAGE } from '../spec/exit-code.ts'
import { named } from '../spec/spec-parts.ts'

const USER: ArgumentSpec = { name: 'username', text: 'Name of the user' }
const PASSWORD: ArgumentSpec = {
  name: 'password',
  text: 'Password of the user; read from standard input when it is not given',
  isOptional: true,
}
const VHOST: ArgumentSpec = { name: 'vhost', text: 'Name of the virtual host' }
const TAGS: ArgumentSpec = {
  name: 'tag',
  text: 'Tags that replace all existing tags; omit them to clear the tags',
  isOptional: true,
  isVariadic: true,
}
const CONFIGURE: ArgumentSpec = { name: 'conf', text: 'Configuration permission pattern' }
const WRITE: ArgumentSpec = { name: 'write', text: 'Write permission pattern' }
const READ: ArgumentSpec = { name: 'read', text: 'Read permission pattern' }
const ADDED =
  "Done. Don't forget to grant the user permissions to some virtual hosts! See 'rabbitmqctl help set_permissions' to learn more."

export const USER_SPECS = inSection('Users', [
  {
    name: 'add_user',
    summary:
      'Creates a new user in the internal database. This user will have no permissions for any virtual hosts by default.',
    usage: '<username> <password>',
    arguments: [USER, PASSWORD],
    banner: (invocation) => `Adding user ${first(invocation)} ...`,
    check: named('user'),
    asksPassword: { missingExitCode: EXIT_BAD_DATA },
    result: { kind: 'done', text: () => ADDED, isAdvice: true },
    hasJsonErrors: true,
  },
  {
    name: 'authenticate_user',
    summary: 'Attempts to authenticate a user. Exits with a non-zero code if authentication fails.',
    usage: '<username> <password>',
    arguments: [USER, PASSWORD],
    banner: (invocation) => `Authenticating user ${first(invocation)} ...`,
    asksPassword: { missingExitCode: EXIT_SOFTWARE },
    result: { kind: 'done', text: () => 'Success' },
  },
  {
    name: 'change_password',
    summary: 'Changes the user password',
    usage: '<username> <password>',
    arguments: [USER, PASSWORD],
    banner: (invocation) => `Changing password for user ${first(invocation)} ...`,
    check: named('user'),
    asksPassword: { missingExitCode: EXIT_SOFTWARE },
    hasJsonErrors: true,
  },
  {
    name: 'hash_password',
    summary: 'Hashes a password for use in a definitions file',
    arguments: [{ name: 'cleartext_password', text: 'the password' }],
    needs: 'node',
    banner: () => 'Will hash password ...',
    result: { kind: 'facts', text: (value) => (isFacts(value) ? `${factText(value, 'value')}\n` : '') },
  },
  {
    name: 'clear_password',
    summary: 'Clears (resets) password and disables password login for a user',
    arguments: [USER],
    banner: (invocation) => `Clearing password for user ${first(invocation)} ...`,
    check: named('user'),
  },
  {
    name: 'delete_user',
    summary: 'Removes a user from the internal database',
    arguments: [USER],
    banner: (invocation) => `Deleting user ${first(invocation)} ...`,
    check: named('user'),
    hasJsonErrors: true,
  },
  {
    name: 'set_user_tags',
    summary: 'Sets user tags',
    usage: '<username> <tag> [...]',
    arguments: [USER, TAGS],
    banner: (invocation) =>
      `Setting tags for user ${first(invocation)} to [${invocation.arguments.slice(1).join(', ')}] ...`,
    check: named('user'),
    hasJsonErrors: true,
  },
])

export const PERMISSION_SPECS = inSection('Access Control', [
  {
    name: 'clear_permissions',
    summary: 'Revokes user permissions for a vhost',
    usage: '[--vhost <vhost>] <username>',
    arguments: [USER],
    banner: (invocation) =>
      `Clearing permissions for user ${first(invocation)} in vhost ${quoted(invocation.vhost)} ...`,
  },
  {
    name: 'clear_topic_permissions',
    summary: 'Clears user topic permissions for a vhost or exchange',
    usage: '[--vhost <vhost>] <username> [<exchange>]',
    arguments: [USER, { name: 'exchange', text: 'Clears only the permissions for this exchange', isOptional: true }],
    banner: (invocation) => {
      const exchange = invocation.arguments[1]
      const where = exchange === undefined ? '' : ` on ${quoted(exchange)}`
      return `Clearing topic permissions${where} for user ${first(invocation)} in vhost ${quoted(invocation.vhost)} ...`
    },
  },
  {
    name: 'set_topic_permissions',
    summary: 'Sets user topic permissions for an exchange',
    usage: '[--vhost <vhost>] <username> <exchange> <write> <read>',
    arguments: [USER, { name: 'exchange', text: 'Topic exchange to set the permissions for' }, WRITE, READ],
    banner: (invocation) =>
      `Setting topic permissions on ${quoted(invocation.arguments[1] ?? '')} for user ${first(invocation)} in vhost ${quoted(invocation.vhost)} ...`,
  },
  {
    name: 'set_permissions_globally',
    summary: 'Sets user permissions in all existing virtual hosts',
    arguments: [USER, CONFIGURE, WRITE, READ],
    banner: (invocation) => `Setting permissions for user ${first(invocation)} in all virtual hosts ...`,
  },
  {
    name: 'set_permissions',
    summary: 'Sets user permissions for a vhost',
    usage: '[--vhost <vhost>] <username> <conf> <write> <read>',
    arguments: [USER, CONFIGURE, WRITE, READ],
    banner: (invocation) =>
      `Setting permissions for user ${first(invocation)} in vhost ${quoted(invocation.vhost)} ...`,
  },
])

const VHOST_METADATA: readonly OptionSpec[] = [
  {
    flags: '--default-queue-type <type>',
    text: 'type of queues that are declared without one: classic, quorum or stream',
  },
  { flags: '-d, --description <description>', text: 'description of the virtual host' },
  { flags: '--tags <tags>', text: 'comma-separated list of tags' },
]

export const VHOST_SPECS = inSection('Virtual hosts', [
  {
    name: 'add_vhost',
    summary: 'Creates a virtual host',
    usage:
      '<vhost> [--description <description>] [--tags "<tag1>,<tag2>,<...>"] [--default-queue-type <classic|quorum|stream>]',
    arguments: [VHOST],
    options: VHOST_METADATA,
    banner: (invocation) => `Adding vhost ${first(invocation)} ...`,
    check: named('vhost'),
  },
  {
    name: 'update_vhost_metadata',
    summary: 'Updates the description, tags, default queue type or deletion protection of a virtual host',
    usage:
      '<vhost> [--description <description>] [--tags "<tag1>,<tag2>,<...>"] [--default-queue-type <classic|quorum|stream>] [--protected-from-deletion[=<true|false>]]',
    arguments: [VHOST],
    options: [
      ...VHOST_METADATA,
      { flags: '--protected-from-deletion [true|false]', text: 'whether deleting the virtual host is refused' },
    ],
    banner: (invocation) => `Updating metadata of vhost ${first(invocation)} ...`,
    check: (invocation, hostName) =>
      Object.keys(invocation.options).length === 0
        ? { exitCode: EXIT_USAGE, text: 'not enough arguments.' }
        : named('vhost')(invocation, hostName),
  },
  {
    name: 'set_vhost_tags',
    summary: 'Sets virtual host tags',
    usage: '<vhost> <tag> [...]',
    arguments: [VHOST, TAGS],
    banner: (invocation) =>
      `Setting tags for virtual host ${first(invocation)} to [${invocation.arguments.slice(1).join(', ')}] ...`,
  },
  {
    name: 'enable_vhost_deletion_protection',
    summary: 'Protects a virtual host from deletion',
    arguments: [VHOST],
    banner: (invocation) => `Protecting virtual host ${first(invocation)} from removal by updating its metadata...`,
  },
  {
    name: 'disable_vhost_deletion_protection',
    summary: 'Removes the deletion protection of a virtual host',
    arguments: [VHOST],
    banner: (invocation) =>
      `Removing deletion protection from virtual host ${first(invocation)} by updating its metadata...`,
  },
  {
    name: 'restart_vhost',
    summary: 'Has no effect: in Warren a virtual host cannot stop separately from its node',
    usage: '[--vhost <vhost>]',
    banner: ({ vhost, node }) => `Trying to restart vhost '${vhost}' on node '${node}' ...`,
    result: {
      kind: 'done',
      text: (_value, { invocation: { vhost, node } }) => `Vhost '${vhost}' is already running on node '${node}'`,
    },
  },
  tracing({
    name: 'trace_on',
    summary: 'Enables the firehose tracer on all nodes: copies published and delivered messages to amq.rabbitmq.trace',
    verb: 'Starting',
    done: 'enabled',
  }),
  tracing({ name: 'trace_off', summary: 'Disables the firehose tracer', verb: 'Stopping', done: 'disabled' }),
  {
    name: 'delete_vhost',
    summary: 'Deletes a virtual host and everything in it',
    arguments: [VHOST],
    banner: (invocation) => `Deleting vhost ${first(invocation)} ...`,
  },
])

/** The first argument as the banners show it: in quotes, nothing escaped. */
function first(invocation: Invocation): string {
  return quoted(invocation.arguments[0] ?? '')
}

interface TracingWords {
  readonly name: string
  readonly summary: string
  readonly verb: string
  readonly done: string
}

function tracing({ name, summary, verb, done }: TracingWords): SectionEntry {
  return {
    name,
    summary,
    usage: '[--vhost <vhost>]',
    banner: ({ vhost }) => `${verb} tracing for vhost ${quoted(vhost)} ...`,
    result: { kind: 'done', text: (_value, { invocation: { vhost } }) => `Trace ${done} for vhost ${vhost}` },
  }
}
