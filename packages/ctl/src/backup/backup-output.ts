/** The destination of a backup. A file gets its name only once it is complete and synced. */
import { open, realpath, rename, rm, stat } from 'node:fs/promises'
import { dirname } from 'node:path'

export interface BackupOutput {
  write(bytes: Buffer): Promise<void>
  complete(): Promise<void>
  /** Also after `complete`. */
  close(): Promise<void>
}

const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const
/** A node on the same disk cannot confirm messages while a sync writes, so the file is synced in small steps. */
const UNSYNCED_BYTES_MAX = 524_288

/** Rejects if the destination cannot be written. */
export async function openOutput(file: string): Promise<BackupOutput> {
  if (file === '-') return standardOutput()
  const existing = await stat(file).catch(() => undefined)
  if (existing === undefined || existing.isFile())
    return fileOutput(existing === undefined ? file : await realpath(file))
  const device = await open(file, 'w') // A pipe or a device must not be replaced.
  return { write: (bytes) => device.appendFile(bytes), complete: async () => {}, close: () => device.close() }
}

function standardOutput(): BackupOutput {
  const { stdout } = process
  if (stdout.isTTY) throw new Error('it is a terminal. Redirect it to a file or a pipe.')
  // Other commands end successfully when their reader closes the pipe. Here the failed write must fail the command.
  stdout.removeAllListeners('error').on('error', () => {})
  return {
    write: (bytes) =>
      new Promise((resolve, reject) => stdout.write(bytes, (error) => (error ? reject(error) : resolve()))),
    complete: async () => {},
    close: async () => {},
  }
}

async function fileOutput(file: string): Promise<BackupOutput> {
  const partial = `${file}.partial-${process.pid}`
  await rm(partial, { force: true }) // In a container, an earlier run may have had the same process id.
  const handle = await open(partial, 'wx', 0o600) // The file contains password hashes.
  const interrupted = (signal: NodeJS.Signals): void => {
    void rm(partial, { force: true }).finally(() => process.kill(process.pid, signal))
  }
  for (const signal of SIGNALS) process.once(signal, interrupted)
  let unsyncedBytes = 0
  return {
    async write(bytes) {
      await handle.appendFile(bytes)
      unsyncedBytes += bytes.length
      if (unsyncedBytes < UNSYNCED_BYTES_MAX) return
      unsyncedBytes = 0
      await handle.datasync()
    },
    async complete() {
      await handle.sync()
      await rename(partial, file)
      if (process.platform === 'win32') return // Windows cannot sync a directory.
      const directory = await open(dirname(file))
      await directory.sync().finally(() => directory.close())
    },
    async close() {
      for (const signal of SIGNALS) process.off(signal, interrupted)
      await handle.close()
      await rm(partial, { force: true })
    },
  }
}
