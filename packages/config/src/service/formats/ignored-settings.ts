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

export const KEPT_SETTINGS = Object.keys(SUBJECTS) as readonly KeptSetting[]

export interface IgnoredSettings {
  /** Data without this file was written by a release up to 0.6.1. */
  readonly file: string
  readonly settings: readonly KeptSetting[]
  /** The file lists exactly these settings. */
  readonly isStored: boolean
  /** The data is that of 0.6, and this release has not started on it yet. */
  readonly isPending: boolean
}

export const IGNORED_SETTINGS_FILE = 'ignored-settings'
const HEADER = `# Warren 0.6 ignored the settings that are listed here, and they would now change the node.
# To apply a setting, delete its line and restart the service. Do not delete this file.
`

export function parseIgnoredSettings(text: string): readonly KeptSetting[] {
  const words = text.replaceAll(/#.*/g, '').toLowerCase().split(/\W+/)
  return KEPT_SETTINGS.filter((setting) => words.includes(setting))
}

/** The data directory must exist. Rejects if the file cannot be written. */
export async function storeIgnoredSettings({ file, settings, isStored }: IgnoredSettings): Promise<void> {
  if (!isStored) await writeForNode(dirname(file), basename(file), HEADER + settings.map((one) => `${one}\n`).join(''))
}

/**
 * Called before ctl changes the list of plugins, which the first start would otherwise take for a setting that 0.6
 * ignored. ctl may not know the unit's variables, so it lists all other settings, and the node removes those without effect.
 */
export async function settlePluginsFile(ignored: IgnoredSettings): Promise<void> {
  if (!ignored.isPending) return
  const settings = KEPT_SETTINGS.filter(
    (setting) => setting !== 'enabled_plugins' || ignored.settings.includes(setting),
  )
  await storeIgnoredSettings({ ...ignored, settings })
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
