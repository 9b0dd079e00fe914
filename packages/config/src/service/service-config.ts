/** Applies the description of the service to the loading of a configuration. */
import { dirname, join, resolve } from 'node:path'
import type { FileSources } from '../file/config-files.ts'
import { isAbsent } from '../file/file-system.ts'
import { parsePluginList } from '../rabbitmq/built-in-plugins.ts'
import type { Findings } from '../values/setting.ts'
import { ignoredSettingWarnings } from './formats/ignored-settings.ts'
import { type Environment, installationIn, PLUGINS_FILE } from './installation.ts'
import type { ServiceCommand, ServiceDescription } from './service-description.ts'

/** `warren@.service` reads this file. */
const TEMPLATE_FILE = 'nodes.conf'
const FILES_SHOWN_MAX = 50

/** Replaces the variables that the description has already evaluated. */
export function withServiceVariables(
  environment: Environment,
  service: ServiceDescription,
  { hasServiceFlag }: ServiceCommand,
): Environment {
  const { settings: ignored } = service.ignored
  return {
    ...environment,
    ...(ignored.includes('node_name') && { WARREN_NAME: service.nodeName }),
    WARREN_DATA_DIR: service.dataDirectory,
    // A named cookie file overrides RABBITMQ_ERLANG_COOKIE, which the default file of a node does not.
    ...((hasServiceFlag || ignored.includes('cookie')) && { WARREN_COOKIE_FILE: service.cookieFile }),
    RABBITMQ_ENABLED_PLUGINS_FILE: service.plugins === undefined ? service.pluginsFile : undefined,
  }
}

/**
 * The main files of a node with `--service` and without `--config`, in reading order: `warren.conf`, and `located`,
 * which is `rabbitmq.conf` or the file that a variable names. A missing file prevents the start unless the other one
 * replaces it, because the defaults open every listener to the network.
 */
export function serviceMainFiles(
  { installation: { mainFile } }: ServiceDescription,
  located: string | undefined,
  sources: FileSources,
  { problems }: Findings,
): readonly string[] {
  const named = sources.environment['RABBITMQ_CONFIG_FILE']
  if (located === undefined && named)
    problems.push(`RABBITMQ_CONFIG_FILE: ${named} does not exist. Correct or remove the variable`)
  if (located === undefined || resolve(sources.workingDirectory, located) === mainFile) return [mainFile]
  return isAbsent(sources.readFile(mainFile)) ? [located] : [mainFile, located]
}

/** The parts of the loaded configuration on which the warnings depend. */
interface Loaded {
  readonly configFiles: readonly string[]
  readonly cookie: string | undefined
  readonly cookieFile: string
  readonly isCookieFileNamed: boolean
}

interface UsedFiles {
  /** The absolute paths of the files that the configuration was read from. */
  readonly read: ReadonlySet<string>
  /** The values of the settings, which name certificates, definitions and other files. */
  readonly values: readonly string[]
}

/** Names the settings and the files that have no effect. */
export function serviceWarnings(
  service: ServiceDescription | undefined,
  config: Loaded,
  used: UsedFiles,
  sources: FileSources,
): readonly string[] {
  if (service === undefined) return templateWarnings(config, used, sources)
  const { configDirectory } = service.installation
  const unread = unreadFiles(configDirectory, used, sources).filter(
    (file) => file !== join(configDirectory, TEMPLATE_FILE),
  )
  const hasFragment = unread.some((file) => dirname(file) !== configDirectory)
  return [
    ...ignoredSettingWarnings(service.ignored, {
      node_name: service.nodeName,
      data_dir: service.dataDirectory,
      cookie: service.cookieFile,
      enabled_plugins: service.plugins ?? service.pluginsFile,
    }),
    ...cookieWarnings(config, sources),
    ...unreadWarnings(unread, hasFragment ? '. The name of a file in conf.d must end in .conf' : ''),
  ]
}

/** The nodes of `warren@.service` do not read the files beside their main file. Every installation creates two of them. */
function templateWarnings({ configFiles }: Loaded, used: UsedFiles, sources: FileSources): readonly string[] {
  const { configDirectory, mainFile } = installationIn('/')
  if (!configFiles.includes(join(configDirectory, TEMPLATE_FILE))) return []
  const pluginsFile = join(configDirectory, PLUGINS_FILE)
  const plugins = sources.readFile(pluginsFile)
  const hasNoPlugins = plugins.ok && parsePluginList(plugins.value)?.length === 0
  const unread = unreadFiles(configDirectory, used, sources).filter(
    (file) => file !== mainFile && !(file === pluginsFile && hasNoPlugins),
  )
  return unreadWarnings(
    unread,
    `. A node of warren@.service reads only ${TEMPLATE_FILE} and the files that it includes`,
  )
}

/** The first start creates a random cookie, so a variable that the operator adds later would go unnoticed. */
function cookieWarnings({ cookie, cookieFile, isCookieFileNamed }: Loaded, sources: FileSources): readonly string[] {
  if (cookie === undefined || !isCookieFileNamed) return []
  const stored = sources.readFile(cookieFile)
  if (!stored.ok || stored.value.trim() === cookie.trim()) return []
  return [
    `RABBITMQ_ERLANG_COOKIE is ignored, because ${cookieFile} contains another cookie. To apply the variable, delete that file and restart the service`,
  ]
}

function unreadFiles(configDirectory: string, { read, values }: UsedFiles, sources: FileSources): readonly string[] {
  return [configDirectory, join(configDirectory, 'conf.d')]
    .flatMap((directory) => visibleFiles(directory, sources))
    .filter((file) => !read.has(file) && !values.some((value) => value.includes(file)))
    .sort()
}

function unreadWarnings(unread: readonly string[], advice: string): readonly string[] {
  if (unread.length === 0) return []
  const more = unread.length > FILES_SHOWN_MAX ? `, and ${unread.length - FILES_SHOWN_MAX} more` : ''
  const names = unread.slice(0, FILES_SHOWN_MAX).join(', ')
  return [`these files are not read, and no setting names them: ${names}${more}${advice}`]
}

function visibleFiles(directory: string, sources: FileSources): readonly string[] {
  const names = sources.listDirectory?.(directory)
  if (names?.ok !== true) return []
  const files = names.value.filter((name) => !name.startsWith('.')).map((name) => join(directory, name))
  // The list includes symbolic links to directories.
  return files.filter((file) => sources.listDirectory?.(file).ok !== true)
}
