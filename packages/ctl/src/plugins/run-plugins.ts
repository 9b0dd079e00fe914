/** Runs the commands of rabbitmq-plugins. Without a running node, the plugins of ctl's own release are reported. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import {
  BUILT_IN_PLUGINS,
  type BuiltInPlugin,
  changePluginsFile,
  EVENT_EXCHANGE_PLUGIN,
  findConfigFile,
  PROTOCOL_PLUGINS,
  readPluginsFile,
  withDependencies,
  withDependents,
} from '@warren/config/plugins'
import type { Result } from '@warren/kernel'
import { findDataVolume } from '@warren/node-files'
import type { ControlFailure, Json } from '@warren/rpc/client'
import { factList, factText, isFacts } from '../output/facts.ts'
import type { Output } from '../output/terminal-safe.ts'
import type { LocalService } from '../run/ctl-run.ts'
import type { Invocation } from '../spec/command-spec.ts'
import { EXIT_SOFTWARE, EXIT_UNAVAILABLE } from '../spec/exit-code.ts'

interface PluginRun {
  readonly output: Output
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly version: string
  readonly service?: LocalService | undefined
  /** Sends the `plugins` command, which returns the enabled plugins and the version of the node. */
  readonly ask: (
    options: Readonly<Record<string, string | boolean>>,
  ) => Promise<Result<Json | undefined, ControlFailure>>
}

interface PluginOutcome {
  readonly exitCode: number
  readonly text: string
}

interface Installed {
  /** The enabled ones. */
  readonly plugins: readonly BuiltInPlugin[]
  /** The ones that were enabled by name. Ansible disables each of these that its task does not name. */
  readonly listed: readonly unknown[]
  readonly version: string
  readonly isRunning: boolean
}

interface Change {
  readonly enable: readonly string[]
  readonly disable: readonly string[]
}

const DISCOVERY_ADVICE =
  'Warren does not have this peer discovery backend. Remove the plugin from the command, and set ' +
  'cluster_formation.peer_discovery_backend to classic_config, dns or k8s, which are built in.'

const OPTIONAL_PLUGINS = [EVENT_EXCHANGE_PLUGIN, ...PROTOCOL_PLUGINS]
const ALL_PLUGINS = [...BUILT_IN_PLUGINS, ...OPTIONAL_PLUGINS].sort((a, b) => (a.name < b.name ? -1 : 1))

/** Returns `failure` if the node must respond and does not. The caller prints that failure. */
export async function runPlugins(
  invocation: Invocation,
  run: PluginRun,
): Promise<PluginOutcome | { readonly failure: ControlFailure }> {
  const { spec, options, arguments: names } = invocation
  const answer = options['offline'] === true ? undefined : await run.ask({})
  if (answer?.ok === false && (options['online'] === true || answer.error.kind !== 'unreachable')) {
    return { failure: answer.error }
  }
  const installed = installedBy(answer?.ok === true ? answer.value : undefined, invocation.node, run)
  const known = new Set(installed.plugins.map(({ name }) => name))
  const unknown = names.filter((name) => !known.has(name))
  switch (spec.name) {
    case 'list':
      return success(listText(invocation, installed))
    case 'directories':
      return success('There are no plugin directories: all plugins are built in')
    case 'is_enabled':
      return isEnabled(invocation, unknown, known)
    case 'disable':
      return refusalToDisable(invocation, installed) ?? change(invocation, installed, run)
    default: {
      const missing = unknown.filter((name) => !OPTIONAL_PLUGINS.some((plugin) => plugin.name === name))
      return missing.length > 0 ? notFound(missing) : change(invocation, installed, run)
    }
  }
}

/** The optional plugins that the command enables and disables. `set` leaves the cluster's event exchange enabled. */
function changeOf({ spec, options, arguments: names }: Invocation, { plugins, isRunning }: Installed): Change {
  const isSelected = (plugin: BuiltInPlugin): boolean =>
    names.includes(plugin.name) || (options['all'] === true && (isRunning || plugin !== EVENT_EXCHANGE_PLUGIN))
  const selected = OPTIONAL_PLUGINS.filter(isSelected).map(({ name }) => name)
  if (spec.name === 'disable') return { enable: [], disable: [...new Set([...selected, ...withDependents(selected)])] }
  const required = withDependencies(selected)
  const others = PROTOCOL_PLUGINS.filter((plugin) => plugins.includes(plugin) && !required.includes(plugin.name))
  return { enable: selected, disable: spec.name === 'set' ? others.map(({ name }) => name) : [] }
}

