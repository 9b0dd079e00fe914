/** What the commands of rabbitmq-plugins answer. The node is asked what it has; where none runs, this release speaks for it. */
import { BUILT_IN_PLUGINS, type BuiltInPlugin, type Result } from '@warren/kernel'
import type { ControlFailure, Json } from '@warren/rpc/client'
import type { Invocation } from '../commands/command-spec.ts'
import { factList, factText, isFacts } from '../output/facts.ts'
import type { Output } from '../result-writer.ts'

export interface PluginRun {
  readonly output: Output
  readonly version: string
  /** Names and release, as the node says them. */
  readonly ask: () => Promise<Result<Json | undefined, ControlFailure>>
}

export interface PluginOutcome {
  readonly exitCode: number
  readonly text: string
  readonly isError: boolean
}

interface Installed {
  readonly plugins: readonly BuiltInPlugin[]
  readonly version: string
  readonly isRunning: boolean
}

const EXIT_UNAVAILABLE = 69
const EXIT_SOFTWARE = 70

/** Undefined: the node has to answer, and does not; the failure is the caller's to show. */
export async function runPlugins(
  invocation: Invocation,
  run: PluginRun,
): Promise<PluginOutcome | { readonly failure: ControlFailure }> {
  const { spec, options, arguments: names } = invocation
  const answer = options['offline'] === true ? undefined : await run.ask()
  if (answer?.ok === false && (options['online'] === true || answer.error.kind !== 'unreachable')) {
    return { failure: answer.error }
  }
  const installed = installedBy(answer?.ok === true ? answer.value : undefined, run.version)
  const known = new Set(installed.plugins.map(({ name }) => name))
  const unknown = names.filter((name) => !known.has(name))
  switch (spec.name) {
    case 'list':
      return said(listText(invocation, installed))
    case 'directories':
      return said('There are no plugin directories: all plugins are built in')
    case 'is_enabled':
      return isEnabled(invocation, unknown, known)
    case 'disable':
      return disable(invocation, installed)
    default:
      return unknown.length > 0 ? notFound(unknown) : said(unchanged(invocation, installed))
  }
}

function installedBy(value: Json | undefined, version: string): Installed {
  if (!isFacts(value)) return { plugins: BUILT_IN_PLUGINS, version, isRunning: false }
  const names = factList(value, 'plugins')
  const plugins = BUILT_IN_PLUGINS.filter(({ name }) => names.includes(name))
  return { plugins, version: factText(value, 'version'), isRunning: true }
}

function listText(
  { options, arguments: [pattern = ''], node, formatter, isQuiet }: Invocation,
  all: Installed,
): string {
  const matches = new RegExp(pattern)
  const plugins = all.plugins.filter(({ name, isImplicit }) => {
    return matches.test(name) && !(options['enabled'] === true && isImplicit)
  })
  if (formatter === 'json') return JSON.stringify(listJson(plugins, all))
  if (options['minimal'] === true) return plugins.map(({ name }) => name).join('\n')
  const width = Math.max(0, ...plugins.map(({ name }) => name.length))
  const status = all.isRunning ? `* = running on ${node}` : `[failed to contact ${node} - status not shown]`
  const legend = [' Configured: E = explicitly enabled; e = implicitly enabled', ` | Status: ${status}`, ' |/']
  const lines = plugins.flatMap(({ name, isImplicit, description }) => {
    const mark = `[${isImplicit ? 'e' : 'E'}${all.isRunning ? '*' : ' '}] ${name}`
    if (options['verbose'] !== true) return `${mark.padEnd(width + 5)} ${all.version}`
    return [mark, `     Version:     \t${all.version}`, '     Dependencies:\t[]', `     Description: \t${description}`]
  })
  return [...(isQuiet ? [] : legend), ...lines].join('\n')
}

function listJson(plugins: readonly BuiltInPlugin[], { version, isRunning }: Installed): Json {
  return {
    format: 'normal',
    plugins: plugins.map(({ name, isImplicit }) => ({
      ...{ enabled: isImplicit ? 'implicit' : 'enabled', name, running: isRunning },
      ...{ running_version: isRunning ? version : null, version },
    })),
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
  return said(`${are(names, 'enabled')} on node ${node}`)
}

function disable(invocation: Invocation, installed: Installed): PluginOutcome {
  const { arguments: names, options } = invocation
  const meant = installed.plugins.filter(({ name }) => names.includes(name) || options['all'] === true)
  if (meant.length === 0) return said(unchanged(invocation, installed))
  const how = meant.flatMap(({ name, portKey }) => (portKey === undefined ? [] : `${portKey} = none closes ${name}`))
  const advice = how.length === 0 ? '' : `; in the configuration ${how.join(', ')}`
  return refused(`Error:\n${meant.map(({ name }) => name).join(', ')}: built in${advice}`, EXIT_UNAVAILABLE)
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
  return refused(`Error:\n{:plugins_not_found, [${terms}]}`, EXIT_SOFTWARE)
}

function said(text: string): PluginOutcome {
  return { exitCode: 0, text, isError: false }
}

function refused(text: string, exitCode: number): PluginOutcome {
  return { exitCode, text, isError: true }
}
