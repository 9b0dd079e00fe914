/**
 * Finds the configuration files in the way RabbitMQ does, and reads `enabled_plugins`. Warren's plugins are built in,
 * and all but the event exchange and the protocol plugins are always on.
 */
import { basename, dirname, join, resolve } from 'node:path'
import { isList, readErlangTerm } from '../erlang/erlang-terms.ts'
import type { ConfigFile, FileSources } from '../file/config-files.ts'
import { isAbsent } from '../file/file-system.ts'
import type { Findings } from '../values/setting.ts'
import { BUILT_IN_PLUGINS, EVENT_EXCHANGE_PLUGIN, PROTOCOL_PLUGINS } from './built-in-plugins.ts'

/** Paths as the operator wrote them. Only `main` has to exist. */
interface ConfigLocations {
  readonly main: string | undefined
  /** A directory or a pattern for files that override the main file. */
  readonly additional: string | undefined
  readonly advanced: string | undefined
  /** `rabbitmq-env.conf`. */
  readonly variables: string | undefined
  readonly plugins: string | undefined
  /** Files that RabbitMQ's variables name and that do not exist. RabbitMQ starts without them. */
  readonly warnings: readonly string[]
}

/** RabbitMQ's other files are looked for only beside a main file with one of these names. */
const MAIN_FILES = ['rabbitmq.conf', 'rabbitmq.config']

/** `given`: the value of `--config`. */
export function findConfigFiles(given: string | undefined, sources: FileSources): ConfigLocations {
  const warnings: string[] = []
  const variable = (name: string): string | undefined => sources.environment[name] || undefined
  const errorOf = (file: string): string => {
    const content = sources.readFile(resolve(sources.workingDirectory, file))
    return content.ok ? '' : content.error
  }
  /** The variable may leave out the extension. A directory is the last choice: reading it refuses the start. */
  const named = (name: string, extensions: readonly string[]): string | undefined => {
    const file = variable(name)
    if (file === undefined) return undefined
    const existing = ['', ...extensions].map((extension) => file + extension).filter((one) => !isAbsent(errorOf(one)))
    const found = existing.find((one) => !errorOf(one).startsWith('EISDIR')) ?? existing[0]
    if (found === undefined) warnings.push(`${name}: ${file} does not exist`)
    return found
  }
  const main = given ?? variable('WARREN_CONFIG') ?? named('RABBITMQ_CONFIG_FILE', ['.config', '.conf'])
  const wanted = main ?? variable('RABBITMQ_CONFIG_FILE')?.replace(/\/rabbitmq$/, '$&.conf')
  const beside = (name: string): string | undefined =>
    wanted !== undefined && MAIN_FILES.includes(basename(wanted)) ? join(dirname(wanted), name) : undefined
  const namedOrBeside = (name: string, file: string, extensions: readonly string[] = []): string | undefined =>
    variable(name) === undefined ? beside(file) : (named(name, extensions) ?? variable(name))
  return {
    main,
    additional: variable('RABBITMQ_CONFIG_FILES') ?? beside('conf.d/*.conf'),
    advanced: namedOrBeside('RABBITMQ_ADVANCED_CONFIG_FILE', 'advanced.config', ['.config']),
    variables: variable('RABBITMQ_CONF_ENV_FILE') ?? beside('rabbitmq-env.conf'),
    plugins: variable('RABBITMQ_ENABLED_PLUGINS_FILE') ?? beside('enabled_plugins'),
    warnings,
  }
}

/** Returns the names in the file, and warns about a malformed file and about plugins that Warren does not have. */
export function readEnabledPlugins({ file, text }: ConfigFile, { warnings }: Findings): readonly string[] {
  if (text.split('\n').every((line) => /^\s*(?:%|$)/.test(line))) return []
  const names = readErlangTerm(text)
  if (!names.ok || !isList(names.value) || names.value.some((name) => typeof name !== 'string')) {
    const where = names.ok ? file : `${file} ${names.error}`
    warnings.push(
      `${where}. The file is ignored. Expected a list of plugins, for example [rabbitmq_management,rabbitmq_shovel].`,
    )
    return []
  }
  const known = new Set([...BUILT_IN_PLUGINS, EVENT_EXCHANGE_PLUGIN, ...PROTOCOL_PLUGINS].map(({ name }) => name))
  const absent = names.value.map(String).filter((name) => !known.has(name))
  if (absent.length > 0) warnings.push(`${file}: Warren does not have these plugins: ${absent.join(', ')}`)
  return names.value.map(String)
}