async function change(
  invocation: Invocation,
  installed: Installed,
  run: PluginRun,
): Promise<PluginOutcome | { readonly failure: ControlFailure }> {
  const { enable, disable } = changeOf(invocation, installed)
  const builtIn = unlistedBuiltIn(invocation, installed)
  if (!installed.isRunning) {
    const changed =
      enable.length + disable.length === 0 ? undefined : await changeOffline({ enable, disable }, invocation.node, run)
    if ((changed?.exitCode ?? 0) === 0) await listOffline(builtIn, invocation.node, run)
    return changed ?? success(unchanged(invocation, installed))
  }
  if (enable.length + disable.length + builtIn.length === 0) return success(unchanged(invocation, installed))
  const events = EVENT_EXCHANGE_PLUGIN.name
  // As in RabbitMQ, the command stores the list. The service cannot write a file that root has copied or replaced.
  // The event exchange is stored in the cluster's metadata, so that another node can disable it.
  const named = serviceOf(invocation.node, run)
  const service = (await named?.isRunning()) === true ? named : undefined
  const stored = await service?.changePlugins([...enable.filter((name) => name !== events), ...builtIn], disable)
  const answer = await run.ask({
    enable: [...enable, ...builtIn].join(','),
    disable: disable.join(','),
    ...([...enable, ...disable].includes(events) ? { 'event-exchange': enable.includes(events) } : {}),
  })
  if (!answer.ok) {
    const changed = stored?.ok === true ? stored.value : []
    const removed = changed.filter((name) => disable.includes(name))
    const added = changed.filter((name) => !disable.includes(name))
    await service?.changePlugins(removed, added)
    return { failure: answer.error }
  }
  const before = installed.plugins.map(({ name }) => name)
  const after = installedBy(answer.value, invocation.node, run).plugins.map(({ name }) => name)
  // The node ignores a plugin that its release lacks.
  const ignored = [...enable.filter((name) => !after.includes(name)), ...disable.filter((name) => after.includes(name))]
  if (ignored.length > 0) return notFound(ignored)
  const changes = [
    ...section(
      'enabled',
      after.filter((name) => !before.includes(name)),
    ),
    ...section(
      'disabled',
      before.filter((name) => !after.includes(name)),
    ),
  ]
  const notes = isFacts(answer.value) ? factList(answer.value, 'notes').map(String) : []
  if (changes.length === 0) return success([unchanged(invocation, installed), ...notes].join('\n'))
  return success([`Applying plugin configuration to ${invocation.node}...`, ...changes, ...notes].join('\n'))
}

/** The plugins that are always on, and that the command is the first to enable by name. */
function unlistedBuiltIn({ spec, arguments: names }: Invocation, { listed }: Installed): readonly string[] {
  if (spec.name === 'disable') return []
  return BUILT_IN_PLUGINS.map(({ name }) => name).filter((name) => names.includes(name) && !listed.includes(name))
}

/**
 * These plugins work without the file, so a file that cannot be written is no error. No file is created for them,
 * because it could hide the one in the node's data directory.
 */
async function listOffline(names: readonly string[], node: string, run: PluginRun): Promise<void> {
  const file = findPluginsFile(run, node)
  const service = serviceOf(node, run)
  if (service !== undefined) await service.changePlugins(names, [])
  else if (file !== undefined && existsSync(file)) changePluginsFile(file, names, [])
}

/** The service, if `node` is its node and ctl's own variables name no other list of plugins. */
function serviceOf(node: string, { service, environment }: PluginRun): LocalService | undefined {
  const isOverridden =
    environment['RABBITMQ_ENABLED_PLUGINS'] !== undefined || environment['RABBITMQ_ENABLED_PLUGINS_FILE']
  return service?.nodeName === node && service.pluginsFile !== undefined && !isOverridden ? service : undefined
}

