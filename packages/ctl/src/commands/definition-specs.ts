/** The commands on definitions files, runtime parameters and limits. */

import type { Json } from '@warren/rpc/client'
import { factList, isFacts } from '../output/facts.ts'
import { badArgument, type CommandSpec, type Invocation, inSection, quoted } from '../spec/command-spec.ts'

/** RabbitMQ also supports Erlang terms. */
const FORMAT = { flags: '--format <json>', text: 'only json is supported' } as const

const NAME = { name: 'name', text: 'parameter name (identifier)' } as const
const VALUE = { name: 'value', text: 'a JSON document' } as const
const COMPONENT = { name: 'component', text: 'component name, such as shovel or federation-upstream' } as const
const USER = { name: 'username', text: 'name of the user' } as const
const GLOBAL = { flags: '--global', text: 'lists all configured limits' } as const

export const DEFINITION_SPECS = inSection('Configuration and Environment', [
  {
    name: 'export_definitions',
    summary: 'Exports definitions in JSON to a file, or to standard output',
    usage: '<file_path | "-"> [--format <json>]',
    arguments: [{ name: 'file_path', text: 'file to write; - is standard output' }],
    options: [FORMAT],
    check: onlyJson,
    banner: ({ arguments: [file = ''] }) =>
      file === '-' ? [] : [`Exporting definitions in JSON to a file at "${file}" ...`],
  },
  {
    name: 'import_definitions',
    summary: 'Imports definitions in JSON from a file, a folder or standard input. Nothing is deleted',
    usage: '<file_path | "-"> [--format <json>] [--skip-if-unchanged]',
    arguments: [{ name: 'file_path', text: 'file or folder to read; - is standard input' }],
    options: [
      FORMAT,
      { flags: '--skip-if-unchanged', text: 'accepted for compatibility: an unchanged object is never written' },
    ],
    check: onlyJson,
    banner: ({ arguments: [file = ''] }) =>
      file === '-'
        ? 'Importing definitions in JSON from standard input ...'
        : `Importing definitions in JSON from a file at "${file}" ...`,
    result: { kind: 'done', text: () => 'Successfully imported definitions.', isAdvice: true },
  },
  {
    name: 'set_parameter',
    summary: 'Sets a runtime parameter, such as a shovel or a federation upstream',
    usage: '[--vhost <vhost>] <component> <name> <value>',
    arguments: [COMPONENT, NAME, VALUE],
    banner: ({ vhost, arguments: [component = '', name = '', value = ''] }) =>
      `Setting runtime parameter ${quoted(name)} for component ${quoted(component)} to ${quoted(value)} in vhost ${quoted(vhost)} ...`,
  },
  {
    name: 'clear_parameter',
    summary: 'Clears a runtime parameter',
    usage: '[--vhost <vhost>] <component> <name>',
    arguments: [COMPONENT, NAME],
    banner: ({ vhost, arguments: [component = '', name = ''] }) =>
      `Clearing runtime parameter ${quoted(name)} for component ${quoted(component)} on vhost ${quoted(vhost)} ...`,
  },
  {
    name: 'set_global_parameter',
    summary: 'Sets a global runtime parameter',
    arguments: [NAME, VALUE],
    banner: ({ arguments: [name = '', value = ''] }) =>
      `Setting global runtime parameter ${quoted(name)} to ${quoted(value)} ...`,
  },
  {
    name: 'clear_global_parameter',
    summary: 'Clears a global runtime parameter',
    arguments: [NAME],
    banner: ({ arguments: [name = ''] }) => `Clearing global runtime parameter ${quoted(name)} ...`,
  },
  {
    name: 'set_vhost_limits',
    section: 'Virtual hosts',
    summary: 'Sets virtual host limits',
    usage: '[--vhost <vhost>] <definition>',
    arguments: [
      { name: 'definition', text: 'a JSON document with max-connections, max-queues; a negative value means no limit' },
    ],
    banner: ({ vhost, arguments: [definition = ''] }) =>
      `Setting vhost limits to ${quoted(definition)} for vhost ${quoted(vhost)} ...`,
  },
  {
    name: 'clear_vhost_limits',
    section: 'Virtual hosts',
    summary: 'Clears virtual host limits',
    usage: '[--vhost <vhost>]',
    banner: ({ vhost }) => `Clearing vhost ${quoted(vhost)} limits ...`,
  },
  {
    name: 'list_vhost_limits',
    section: 'Virtual hosts',
    summary: 'Displays configured virtual host limits',
    usage: '[--vhost <vhost>] [--global]',
    options: [GLOBAL],
    banner: ({ vhost, options }) =>
      options['global'] === true
        ? 'Listing limits for all vhosts ...'
        : `Listing limits for vhost ${quoted(vhost)} ...`,
    result: { kind: 'facts', text: (value) => limitsText(value, 'vhost') },
  },
  {
    name: 'set_user_limits',
    section: 'Users',
    summary: 'Sets user limits',
    arguments: [
      USER,
      {
        name: 'definition',
        text: 'a JSON document with max-connections, max-channels; a negative value means no limit',
      },
    ],
    banner: ({ arguments: [user = '', definition = ''] }) =>
      `Setting user limits to ${quoted(definition)} for user ${quoted(user)} ...`,
  },
  {
    name: 'clear_user_limits',
    section: 'Users',
    summary: 'Clears user connection and channel limits',
    usage: '<username> <limit_type> | all',
    arguments: [USER, { name: 'limit_type', text: 'max-connections, max-channels or all' }],
    banner: ({ arguments: [user = '', type = ''] }) =>
      type === 'all'
        ? `Clearing all limits for user ${quoted(user)} ...`
        : `Clearing ${quoted(type)} limit for user ${quoted(user)} ...`,
  },
  {
    name: 'list_user_limits',
    section: 'Users',
    summary: 'Displays configured user limits',
    usage: '[--user <username>] [--global]',
    options: [{ flags: '--user <username>', text: 'lists the limits of this user' }, GLOBAL],
    banner: ({ options: { user } }) =>
      user === undefined ? 'Listing limits for all users ...' : `Listing limits for user ${quoted(String(user))} ...`,
    result: { kind: 'facts', text: (value) => limitsText(value, 'user') },
  },
])

function onlyJson({ options }: Invocation): ReturnType<NonNullable<CommandSpec['check']>> {
  const format = String(options['format'] ?? 'json').toLowerCase()
  if (format === 'json') return undefined
  return badArgument(`Format should be json, and is ${format}`)
}

/** Prints the limits of one owner as JSON, or those of several as a table. */
function limitsText(value: Json, owner: 'vhost' | 'user'): string {
  if (!isFacts(value)) return ''
  if (value['rows'] === undefined) return `${limitsJson(value['limits'])}\n`
  const rows = factList(value, 'rows').filter(isFacts)
  if (rows.length === 0) return ''
  return [`${owner}\tlimits`, ...rows.map((row) => `${row[owner]}\t${limitsJson(row['limits'])}`), ''].join('\n')
}

function limitsJson(limits: Json | undefined): string {
  return isFacts(limits) && Object.keys(limits).length > 0 ? JSON.stringify(limits) : ''
}
