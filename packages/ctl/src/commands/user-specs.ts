/** Commands on users, permissions and virtual hosts. */

import { factText, isFacts } from '../output/facts.ts'
import { type ArgumentSpec, type Invocation, inSection, quoted } from '../spec/command-spec.ts'
import { EXIT_BAD_DATA, EXIT_SOFTWARE, EXIT_USAGE } from '../spec/exit-code.ts'
import { named } from '../spec/spec-parts.ts'
import { adapted } from './actions/action-specs.ts'

const USER: ArgumentSpec = { name: 'username', text: 'Name of the user' }
const PASSWORD: ArgumentSpec = {
  name: 'password',
  text: 'Password of the user; read from standard input when it is not given',
  isOptional: true,
}
const CONFIGURE: ArgumentSpec = { name: 'conf', text: 'Configuration permission pattern' }
const WRITE: ArgumentSpec = { name: 'write', text: 'Write permission pattern' }
const READ: ArgumentSpec = { name: 'read', text: 'Read permission pattern' }
export const USER_SPECS = inSection('Users', [
  adapted('add_user', { arguments: [USER, PASSWORD], asksPassword: { missingExitCode: EXIT_BAD_DATA } }),
  {
    name: 'authenticate_user',
    summary: 'Attempts to authenticate a user. Exits with a non-zero code if authentication fails.',
    usage: '<username> <password>',
    arguments: [USER, PASSWORD],
    banner: (invocation) => `Authenticating user ${first(invocation)} ...`,
    asksPassword: { missingExitCode: EXIT_SOFTWARE },
    result: { kind: 'done', text: () => 'Success' },
  },
  adapted('change_password', {
    arguments: [USER, PASSWORD],
    repeatsOption: 'keep-old-for',
    asksPassword: { missingExitCode: EXIT_SOFTWARE },
  }),
  {
    name: 'hash_password',
    summary: 'Hashes a password for use in a definitions file',
    arguments: [{ name: 'cleartext_password', text: 'the password' }],
    needs: 'node',
    banner: () => 'Will hash password ...',
    result: { kind: 'facts', text: (value) => (isFacts(value) ? `${factText(value, 'value')}\n` : '') },
  },
])

export const PERMISSION_SPECS = inSection('Access Control', [
  adapted('clear_topic_permissions', {
    banner: (invocation) => {
      const exchange = invocation.arguments[1]
      const where = exchange === undefined ? '' : ` on ${quoted(exchange)}`
      return `Clearing topic permissions${where} for user ${first(invocation)} in vhost ${quoted(invocation.vhost)} ...`
    },
  }),
  {
    name: 'set_permissions_globally',
    hasDryRun: true,
    summary: 'Sets user permissions in all existing virtual hosts',
    arguments: [USER, CONFIGURE, WRITE, READ],
    banner: (invocation) => `Setting permissions for user ${first(invocation)} in all virtual hosts ...`,
  },
])

export const VHOST_SPECS = inSection('Virtual hosts', [
  adapted('update_vhost_metadata', {
    check: (invocation, hostName) =>
      Object.keys(invocation.options).length === 0
        ? { exitCode: EXIT_USAGE, text: 'not enough arguments.' }
        : named('vhost')(invocation, hostName),
  }),
])

/** The first argument as the banners show it: in quotes, nothing escaped. */
function first(invocation: Invocation): string {
  return quoted(invocation.arguments[0] ?? '')
}
