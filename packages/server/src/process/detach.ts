/** `rabbitmq-server -detached`: starts the node as a background process and returns. */
import { spawn } from 'node:child_process'
import { closeSync, createReadStream, fstatSync, mkdirSync, openSync } from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { allocatorVariablesFor, errorWithAdvice, heapFlagsFor } from '@warren/platform'
import { EXIT_UNAVAILABLE } from '../node/start-error.ts'

/** RabbitMQ's spelling has one hyphen. */
export const DETACHED_FLAGS: readonly string[] = ['-detached', '--detached']
/** In the data directory. A detached node has no terminal to log to. */
const DETACHED_LOG_FILE = 'warren.log'
const REACHABLE = 'reachable'

/**
 * Resolves to the exit code once ctl can reach the node, so that `ctl await_startup` may follow at once. It does not wait
 * for the application, which may need other nodes that the same script has yet to start.
 */
export async function startDetached(
  argv: readonly string[],
  dataDirectory: string,
  watermarkBytes: number,
): Promise<number> {
  const logFile = join(dataDirectory, DETACHED_LOG_FILE)
  try {
    mkdirSync(dataDirectory, { recursive: true, mode: 0o700 })
    const log = openSync(logFile, 'a', 0o600)
    const start = fstatSync(log).size
    // process.execArgv is left out: it holds the hook that ends a node together with its parent process.
    const child = spawn(process.execPath, [...heapFlagsFor(watermarkBytes), process.argv[1] ?? '', ...argv], {
      env: { ...allocatorVariablesFor(watermarkBytes), ...process.env },
      detached: true,
      stdio: ['ignore', log, log, 'ipc'],
    })
    closeSync(log)
    const exitCode = await new Promise<number | undefined>((resolve, reject) => {
      child.once('message', () => resolve(undefined))
      child.once('exit', (code) => resolve(code || EXIT_UNAVAILABLE))
      child.once('error', reject)
    })
    if (exitCode !== undefined) {
      await pipeline(createReadStream(logFile, { start }), process.stderr, { end: false })
      return exitCode
    }
    if (child.connected) child.disconnect()
    child.unref()
    console.log(`Warren runs in the background as process ${child.pid}. Log: ${logFile}`)
    return 0
  } catch (error) {
    console.error(`warren: cannot start in the background: ${errorWithAdvice(error)}`)
    return EXIT_UNAVAILABLE
  }
}

/** Lets `startDetached` return. Does nothing in a node that runs in the foreground. */
export function reportReachable(): void {
  // The callback takes the error of a parent that has been killed meanwhile; the node keeps running.
  if (process.connected) process.send?.(REACHABLE, () => undefined)
}
