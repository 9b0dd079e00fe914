/** Prints the error for an invalid command line. */
import { assertNever } from '@warren/kernel'
import type { Misuse } from '../command-line/command-line.ts'
import { generalHelp, usageTail } from '../command-line/help-text.ts'
import { insteadOf } from '../commands/absent-commands.ts'
import { EXIT_USAGE } from '../spec/exit-code.ts'
import type { CtlRun } from './ctl-run.ts'

/** Returns the exit code. */
export function showMisuse(misuse: Misuse, { argv, output, program }: CtlRun): number {
  switch (misuse.kind) {
    case 'noCommand':
      output.writeError(generalHelp(output.style, program))
      return EXIT_USAGE
    case 'unknownCommand': {
      const { command, nearest } = misuse
      const instead = insteadOf(command)
      if (instead !== undefined) {
        output.writeError(`\nCommand '${command}' is a RabbitMQ command that Warren does not support. ${instead}\n`)
        return EXIT_USAGE
      }
      const rest = nearest === undefined ? generalHelp(output.style, program) : `Did you mean '${nearest}'? \n\n`
      output.writeError(`\nCommand '${command}' not found. \n${rest}`)
      return EXIT_USAGE
    }
    case 'invalid':
      output.writeError(
        `Error (argument validation): ${misuse.text}\n${usageTail(argv, misuse.spec, output.style, program)}`,
      )
      return misuse.exitCode
    case 'plain':
      output.writeError(`${misuse.text}\n`)
      return misuse.exitCode
    default:
      return assertNever(misuse)
  }
}
