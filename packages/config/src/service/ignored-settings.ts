/** The list of the settings that the service ignored before an upgrade, and still ignores (SERVICE-2). */
import { basename, dirname } from 'node:path'
import { writeForNode } from '@warren/node-files'

const SUBJECTS = {
  node_name: 'node name',
  data_dir: 'data directory',
  cookie: 'cookie',
  enabled_plugins: 'list of plugins',
} as const
export type KeptSetting = keyof typeof SUBJECTS

export interface IgnoredSettings {
  /** Data without this file was written by a release up to 0.6.1. */
  readonly file: string
  readonly settings: readonly KeptSetting[]
  /** The file lists exactly these settings. */
  readonly isStored: boolean
}

export const IGNORED_SETTINGS_FILE = 'ignored-settings'
const HEADER = `# Warren 0.6 ignored the settings that are listed here, and they would now change the node.
# To apply a setting, delete its line and restart the service. Do not delete this file.
`

export function parseIgnoredSettings(text: string): readonly KeptSetting[] {
  const words = text.replaceAll(/#.*/g, '').toLowerCase().split(/\W+/)
  return (Object.keys(SUBJECTS) as KeptSetting[]).filter((setting) => words.includes(setting))
}

/** The data directory must exist. Rejects if the file cannot be written. */
export async function storeIgnoredSettings({ file, settings, isStored }: IgnoredSettings): Promise<void> {
  if (!isStored) await writeForNode(dirname(file), basename(file), HEADER + settings.map((one) => `${one}\n`).join(''))
}

/** `inUse` has the value with which the node continues, for each setting. */
export function ignoredSettingWarnings(
  { file, settings }: IgnoredSettings,
  inUse: Readonly<Record<KeptSetting, string>>,
): readonly string[] {
  return settings.map(
    (setting) =>
      `the configured ${SUBJECTS[setting]} is ignored, as it was before the upgrade from 0.6: the node uses ${inUse[setting]}. To apply the setting, delete the line ${setting} in ${file} and restart the service`,
  )
}
