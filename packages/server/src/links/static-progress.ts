/** Stores the stream positions of this node's static shovels, which the metadata does not know. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { type Disk, errorMessage, type Log } from '@warren/kernel'
import type { StaticProgress } from '@warren/shovel'

const STATIC_PROGRESS_FILE = 'static-shovels.json'
const VERSION = 1

export interface StaticProgressFile extends StaticProgress {
  /** Resolves when every earlier `set` has been written or has failed. */
  written(): Promise<void>
}

/** Forgets the shovels that are not in `names`. A failed write is repeated by the shovel's next report. */
export function openStaticProgress(
  directory: string,
  disk: Pick<Disk, 'replaceFile'>,
  names: readonly string[],
  log: Log,
): StaticProgressFile {
  const file = join(directory, STATIC_PROGRESS_FILE)
  let values = new Map<string, string>()
  // The changes that arrive during a write share the next one.
  const changes = new Map<string, string>()
  let lastWrite = Promise.resolve()
  const write = async (): Promise<void> => {
    const next = new Map([...values, ...changes])
    changes.clear()
    try {
      await disk.replaceFile(
        STATIC_PROGRESS_FILE,
        Buffer.from(JSON.stringify({ version: VERSION, progress: [...next] })),
      )
      values = next
    } catch (error) {
      log.warn('stream positions not stored: static shovels may repeat messages', { file, reason: errorMessage(error) })
    }
  }
  try {
    if (existsSync(file)) values = readProgress(file)
  } catch (error) {
    log.error('stream positions not readable: static shovels may skip messages', { file, reason: errorMessage(error) })
  }
  const configured = new Map([...values].filter(([name]) => names.includes(name)))
  if (configured.size < values.size) {
    values = configured
    lastWrite = write()
  }
  return {
    get: (name) => values.get(name),
    set(name, value, settled) {
      if (changes.size === 0) lastWrite = lastWrite.then(write)
      changes.set(name, value)
      void lastWrite.then(settled)
    },
    written: () => lastWrite,
  }
}

function readProgress(file: string): Map<string, string> {
  const { version, progress } = JSON.parse(readFileSync(file, 'utf8'))
  if (version !== VERSION || !Array.isArray(progress))
    throw new Error(`the file does not have format version ${VERSION}`)
  return new Map(progress)
}
