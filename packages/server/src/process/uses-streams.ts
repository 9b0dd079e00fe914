/** Decides at startup whether the node needs the larger thread pool of streams, which makes each sync slower. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { Config } from '@warren/config'
import { EnabledPlugins } from '../settings/enabled-plugins.ts'

/** Whether a stream listener is enabled, or the data directory holds a stream. */
export function usesStreams(config: Config): boolean {
  if (new EnabledPlugins(config).listeners.some(({ protocol }) => protocol === 'stream')) return true
  try {
    return readdirSync(join(config.dataDirectory, 'streams')).length > 0
  } catch {
    return false // The directory is new, or unreadable. The start reports the latter.
  }
}
