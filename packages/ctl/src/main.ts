/** Connects `runCtl` to the process. */

import { lowerCpuPriority } from './backup/cpu-priority.ts'
import { passwordInput } from './invocation/password.ts'
import { programOf } from './invocation/program.ts'
import { thisMachine } from './machine.ts'
import { escapeTerminalControls } from './output/terminal-safe.ts'
import { runCtl } from './run-ctl.ts'
import { EXIT_SOFTWARE } from './spec/exit-code.ts'

process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code === 'EPIPE') process.exit(0) // The reader has closed the pipe, as in `ctl list_queues | head`.
  process.stderr.write(`Error:\nthe output could not be written: ${error.message}\n`)
  process.exit(EXIT_SOFTWARE)
})

const write = (text: string): boolean => process.stdout.write(text)
try {
  process.exitCode = await runCtl({
    ...programOf(process.argv.slice(2)),
    ...thisMachine((text) => write(escapeTerminalControls(text))),
    output: {
      write,
      writeError: (text) => process.stderr.write(text),
      style: { isTerminal: process.stdout.isTTY === true },
    },
    lowerCpuPriority,
    password: passwordInput(process.stdin),
  })
} catch (error) {
  // A bug in ctl is reported in one line, without a stack trace.
  const reason = Error.isError(error) ? error.message : String(error)
  process.stderr.write(escapeTerminalControls(`Error:\nctl failed: ${reason}\n`))
  process.exitCode = EXIT_SOFTWARE
}