/** Returns undefined if the `enabled_plugins` file needs no change. */
async function changeOffline(
  { enable, disable }: Change,
  node: string,
  run: PluginRun,
): Promise<PluginOutcome | undefined> {
  const file = findPluginsFile(run, node)
  if (file === undefined) {
    const text = `Cannot change ${[...enable, ...disable].join(', ')}: no enabled_plugins file is in use. Run this command against a running node, or set RABBITMQ_ENABLED_PLUGINS_FILE (and not RABBITMQ_ENABLED_PLUGINS) for this command and for the node.`
    return refused(`Error:\n${text}`, EXIT_UNAVAILABLE)
  }
  const changed =
    (await serviceOf(node, run)?.changePlugins(enable, disable)) ?? changePluginsFile(file, enable, disable)
  if (!changed.ok) return refused(`Error:\n${changed.error}`, EXIT_UNAVAILABLE)
  if (changed.value.length === 0) return undefined
  const removed = changed.value.filter((name) => disable.includes(name))
  return success(
    [
      ...section(
        `enabled in ${file}`,
        changed.value.filter((name) => enable.includes(name)),
      ),
      ...section(`disabled in ${file}`, removed),
      removed.includes(EVENT_EXCHANGE_PLUGIN.name)
        ? 'A cluster that already has the event exchange keeps it until this command is run against a running node.'
        : 'Offline change; changes will take effect at broker restart.',
    ].join('\n'),
  )
}

function section(verb: string, names: readonly string[]): readonly string[] {
  return names.length === 0 ? [] : [`The following plugins have been ${verb}:`, ...names.map((name) => `  ${name}`)]
}

function installedBy(value: Json | undefined, node: string, run: PluginRun): Installed {
  if (!isFacts(value)) {
    const file = findPluginsFile(run, node)
    const read = file === undefined ? undefined : readPluginsFile(file)
    const listed = read?.ok === true ? read.value : []
    const names = [...listed, ...withDependencies(listed)]
    const plugins = ALL_PLUGINS.filter((plugin) => !OPTIONAL_PLUGINS.includes(plugin) || names.includes(plugin.name))
    return { plugins, listed, version: run.version, isRunning: false }
  }
  const names = factList(value, 'plugins')
  const plugins = ALL_PLUGINS.filter(({ name }) => names.includes(name))
  return { plugins, listed: factList(value, 'listed'), version: factText(value, 'version'), isRunning: true }
}

function listText(
  { options, arguments: [pattern = ''], node, formatter, isQuiet }: Invocation,
  all: Installed,
): string {
  const matches = new RegExp(pattern)
  const showsDisabled = options['enabled'] !== true && options['implicitly-enabled'] !== true
  const plugins = ALL_PLUGINS.filter((plugin) => {
    const isShown = all.plugins.includes(plugin) || (showsDisabled && OPTIONAL_PLUGINS.includes(plugin))
    return isShown && matches.test(plugin.name) && (options['enabled'] !== true || all.listed.includes(plugin.name))
  })
  if (formatter === 'json') return JSON.stringify(listJson(plugins, all))
  if (options['minimal'] === true) return plugins.map(({ name }) => name).join('\n')
  const width = Math.max(0, ...plugins.map(({ name }) => name.length))
  const status = all.isRunning ? `* = running on ${node}` : `[failed to contact ${node} - status not shown]`
  const legend = [' Configured: E = explicitly enabled; e = implicitly enabled', ` | Status: ${status}`, ' |/']
  const lines = plugins.flatMap((plugin) => {
    const { name, description } = plugin
    const state = all.plugins.includes(plugin)
      ? `${all.listed.includes(name) ? 'E' : 'e'}${all.isRunning ? '*' : ' '}`
      : '  '
    const mark = `[${state}] ${name}`
    if (options['verbose'] !== true) return `${mark.padEnd(width + 5)} ${all.version}`
    return [mark, `     Version:     \t${all.version}`, '     Dependencies:\t[]', `     Description: \t${description}`]
  })
  return [...(isQuiet ? [] : legend), ...lines].join('\n')
}

