/**
 * The commands of rabbitmq-plugins. All plugins are built in, and only the event exchange and the protocols are optional.
 */

import { badArgument, type Invocation, type PartialSpec, type UsageError } from '../../spec/command-spec.ts'
import { EXIT_USAGE } from '../../spec/exit-code.ts'

const PLUGINS = {
  name: 'plugin',
  text: 'such as rabbitmq_management',
  isOptional: true,
  isVariadic: true,
} as const
const OFFLINE = { flags: '--offline', text: 'does not contact the node' }
const ONLINE = { flags: '--online', text: 'fails if the node is unreachable' }
const ALL = { flags: '-a, --all', text: 'all plugins' }
const PLAIN = {
  section: 'Plugins',
  needs: 'node',
  arguments: [PLUGINS],
  options: [OFFLINE, ONLINE],
  check: onlyOneOf,
  isPlugin: true,
} as const

export const PLUGIN_SPECS: readonly PartialSpec[] = [
  {
    ...PLAIN,
    name: 'list',
    summary: 'Lists plugins and their state',
    usage: '[pattern] [--verbose] [--minimal] [--enabled] [--implicitly-enabled] [--silent]',
    arguments: [{ name: 'pattern', text: 'regular expression matched against plugin names', isOptional: true }],
    options: [
      { flags: '-v, --verbose', text: 'with descriptions' },
      { flags: '-m, --minimal', text: 'names only' },
      { flags: '-E, --enabled', text: 'only explicitly enabled plugins' },
      { flags: '-e, --implicitly-enabled', text: 'explicitly and implicitly enabled plugins' },
      OFFLINE,
      ONLINE,
    ],
    banner: ({ arguments: [pattern = '.*'] }) => `Listing plugins with pattern "${pattern}" ...`,
  },
  {
    ...PLAIN,
    name: 'enable',
    summary: 'Enables plugins. All except the event exchange, MQTT, STOMP, streams and WebSocket are always enabled',
    usage: '<plugin1> [ <plugin2>] | --all [--offline] [--online]',
    check: requirePlugins,
    options: [ALL, OFFLINE, ONLINE],
    banner: ({ node, arguments: names }) => [`Enabling plugins on node ${node}:`, ...names],
  },
  {
    ...PLAIN,
    name: 'disable',
    summary: 'Disables plugins. Built-in plugins that are always enabled are refused',
    usage: '<plugin>|--all [--offline] [--online]',
    check: requirePlugins,
    options: [ALL, OFFLINE, ONLINE],
    banner: ({ node, arguments: names }) => [`Disabling plugins on node ${node}:`, ...names],
  },
  {
    ...PLAIN,
    name: 'set',
    summary: 'Enables the listed plugins, and disables the protocol plugins that are not listed',
    usage: '[<plugin1> [ <plugin2>]] [--offline] [--online]',
    banner: ({ node, arguments: names }) => [`Enabling plugins on node ${node}:`, ...names],
  },
  {
    ...PLAIN,
    name: 'is_enabled',
    summary: 'Exits with a non-zero code if a plugin is not enabled',
    usage: '<plugin1> [ <plugin2>] [--offline] [--online]',
    check: requirePlugins,
    banner: ({ node, arguments: names }) =>
      names.length === 1
        ? `Asking node ${node} if plugin ${names[0]} is enabled...`
        : `Asking node ${node} if plugins ${names.join(', ')} are enabled...`,
  },
  {
    ...PLAIN,
    name: 'directories',
    summary: 'Reports that there are no plugin directories, because all plugins are built in',
    usage: '[--offline] [--online]',
    arguments: [],
    banner: ({ node }) => `Listing plugin directories used by node ${node}`,
  },
]

function onlyOneOf({ options }: Invocation): UsageError | undefined {
  const isBoth = options['offline'] === true && options['online'] === true
  return isBoth ? badArgument('Cannot set both online and offline') : undefined
}

function requirePlugins(invocation: Invocation): UsageError | undefined {
  const { arguments: names, options } = invocation
  if (names.length === 0 && options['all'] !== true) return { exitCode: EXIT_USAGE, text: 'not enough arguments.' }
  return onlyOneOf(invocation)
}
