/**
 * Finds the configuration files in the way RabbitMQ does, and reads `enabled_plugins`. Warren's plugins are built in,
 * and all but the event exchange and the protocol plugins are always on.
 */
import { basename, dirname, join, resolve } from 'node:path'
import { isList, readErlangTerm } from '../erlang/erlang-terms.ts'
import type { ConfigFile, FileSources } from '../file/config-files.ts'
import { type FileResult, isAbsent } from '../file/file-system.ts'
import type { Findings } from '../values/setting.ts'
import { BUILT_IN_PLUGINS, EVENT_EXCHANGE_PLUGIN, PROTOCOL_PLUGINS } from './built-in-plugins.ts'
import { configDirectories, fileIn } from './config-directory.ts'

/** Paths as the operator wrote them. Only `main` has to exist. */
interface ConfigLocations {
  readonly main: string | undefined
  /** Directories or patterns for files that override the main file. */
  readonly additional: readonly string[]
  readonly advanced: string | undefined
  /** `rabbitmq-env.conf`. */
  readonly variables: string | undefined
  readonly plugins: string | undefined
  /** Files that another file hides, or that RabbitMQ's variables name and that do not exist. RabbitMQ starts anyway. */
  readonly warnings: readonly string[]
}

/** As in RabbitMQ, a file in the classic format takes precedence. */
const MAIN_EXTENSIONS = ['.config', '.conf']
/** The file with which the container image lets guest connect from other hosts. */
const IMAGE_DEFAULTS = '10-defaults.conf'
const IMAGE_GUEST_LINE = /^loopback_users\.guest = private$/m

/** `given`: the value of `--config`. */
export function findConfigFiles(given: string | undefined, sources: FileSources): ConfigLocations {
  const warnings: string[] = []
  const variable = (name: string): string | undefined => sources.environment[name] || undefined
  const read = (file: string): FileResult<string> => sources.readFile(resolve(sources.workingDirectory, file))
  const exists = (file: string): boolean => !isAbsent(read(file))
  /** The path may leave out the extension. A directory is the last choice: reading it refuses the start. */
  const completed = (file: string, extensions: readonly string[]): string | undefined => {
    const existing = extensions.map((extension) => file + extension).filter(exists)
    const [first, ...ignored] = existing.filter((one) => read(one).code !== 'EISDIR')
    for (const other of ignored) warnings.push(`${other} is ignored, because ${first} exists`)
    return first ?? existing[0]
  }
  const named = (name: string, extensions: readonly string[]): string | undefined => {
    const file = variable(name)
    if (file === undefined) return undefined
    const found = completed(file, ['', ...extensions])
    if (found === undefined) warnings.push(`${name}: ${file} does not exist`)
    return found
  }
  const unnamed = (): string | undefined => {
    const directory = variable('RABBITMQ_CONFIG_FILE') === undefined ? variable('WARREN_CONFIG_DIR') : undefined
    return directory === undefined ? undefined : completed(join(directory, 'rabbitmq'), MAIN_EXTENSIONS)
  }

  const main = given ?? variable('WARREN_CONFIG') ?? named('RABBITMQ_CONFIG_FILE', MAIN_EXTENSIONS) ?? unnamed()
  const directories = configDirectories(main ?? variable('RABBITMQ_CONFIG_FILE'), sources.environment)
  const standard = (name: string): string | undefined => fileIn(directories, name, exists)
  const additional = variable('RABBITMQ_CONFIG_FILES')
  const advanced = variable('RABBITMQ_ADVANCED_CONFIG_FILE')
  return {
    main,
    additional: additional === undefined ? directories.map((one) => join(one, 'conf.d/*.conf')) : [additional],
    advanced:
      advanced === undefined
        ? standard('advanced.config')
        : (named('RABBITMQ_ADVANCED_CONFIG_FILE', ['.config']) ?? advanced),
    variables: variable('RABBITMQ_CONF_ENV_FILE') ?? standard('rabbitmq-env.conf'),
    plugins: variable('RABBITMQ_ENABLED_PLUGINS_FILE') ?? standard('enabled_plugins'),
    warnings,
  }
}

/**
 * Later files override earlier ones, so `conf.d` overrides the main file, as in RabbitMQ. The image's limit on guest is only a
 * default, and so is any file of that name beside a main file in another directory.
 */
export function inReadingOrder(
  main: string | undefined,
  additional: readonly string[],
  sources: FileSources,
): readonly string[] {
  if (main === undefined) return additional
  const limitsGuest = (file: string): boolean => {
    const text = sources.readFile(resolve(sources.workingDirectory, file))
    return text.ok && IMAGE_GUEST_LINE.test(text.value)
  }
  const isOverridden = (file: string): boolean =>
    basename(file) === IMAGE_DEFAULTS && (dirname(dirname(file)) !== dirname(main) || limitsGuest(file))
  return [...additional.filter(isOverridden), main, ...additional.filter((file) => !isOverridden(file))]
}

/** Returns the names in the file, and warns about a malformed file and about plugins that Warren does not have. */
export function readEnabledPlugins({ file, text }: ConfigFile, { warnings }: Findings): readonly string[] {
  if (text.split(/[\r\n]/).every((line) => /^\s*(?:%|$)/.test(line))) return []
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
