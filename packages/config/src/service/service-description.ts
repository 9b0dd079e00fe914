/**
 * Derives the name and the files of the service's node from its installation, flags and variables. The node, its
 * configuration check and ctl all use this result. It imports little, because ctl loads it at every start.
 *
 * SERVICE-1 Flags override variables, which override `rabbitmq-env.conf`, which overrides the installation's paths.
 * SERVICE-2 An upgrade changes neither the node's name, nor its data directory, cookie or plugins. An older unit's
 * flags overrode the variables, and the files beside the main file were not read. The first start on such data lists
 * the settings that would now change one of the four. They stay ignored until the operator removes them from the list.
 */
import { dirname, join, resolve } from 'node:path'
import type { FileSources } from '../file/config-files.ts'
import { isAbsent } from '../file/file-system.ts'
import { parsePluginList } from '../rabbitmq/built-in-plugins.ts'
import { configDirectories, fileIn } from '../rabbitmq/config-directory.ts'
import { readShellVariables } from '../rabbitmq/shell-variables.ts'
import {
  IGNORED_SETTINGS_FILE,
  type IgnoredSettings,
  KEPT_SETTINGS,
  type KeptSetting,
  parseIgnoredSettings,
} from './formats/ignored-settings.ts'
import { type Environment, type Installation, PLUGINS_FILE } from './installation.ts'

export interface ServiceSources extends FileSources {
  readonly hostName: string
  readonly homeDirectory: string | undefined
}

export interface ServiceCommand {
  /** Without `--service`, the command line is an operator's own, and keeps the defaults of a node started by hand. */
  readonly hasServiceFlag: boolean
  /** The value of each flag, by the field of its setting. */
  readonly flags: ReadonlyMap<string, string>
}

interface NodeFiles {
  readonly nodeName: string
  readonly usesLongNames: boolean
  readonly dataDirectory: string
  readonly cookieFile: string
  /** `RABBITMQ_ERLANG_COOKIE`, unless a named cookie file overrides that variable. */
  readonly cookie: string | undefined
  readonly pluginsFile: string
  /** `RABBITMQ_ENABLED_PLUGINS`, which overrides the file. */
  readonly plugins: string | undefined
}

export interface ServiceDescription extends NodeFiles {
  readonly installation: Installation
  /** The variables with which the node finds its configuration files. */
  readonly environment: Environment
  readonly ignored: IgnoredSettings
}

const IDENTITY_FILE = 'node.json'

/** Undefined if the operator's own command line has a main file in another directory, or none. */
export function describeService(
  installation: Installation,
  command: ServiceCommand,
  sources: ServiceSources,
): ServiceDescription | undefined {
  const main = mainFileOf(command, sources.environment)
  const isBeside = main !== undefined && dirname(absolute(main, sources)) === installation.configDirectory
  if (!command.hasServiceFlag && !isBeside) return undefined

  const configDirectory = sources.environment['WARREN_CONFIG_DIR'] || installation.configDirectory
  const environment = { ...sources.environment, WARREN_CONFIG_DIR: configDirectory }
  const configured = nodeFilesOf(command, { ...sources, environment }, installation)
  const former = nodeFilesOf(formerCommandOf(command, installation, sources), sources)
  const ignored = ignoredSettingsOf(former, configured, sources)

  const from = (setting: KeptSetting): NodeFiles => (ignored.settings.includes(setting) ? former : configured)
  const { dataDirectory } = from('data_dir')
  // The list in the data directory is the last choice, so it moves with that directory.
  const isListInData = from('enabled_plugins').pluginsFile === join(configured.dataDirectory, PLUGINS_FILE)
  return {
    installation,
    environment,
    ignored,
    nodeName: from('node_name').nodeName,
    usesLongNames: from('node_name').usesLongNames,
    dataDirectory,
    cookieFile: from('cookie').cookieFile,
    cookie: from('cookie').cookie,
    pluginsFile: isListInData ? join(dataDirectory, PLUGINS_FILE) : from('enabled_plugins').pluginsFile,
    plugins: from('enabled_plugins').plugins,
  }
}

/** SERVICE-1. Without `installation`, the result is that of a node started by hand. */
export function nodeFilesOf(command: ServiceCommand, sources: ServiceSources, installation?: Installation): NodeFiles {
  const { environment, hostName } = sources
  const directories = configDirectories(mainFileOf(command, environment), environment)
  const standard = (name: string): string | undefined => fileIn(directories, name, (file) => exists(file, sources))
  const variable = variablesOf(environment['RABBITMQ_CONF_ENV_FILE'] || standard('rabbitmq-env.conf'), sources)
  const given = (field: string, name: string): string | undefined =>
    command.flags.get(field) ?? (environment[name] || undefined)
  const defaults = command.hasServiceFlag ? installation : undefined

  const usesLongNames = /^(?:1|yes|true)$/i.test(variable('USE_LONGNAME')?.trim() ?? '')
  const name = given('nodeName', 'WARREN_NAME') ?? variable('NODENAME') ?? 'rabbit'
  const host = usesLongNames ? hostName : shortHost(hostName)
  const nodeName = /@./.test(name) ? name : `${name.replace(/@$/, '')}@${host}`
  const dataDirectory = given('dataDirectory', 'WARREN_DATA_DIR') ?? defaults?.dataDirectory ?? `.warren/${nodeName}`
  const namedCookieFile = given('cookieFile', 'WARREN_COOKIE_FILE') ?? variable('COOKIE_FILE') ?? defaults?.cookieFile

  // A new list is created beside the configuration, where it survives the loss of the data directory.
  const [beside, inData] = [standard(PLUGINS_FILE), join(dataDirectory, PLUGINS_FILE)]
  const existing = [beside, inData].find((file) => file !== undefined && exists(file, sources))
  const pluginsFile = variable('ENABLED_PLUGINS_FILE') ?? existing ?? (defaults && beside) ?? inData
  return {
    nodeName,
    usesLongNames,
    dataDirectory: absolute(dataDirectory, sources),
    cookieFile: absolute(namedCookieFile ?? join(sources.homeDirectory ?? '', '.erlang.cookie'), sources),
    cookie: namedCookieFile === undefined ? variable('ERLANG_COOKIE') : undefined,
    pluginsFile: absolute(pluginsFile, sources),
    plugins: variable('ENABLED_PLUGINS'),
  }
}

