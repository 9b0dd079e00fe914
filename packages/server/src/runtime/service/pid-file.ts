/** `RABBITMQ_PID_FILE`, which `ctl wait`, `ctl stop` and init scripts read. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import type { Log } from '@warren/kernel'
import { troubleText } from '../../platform/disk-trouble.ts'

/** As in RabbitMQ, a file that cannot be written is a warning and does not stop the node. */
export function writePidFile(path: string, { isKept, log }: { readonly isKept: boolean; readonly log: Log }): void {
  const pid = String(process.pid)
  try {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, pid)
  } catch (error) {
    log.warn('PID file not written', { path, reason: troubleText(error) })
    return
  }
  if (isKept) return
  process.once('exit', () => {
    try {
      // A successor may already have written its own process id.
      if (readFileSync(path, 'utf8') === pid) rmSync(path)
    } catch {
      // The file is gone or read-only now, and the process is exiting.
    }
  })
}
