/** `RABBITMQ_PID_FILE`, which `ctl wait`, `ctl stop` and init scripts read. */
import { mkdirSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname } from 'node:path'
import type { Log } from '@warren/kernel'
import { LOCK_FILE } from '@warren/node-files'
import { errorWithAdvice } from '@warren/platform'

interface PidFileOptions {
  readonly dataDirectory: string
  readonly keepsFile: boolean
  readonly log: Log
}

/** As in RabbitMQ, a file that cannot be written is a warning and does not stop the node. */
export function writePidFile(path: string, { dataDirectory, keepsFile, log }: PidFileOptions): void {
  const pid = String(process.pid)
  try {
    mkdirSync(dirname(path), { recursive: true })
    // The lock file already names this process. Without its contents, a node could not take over the lock after a crash.
    if (basename(path) === LOCK_FILE && realpathSync(dirname(path)) === realpathSync(dataDirectory)) return
    writeFileSync(path, pid)
  } catch (error) {
    log.warn('PID file not written', { path, reason: errorWithAdvice(error) })
    return
  }
  if (keepsFile) return
  process.once('exit', () => {
    try {
      // A successor may already have written its own process id.
      if (readFileSync(path, 'utf8') === pid) rmSync(path)
    } catch {
      // The file is gone or read-only now, and the process is exiting.
    }
  })
}