/** The flags that an older unit had in place of `--service`. */
function formerCommandOf(
  command: ServiceCommand,
  installation: Installation,
  { hostName }: ServiceSources,
): ServiceCommand {
  if (!command.hasServiceFlag) return command
  const { dataDirectory, cookieFile, mainFile: configFile } = installation
  const former = { nodeName: `rabbit@${shortHost(hostName)}`, dataDirectory, cookieFile, configFile }
  return { hasServiceFlag: false, flags: new Map([...Object.entries(former), ...command.flags]) }
}

/**
 * The settings that an older service ignored, and that would now change the node's name, directory, cookie or plugins.
 */
function ignoredSettingsOf(former: NodeFiles, configured: NodeFiles, sources: ServiceSources): IgnoredSettings {
  const has = ({ dataDirectory }: NodeFiles, name: string): boolean => exists(join(dataDirectory, name), sources)
  // If this release has run only in the configured directory, the data in the other one was abandoned before the upgrade.
  const isAbandoned = has(configured, IGNORED_SETTINGS_FILE) && !has(former, IGNORED_SETTINGS_FILE)
  const hasFormerData = has(former, IDENTITY_FILE) && !isAbandoned
  const { dataDirectory } = hasFormerData ? former : configured
  const identity = sources.readFile(join(dataDirectory, IDENTITY_FILE))
  const file = join(dataDirectory, IGNORED_SETTINGS_FILE)
  const text = sources.readFile(file)
  const stored = text.ok ? parseIgnoredSettings(text.value) : undefined

  // A node that has the configured name already keeps it, for example after the restore of a backup.
  const hasName = identity.ok && storedNameOf(identity.value) === configured.nodeName
  const changes: Record<KeptSetting, boolean> = {
    node_name: former.nodeName !== configured.nodeName && !hasName,
    data_dir: former.dataDirectory !== configured.dataDirectory && hasFormerData,
    cookie: former.cookieFile !== configured.cookieFile || former.cookie !== configured.cookie,
    enabled_plugins: pluginsOf(former, sources) !== pluginsOf(configured, sources),
  }
  const listed = stored ?? (hasFormerData ? KEPT_SETTINGS : [])
  const settings = KEPT_SETTINGS.filter((setting) => changes[setting] && listed.includes(setting))
  return {
    file,
    settings,
    isStored: stored?.length === settings.length,
    isPending: hasFormerData && stored === undefined,
  }
}

function storedNameOf(identity: string): unknown {
  try {
    return (JSON.parse(identity) as { readonly name?: unknown }).name
  } catch {
    return undefined // The node reports a damaged identity when it starts.
  }
}

/** The enabled plugins, in a form that does not depend on their order or on comments. A malformed list equals no other. */
function pluginsOf({ plugins, pluginsFile }: NodeFiles, sources: ServiceSources): string {
  const content = sources.readFile(pluginsFile)
  const text = content.ok ? content.value : ''
  const names = plugins?.match(/\w+/g) ?? parsePluginList(text)
  return names === undefined ? text : [...new Set(names)].sort().join()
}

/** Returns a function that looks up one of RabbitMQ's variables by its name without the prefix. */
function variablesOf(file: string | undefined, sources: ServiceSources): (name: string) => string | undefined {
  const { environment, hostName } = sources
  const content = file === undefined ? undefined : sources.readFile(absolute(file, sources))
  const text = content?.ok === true ? content.value : ''
  const { values } = readShellVariables(text, { HOSTNAME: hostName, ...environment }, hostName)
  return (name) => {
    const last = [...values].findLast(([key]) => key === name || key === `RABBITMQ_${name}`)
    return environment[`RABBITMQ_${name}`] || last?.[1] || undefined
  }
}

function mainFileOf({ flags }: ServiceCommand, environment: Environment): string | undefined {
  return flags.get('configFile') ?? (environment['WARREN_CONFIG'] || environment['RABBITMQ_CONFIG_FILE'] || undefined)
}

/** The host name up to the first dot. */
export function shortHost(hostName: string): string {
  return hostName.split('.')[0] ?? hostName
}

function exists(file: string, sources: ServiceSources): boolean {
  return !isAbsent(sources.readFile(absolute(file, sources)))
}

function absolute(path: string, { workingDirectory }: ServiceSources): string {
  return resolve(workingDirectory, path)
}
