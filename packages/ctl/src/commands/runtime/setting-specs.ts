/** Settings of a running node: memory, disk, log, listeners. */

import { factText, isFacts } from '../../output/facts.ts'
import { badArgument, type Invocation, inSection, type UsageError } from '../../spec/command-spec.ts'
import { EXIT_BAD_DATA, EXIT_USAGE } from '../../spec/exit-code.ts'

const SETTINGS = 'Configuration and Environment'

export const SETTING_SPECS = inSection('Operations', [
  {
    name: 'set_vm_memory_high_watermark',
    section: SETTINGS,
    summary: 'Sets the memory high watermark, above which publishers are blocked, until the node restarts',
    usage: '<fraction> | absolute <value>',
    arguments: [
      { name: 'fraction', text: 'fraction of the available memory, from 0.0 to 1.0, or the word absolute' },
      { name: 'value', text: 'after absolute: an amount such as 2GB', isOptional: true },
    ],
    banner: ({ node, arguments: [first = '', second] }) =>
      `Setting memory threshold on ${node} to ${second === undefined ? first : `${second} bytes`} ...`,
    check: isMemoryAmount,
  },
  {
    name: 'set_disk_free_limit',
    section: SETTINGS,
    summary: 'Sets the free disk space below which publishers are blocked, until the node restarts',
    usage: '<disk_limit> | mem_relative <fraction>',
    arguments: [
      { name: 'disk_limit', text: 'an amount such as 2GB; or the word mem_relative' },
      {
        name: 'fraction',
        text: 'after mem_relative: the limit as a multiple of the available memory',
        isOptional: true,
      },
    ],
    banner: ({ node, arguments: [first = '', second] }) =>
      `Setting disk free limit on ${node} to ${second === undefined ? `${first} bytes` : `${second} times the total RAM`} ...`,
    check: isDiskAmount,
  },
  {
    name: 'set_log_level',
    section: SETTINGS,
    summary: 'Sets the log level until the node restarts',
    arguments: [{ name: 'log_level', text: 'debug, info, warning, error, critical, none' }],
    banner: ({ arguments: [level] }) => `Setting log level to "${level}" ...`,
  },
  {
    name: 'eval',
    summary: 'Evaluates the Erlang expressions that common probes and scripts use; arbitrary Erlang is not supported',
    usage: '<expression>',
    arguments: [
      {
        name: 'expression',
        text: "such as 'node().'; read from standard input when it is not given",
        isOptional: true,
      },
    ],
    asksPassword: { what: 'Expression to evaluate', missingExitCode: EXIT_BAD_DATA },
    result: { kind: 'facts', text: (value) => (isFacts(value) ? `${factText(value, 'term')}\n` : '') },
  },
  {
    name: 'force_gc',
    summary: 'Runs a full garbage collection, which pauses the node for a few hundred milliseconds',
    banner: ({ node }) => `Will ask all processes on node ${node} to schedule a full sweep GC`,
  },
  {
    name: 'hipe_compile',
    summary: 'DEPRECATED. Has no effect',
    arguments: [{ name: 'directory', text: 'ignored' }],
    needs: 'node',
    banner: () => 'This command is a no-op. HiPE is no longer supported by modern Erlang versions',
  },
  {
    name: 'rotate_logs',
    section: 'Nodes',
    summary: 'DEPRECATED. Always fails: the node logs to standard output, so the log collector rotates the log',
  },
  {
    name: 'suspend_listeners',
    summary: 'Stops accepting client connections; existing connections stay open',
    banner: ({ node }) =>
      `Will suspend client connection listeners on node ${node}. The node will no longer accept client connections!`,
  },
  {
    name: 'resume_listeners',
    summary: 'Resumes accepting client connections',
    banner: ({ node }) =>
      `Will resume client connection listeners on node ${node}. The node will now accept client connections`,
  },
])

const AMOUNT = /^\d{1,15}\s*([kmgtp]i?b?)?$/i

function isMemoryAmount({ arguments: [first = '', second] }: Invocation): UsageError | undefined {
  if (first === 'absolute') return amountRefusal(second)
  if (second !== undefined) return { exitCode: EXIT_USAGE, text: 'too many arguments.' }
  if (isNumber(first) && Number(first) <= 1) return undefined
  if (!isNumber(first.replace('-', ''))) return { exitCode: EXIT_BAD_DATA, text: 'Bad argument.' }
  return badArgument('The threshold should be a fraction between 0.0 and 1.0')
}

function isDiskAmount({ arguments: [first = '', second] }: Invocation): UsageError | undefined {
  if (first !== 'mem_relative') {
    return second === undefined ? amountRefusal(first) : { exitCode: EXIT_USAGE, text: 'too many arguments.' }
  }
  if (second === undefined) return { exitCode: EXIT_USAGE, text: 'not enough arguments.' }
  return isNumber(second) ? undefined : { exitCode: EXIT_BAD_DATA, text: 'Bad argument.' }
}

function amountRefusal(amount: string | undefined): UsageError | undefined {
  if (amount === undefined) return { exitCode: EXIT_USAGE, text: 'not enough arguments.' }
  return AMOUNT.test(amount) ? undefined : { exitCode: EXIT_BAD_DATA, text: 'Bad argument.' }
}

function isNumber(text: string): boolean {
  return /^\d+(\.\d+)?$/.test(text)
}
