/** Decides at startup whether the node needs the larger thread pool of streams, which makes each sync slower. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { additionalNodeConfig, type Config } from '@warren/config'
import { groupFolderNumbers } from '../node/group/group-folders.ts'
import { EnabledPlugins } from '../settings/enabled-plugins.ts'

/** Whether a stream listener is enabled, or the data directory holds a stream. */
export function usesStreams(config: Config): boolean {
  if (new EnabledPlugins(config).listeners.some(({ protocol }) => protocol === 'stream')) return true
  try {
    const additional = groupFolderNumbers(config.dataDirectory).map((number) => additionalNodeConfig(config, number))
    return [config, ...additional].some(({ dataDirectory }) =>
      readdirSync(join(dataDirectory, 'streams'), { withFileTypes: true }).some((entry) => !entry.isFile()),
    )
  } catch {
    return false // The directory is new, or unreadable. The start reports the latter.
  }
}
