/** The `warren-perf` command. Exits with 0 if the run completed and with 1 if it failed. */

import { LoadError } from './client/load-error.ts'
import { LoadRun } from './load/load-run.ts'
import { parseOptions } from './options/parse-options.ts'
import { JsonReport } from './report/json-report.ts'
import { TextReport } from './report/text-report.ts'

const EXIT_FAILED = 1
const EXIT_INTERRUPTED = 130 // 128 and the number of SIGINT.

function print(line: string): void {
  process.stdout.write(`${line}\n`)
}

function notify(line: string): void {
  process.stderr.write(`warren-perf: ${line}\n`)
}

async function main(): Promise<void> {
  const options = parseOptions(process.argv.slice(2))
  const run = new LoadRun(options, options.json ? new JsonReport(print, notify) : new TextReport(print, notify))
  let isStopping = false
  const stop = (): void => {
    if (isStopping) process.exit(EXIT_INTERRUPTED) // A second signal exits immediately.
    isStopping = true
    run.stop()
  }
  process.on('SIGINT', stop)
  process.on('SIGTERM', stop)
  // The reader of stdout may exit early, as `head` does. Stop, but still delete the queues. Each line fails again.
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    run.stop()
    if (error.code === 'EPIPE' || process.exitCode === EXIT_FAILED) return
    notify(`the output could not be written: ${error.message}`)
    process.exitCode = EXIT_FAILED
  })
  try {
    await run.run()
  } catch (error) {
    if (!(error instanceof LoadError)) throw error
    notify(error.message)
    process.exitCode = isStopping ? EXIT_INTERRUPTED : EXIT_FAILED
  }
}

await main()
