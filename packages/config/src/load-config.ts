/** Turns flags, environment, files and defaults into one frozen `Config`. All file access goes through `ConfigSources`. */

import { join, resolve } from 'node:path'
import { fail, ok, type Result } from '@warren/kernel'
import { type DataVolume, findDataVolume } from '@warren/node-files'
import { mergeErlangSettings, readErlangFile } from './advanced/advanced-config.ts'
import { readErlangArguments } from './advanced/erlang-arguments.ts'
import { staticShovelsOf } from './advanced/static-shovels.ts'
import { type CheckRequest, parseCommandLine } from './command-line.ts'
import { assembleConfig, type Config, dataDirectoryOf, nodeNameOf } from './config.ts'
import {
  type ConfigEntry,
  type FileSources,
  matchingFiles,
  readConfigFiles,
  readOptionalFile,
} from './file/config-files.ts'
import { nodeGroupProblems } from './node-group.ts'
import { bitnamiRefusalOf } from './rabbitmq/bitnami.ts'
import { findConfigFiles, inReadingOrder, readEnabledPlugins } from './rabbitmq/config-locations.ts'
import { differencesFromRabbitmq } from './rabbitmq/differing-keys.ts'
import { rabbitmqVariables } from './rabbitmq/variables.ts'
import { settingsTable } from './schema.ts'
import { installationOf, PLUGINS_FILE } from './service/installation.ts'
import { serviceMainFiles, serviceWarnings, withServiceVariables } from './service/service-config.ts'
import {
  describeService,
  type ServiceCommand,
  type ServiceDescription,
  shortHost,
} from './service/service-description.ts'
import { SettingReader, type SettingValues } from './setting-source.ts'
import { withMetricsListener } from './settings/management-settings.ts'
import { reportUnsupported } from './unsupported-keys.ts'
import type { Findings } from './values/setting.ts'

export type { Config } from './config.ts'

export interface ConfigSources extends FileSources {
  /** Without the program's own name. */
  readonly argv: readonly string[]
  readonly hostName: string
  /** Undefined if the user has no home directory. */
  readonly homeDirectory: string | undefined
  /** The memory of the machine or container. Only relative thresholds need it. */
  readonly memoryBytes?: number
  /** As in `process.platform`. */
  readonly platform?: string
}

export interface Check extends CheckRequest {
  /** The differences from RabbitMQ that apply to the configuration, one line each. */
  readonly differences: readonly string[]
  /** The keys and variables that the files set. */
  readonly entries: readonly ConfigEntry[]
  /** The node runs in Warren's container image, which has RabbitMQ's paths. */
  readonly isImage: boolean
}

type Loaded =
  | { readonly kind: 'config'; readonly config: Config; readonly check: Check | undefined }
  | { readonly kind: 'help'; readonly text: string }
  | { readonly kind: 'version' }

/** The node does not start. Each problem is one line for the operator. */
interface ConfigRefusal {
  readonly exitCode: number
  readonly problems: readonly string[]
}

const IMAGE_LOG_DIRECTORY = '/var/log/rabbitmq'

const EXIT_USAGE = 64
const EXIT_CONFIG = 78
/** A file that is no configuration at all has a problem on every line. */
const PROBLEMS_SHOWN_MAX = 50

export function loadConfig(sources: ConfigSources): Result<Loaded, ConfigRefusal> {
  const commandLine = parseCommandLine(sources.argv, settingsTable(shortHost(sources.hostName)))
  if (!commandLine.ok) return fail({ exitCode: EXIT_USAGE, problems: [`${commandLine.error} (see --help)`] })
  if (commandLine.value.kind !== 'flags') return ok(commandLine.value)
  const findings: Findings = { problems: [], warnings: [] }
  const { config, givenKeys, ...origin } = readConfig(commandLine.value, sources, findings)
  const request = commandLine.value.check
  const check = request && { ...request, ...origin, differences: differencesFromRabbitmq(givenKeys, config.plugins) }
  if (findings.problems.length === 0) return ok({ kind: 'config', config, check })
  const problems = findings.problems.slice(0, PROBLEMS_SHOWN_MAX)
  const more = findings.problems.length - problems.length
  return fail({ exitCode: EXIT_CONFIG, problems: more > 0 ? [...problems, `and ${more} more problems`] : problems })
}

