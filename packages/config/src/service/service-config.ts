/** Applies the description of the service to the loading of a configuration. */
import { dirname, join, resolve } from 'node:path'
import type { FileSources } from '../file/config-files.ts'
import { isAbsent } from '../file/file-system.ts'
import type { Findings } from '../values/setting.ts'
import { ignoredSettingWarnings } from './ignored-settings.ts'
import type { Environment } from './installation.ts'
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

interface UsedFiles {
  /** The absolute paths of the files that the configuration was read from. */
  readonly read: ReadonlySet<string>
  /** The values of the settings, which name certificates, definitions and other files. */
  readonly values: readonly string[]
}

/** Names the settings and the files that have no effect. */
export function serviceWarnings(service: ServiceDescription, used: UsedFiles, sources: FileSources): readonly string[] {
  const warnings = ignoredSettingWarnings(service.ignored, {
    node_name: service.nodeName,
    data_dir: service.dataDirectory,
    cookie: service.cookieFile,
    enabled_plugins: service.plugins ?? service.pluginsFile,
  })
  const { configDirectory } = service.installation
  const isUsed = (file: string): boolean =>
    used.read.has(file) ||
    file === join(configDirectory, TEMPLATE_FILE) ||
    used.values.some((value) => value.includes(file))
  const unread = [configDirectory, join(configDirectory, 'conf.d')]
    .flatMap((directory) => visibleFiles(directory, sources))
    .filter((file) => !isUsed(file))
  if (unread.length === 0) return warnings

  const more = unread.length > FILES_SHOWN_MAX ? `, and ${unread.length - FILES_SHOWN_MAX} more` : ''
  const hasFragment = unread.some((file) => dirname(file) !== configDirectory)
  const advice = hasFragment ? '. The name of a file in conf.d must end in .conf' : ''
  const names = unread.slice(0, FILES_SHOWN_MAX).join(', ')
  return [...warnings, `these files are not read, and no setting names them: ${names}${more}${advice}`]
}

function visibleFiles(directory: string, sources: FileSources): readonly string[] {
  const names = sources.listDirectory?.(directory)
  if (names?.ok !== true) return []
  const files = names.value.filter((name) => !name.startsWith('.')).map((name) => join(directory, name))
  // The list includes symbolic links to directories.
  return files.filter((file) => sources.listDirectory?.(file).ok !== true).sort()
}
