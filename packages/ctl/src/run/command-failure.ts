/** Prints the failure of a command or of its command line. */

import { assertNever } from '@warren/kernel'
import type { ControlFailure } from '@warren/rpc/client'
import type { Misuse } from '../command-line/command-line.ts'
import { generalHelp, usageTail } from '../command-line/help-text.ts'
import { insteadOf } from '../commands/absent-commands.ts'
import { type CtlProcess, diagnosticsText } from '../output/diagnostics.ts'
import type { Invocation } from '../spec/command-spec.ts'
import { EXIT_SOFTWARE, EXIT_TIMEOUT, EXIT_UNAVAILABLE, EXIT_USAGE } from '../spec/exit-code.ts'
import type { CtlRun } from './ctl-run.ts'
import { limitSeconds } from './node-request.ts'

/** The state of a run when its request has ended. `watched` is the process that ctl waits for. */
export interface Ending {
  readonly invocation: Invocation
  readonly run: CtlRun
  readonly caller: CtlProcess
  readonly watched: number | undefined
}

/** Returns the exit code. */
export async function showFailure(
  failure: ControlFailure,
  ending: Ending & { readonly isAccepted: boolean },
): Promise<number> {
  const { invocation, run, caller, isAccepted } = ending
  const { output } = run
  const { spec, node } = invocation
  switch (failure.kind) {
    case 'commandFailed': {
      const isJson = invocation.formatter === 'json' && spec.hasJsonErrors === true && isAccepted
      const message = failure.text.replace(/^Error:\n/, '')
      output.writeError(`${isJson ? JSON.stringify({ message, node, result: 'error' }) : failure.text}\n`)
      const { reason } = failure
      const isMisuse = !isAccepted || (reason !== undefined && reason !== 'unknownCommand')
      // The usage line would not help while the application is starting.
      if (isMisuse && reason !== 'starting' && failure.exitCode === EXIT_USAGE)
        output.writeError(usageTail(invocation.argv, spec, output.style, run.program))
      return failure.exitCode
    }
    case 'timeout':
      output.writeError(
        `Error: operation ${spec.name} on node ${node} timed out. Timeout value used: ${failure.timeoutMs}\n`,
      )
      return EXIT_TIMEOUT
    case 'connectionLost':
      // The process has exited as requested, before it could respond.
      if (spec.name === 'stop' || spec.name === 'shutdown') return 0
      output.writeError(
        `Error:\nthe connection to node ${node} was lost. Check whether the command was applied before retrying: ${failure.text}\n`,
      )
      return EXIT_SOFTWARE
    case 'unreachable':
    case 'cookieMismatch':
    case 'versionMismatch':
    case 'tlsMismatch': {
      const reason = failure.kind === 'unreachable' ? failure.reason : failure.kind
      if (spec.name === 'ping')
        output.writeError(
          `Error:\nFailed to connect and authenticate to ${node} in ${limitSeconds(invocation) * 1000} ms\n`,
        )
      else output.writeError(diagnosticsText({ ...failure, node, reason }, caller))
      return EXIT_UNAVAILABLE
    }
    default:
      return assertNever(failure)
  }
}

/** Prints the error for an invalid command line, and returns the exit code. */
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