function listJson(shown: readonly BuiltInPlugin[], { plugins, listed, version, isRunning }: Installed): Json {
  return {
    format: 'normal',
    plugins: shown.map((plugin) => {
      const enabled = !plugins.includes(plugin) ? 'not_enabled' : listed.includes(plugin.name) ? 'enabled' : 'implicit'
      const running = isRunning && enabled !== 'not_enabled'
      return { enabled, name: plugin.name, running, running_version: running ? version : null, version }
    }),
    status: isRunning ? 'running' : 'node_down',
  }
}

function isEnabled(
  { arguments: names, node }: Invocation,
  unknown: readonly string[],
  enabled: ReadonlySet<string>,
): PluginOutcome {
  const are = (some: readonly string[], what: string): string =>
    some.length === 1 ? `Plugin ${some[0]} is ${what}` : `Plugins ${some.join(', ')} are ${what}`
  if (unknown.length > 0) {
    const others = `Enabled plugins and dependencies: ${[...enabled].sort().join(', ')}`
    return refused(`Error:\n${are(unknown, 'not enabled')} on node ${node}. ${others}`, EXIT_UNAVAILABLE)
  }
  return success(`${are(names, 'enabled')} on node ${node}`)
}

function refusalToDisable({ arguments: names, options }: Invocation, installed: Installed): PluginOutcome | undefined {
  const fixed = installed.plugins.filter((plugin) => !OPTIONAL_PLUGINS.includes(plugin))
  const meant = fixed.filter(({ name }) => names.includes(name) || options['all'] === true)
  if (meant.length === 0) return undefined
  const how = meant.flatMap(({ name, portKey }) =>
    portKey === undefined ? [] : `'${portKey} = none' to close the port of ${name}`,
  )
  const advice = how.length === 0 ? '' : `. Configure ${how.join(', ')}`
  return refused(
    `Error:\n${meant.map(({ name }) => name).join(', ')}: built in and cannot be disabled${advice}`,
    EXIT_UNAVAILABLE,
  )
}

function unchanged({ node, options }: Invocation, { plugins, isRunning }: Installed): string {
  const isOffline = options['offline'] === true || !isRunning
  return [
    'The following plugins have been configured:',
    ...plugins.map(({ name }) => `  ${name}`),
    ...(isOffline ? [] : [`Applying plugin configuration to ${node}...`]),
    'Plugin configuration unchanged.',
  ].join('\n')
}

function notFound(names: readonly string[]): PluginOutcome {
  const terms = names.map((name) => `:${name}`).join(', ')
  const advice = names.some((name) => name.startsWith('rabbitmq_peer_discovery_')) ? `\n${DISCOVERY_ADVICE}` : ''
  return refused(`Error:\n{:plugins_not_found, [${terms}]}${advice}`, EXIT_SOFTWARE)
}

function success(text: string): PluginOutcome {
  return { exitCode: 0, text }
}

function refused(text: string, exitCode: number): PluginOutcome {
  return { exitCode, text }
}

/**
 * The `enabled_plugins` file that a node with this environment reads when it starts; undefined if it reads none. Image
 * builds change it without a running node.
 */
function findPluginsFile(run: PluginRun, node: string): string | undefined {
  const { environment } = run
  const service = serviceOf(node, run)
  if (service !== undefined) return service.pluginsFile
  if (environment['RABBITMQ_ENABLED_PLUGINS'] !== undefined) return undefined // It overrides the file.
  if (environment['RABBITMQ_ENABLED_PLUGINS_FILE']) return environment['RABBITMQ_ENABLED_PLUGINS_FILE']
  const located = findConfigFile('enabled_plugins', environment)
  if (located === undefined || existsSync(located)) return located

  // A new file in RabbitMQ's place would hide the one that the node keeps in its data directory.
  const inVolume = findDataVolume(environment, node)?.dataDirectory
  const directory = environment['WARREN_DATA_DIR'] || (inVolume?.ok ? inVolume.value : undefined)
  const own = directory === undefined ? undefined : join(directory, 'enabled_plugins')
  return own !== undefined && existsSync(own) ? own : located
}