/** Reads `rabbitmq-env.conf`, which can name the other files, and then locates those. */
function locateFiles(
  command: ServiceCommand,
  service: ServiceDescription | undefined,
  given: ConfigSources,
  findings: Findings,
) {
  const configFlag = command.flags.get('configFile')
  const initial = { ...given, environment: service?.environment ?? given.environment }
  const variablesFile = findConfigFiles(configFlag, initial).variables
  const variables = rabbitmqVariables(initial, variablesFile, findings)
  const environment = service ? withServiceVariables(variables.environment, service, command) : variables.environment
  const sources = { ...given, environment }
  const located = findConfigFiles(configFlag, sources)
  findings.warnings.push(...located.warnings)

  const additional = located.additional.flatMap((pattern) => matchingFiles(pattern, sources, findings.problems))
  const hasServiceFiles = service !== undefined && command.hasServiceFlag && configFlag === undefined
  const configFiles = hasServiceFiles
    ? [...serviceMainFiles(service, located.main, sources, findings), ...additional]
    : inReadingOrder(located.main, additional, sources)
  return { variables, variablesFile, environment, located, configFiles }
}

/** Merges the keys of the files with the Erlang terms of files and variables. */
function readEntries(
  configFiles: readonly string[],
  advancedFile: string | undefined,
  fromVariables: readonly ConfigEntry[],
  sources: ConfigSources,
  findings: Findings,
) {
  const { problems } = findings
  const { entries, erlangFiles } = readConfigFiles(configFiles, sources, problems)
  const advanced = readOptionalFile(advancedFile, sources, problems)
  const fromFiles = [...erlangFiles, ...(advanced === undefined ? [] : [advanced])].flatMap((file) =>
    readErlangFile(file, problems),
  )
  const fromArguments = readErlangArguments(sources.environment, findings)
  const merged = mergeErlangSettings(
    [...fromVariables, ...entries],
    [...fromFiles, ...fromArguments.settings],
    sources,
    problems,
  )
  return { merged, cookie: fromArguments.cookie }
}

function readConfig(
  command: ServiceCommand,
  given: ConfigSources,
  findings: Findings,
): { readonly config: Config; readonly givenKeys: readonly string[] } & Pick<Check, 'entries' | 'isImage'> {
  const { problems, warnings } = findings
  const { flags } = command
  const installation = installationOf(given.environment, command.hasServiceFlag)
  const service = installation && describeService(installation, command, given)
  const { variables, variablesFile, environment, located, configFiles } = locateFiles(command, service, given, findings)
  const read = new Set(variablesFile === undefined ? [] : [resolve(given.workingDirectory, variablesFile)])
  const readFile: FileSources['readFile'] = (file) => {
    read.add(file)
    return given.readFile(file)
  }
  const sources = { ...given, environment, readFile }
  const { merged, cookie } = readEntries(configFiles, located.advanced, variables.entries, sources, findings)

  const ownHost = variables.usesLongNames ? sources.hostName : shortHost(sources.hostName)
  const reader = new SettingReader(settingsTable(ownHost), findings, (value) => merged.decrypter.decryptSecret(value))
  reader.fromFile(merged.entries)
  reader.fromEnvironment({ RABBITMQ_ERLANG_COOKIE: cookie })
  reader.fromEnvironment(sources.environment)
  reader.fromFlags(flags)
  const { homeDirectory, workingDirectory, memoryBytes = 0 } = sources
  const { tlsPort, httpsPort } = variables
  const staticShovels = staticShovelsOf(merged.shovels, problems)
  const givenValues = withMetricsListener(reader.values())
  const volume = findDataVolume(sources.environment, nodeNameOf(givenValues, ownHost))
  const values = volume === undefined ? givenValues : inVolume(givenValues, volume, problems)
  const pluginsVariable = service === undefined ? environment['RABBITMQ_ENABLED_PLUGINS'] : service.plugins
  const pluginRefusals = new Map<string, string>()
  const dependencies = {
    ownHost,
    homeDirectory,
    workingDirectory,
    memoryBytes,
    configFiles,
    staticShovels,
    ignoredKeys: [...reader.ignored.map(({ key }) => key), ...reader.unusableKeys],
    readText: textReader(sources, warnings),
    defaultLogDirectory: volume === undefined ? service?.installation.logDirectory : IMAGE_LOG_DIRECTORY,
    serviceState: {
      // The service's data directory can belong to no other node, so only a flag fixes the name.
      isNodeNamed: service === undefined ? values.nodeName !== undefined : flags.has('nodeName'),
      openSocketDirectory: installation?.socketDirectory,
      ignoredSettings: service?.ignored,
    },
    ...findPlugins(pluginsVariable, located.plugins, dataDirectoryOf(values, ownHost), sources, findings),
    pluginRefusals,
    volume: {
      rabbitmqDirectories: volume?.rabbitmqDirectories ?? [],
      sharedVolumeDirectory: givenValues.dataDirectory === undefined ? volume?.sharedVolumeDirectory : undefined,
    },
    isImage: volume !== undefined,
    bitnamiRefusal: bitnamiRefusalOf(sources),
    tlsPort,
    httpsPort,
  }
  const config = assembleConfig(values, dependencies, findings)
  reportUnsupported(reader.ignored, config, findings, pluginRefusals)
  problems.push(...nodeGroupProblems(config, sources))
  const named = [...merged.entries.map(({ value }) => value), ...flags.values(), JSON.stringify(staticShovels)]
  const used = { read, values: [...named, ...Object.values(environment).map(String)] }
  warnings.push(...serviceWarnings(service, config, used, given))
  Object.freeze(warnings)
  const entries = [...variables.fromFile, ...merged.entries]
  return { config, givenKeys: reader.givenKeys(), entries, isImage: volume !== undefined }
}

/** Reads the files without which a node can still start. */
function textReader({ readFile, workingDirectory }: FileSources, warnings: string[]) {
  return (key: string, file: string | undefined): string | undefined => {
    if (file === undefined) return undefined
    const content = readFile(resolve(workingDirectory, file))
    if (content.ok) return content.value
    warnings.push(`${key} is ignored: ${file} cannot be read: ${content.error}`)
    return undefined
  }
}

/** The volume supplies the paths that the operator has not given. */
function inVolume(values: SettingValues, volume: DataVolume, problems: string[]): SettingValues {
  const pidFile = values.pidFile ?? volume.pidFile
  if (values.dataDirectory !== undefined) return { ...values, pidFile }
  if (volume.dataDirectory.ok) return { ...values, pidFile, dataDirectory: volume.dataDirectory.value }
  problems.push(volume.dataDirectory.error)
  return values
}

/** A node without an `enabled_plugins` file in RabbitMQ's place keeps one in its data directory. */
function findPlugins(
  variable: string | undefined,
  located: string | undefined,
  dataDirectory: string,
  sources: ConfigSources,
  findings: Findings,
): Pick<Config, 'plugins' | 'pluginsFile'> {
  const fromVariable = variable?.match(/\w+/g) ?? undefined
  if (fromVariable !== undefined) return { plugins: fromVariable, pluginsFile: undefined }
  const own = sources.environment['RABBITMQ_ENABLED_PLUGINS_FILE'] || join(dataDirectory, PLUGINS_FILE)
  // An unreadable data directory is reported when the node opens it.
  const found =
    readOptionalFile(located, sources, findings.problems) ??
    (own === located ? undefined : readOptionalFile(own, sources, []))
  return {
    plugins: found === undefined ? [] : readEnabledPlugins(found, findings),
    pluginsFile: resolve(sources.workingDirectory, found?.file ?? own),
  }
}
