/**
 * One run of ctl: parses the command line, finds the node and the cookie, sends the request and prints the result.
 * Resolves to the exit code, and never rejects for a user's mistake.
 */

import { assertNever } from '@warren/kernel'
import type { ControlFailure, Json } from '@warren/rpc/client'
import { listBackupFile, textOutput, withBackupFile } from './backup/backup-transfer.ts'
import { parseCommandLine } from './command-line/command-line.ts'
import { completions } from './command-line/completions.ts'
import { commandHelp, generalHelp } from './command-line/help-text.ts'
import { reportParts } from './commands/command-table.ts'
import { type CtlProcess, diagnosticsText, unreachableFrom } from './output/diagnostics.ts'
import { factList, isFacts } from './output/facts.ts'
import { terminalSafe } from './output/terminal-safe.ts'
import { runPlugins } from './plugins/run-plugins.ts'
import { type Ending, showFailure, showMisuse } from './run/command-failure.ts'
import { isConversion, runConversion } from './run/convert-config.ts'
import type { CtlRun } from './run/ctl-run.ts'
import { withDefinitions } from './run/definitions-transfer.ts'
import { runDetachCopy } from './run/detach-copy.ts'
import {
  type Contact,
  clientName,
  findContact,
  findUnreachable,
  limitSeconds,
  toRequest,
  withNode,
} from './run/node-request.ts'
import { processIdIn, waitForEnd, waitForNode } from './run/node-wait.ts'
import { askPassword } from './run/password-prompt.ts'
import { ResultWriter } from './run/result-writer.ts'
import { runWhileDown } from './run/stopped-node.ts'
import type { Invocation } from './spec/command-spec.ts'
import { EXIT_BAD_DATA, EXIT_TIMEOUT, EXIT_UNAVAILABLE } from './spec/exit-code.ts'

/** The completion scripts pass this option: see `completions.ts`. */
const COMPLETE = '--auto-complete'
/** The extra time that ctl waits when the node enforces the timeout itself. */
const GRACE_MS = 5000
const PROBE_MS = 2000

export async function runCtl(given: CtlRun): Promise<number> {
  const run = { ...given, output: terminalSafe(given.output) }
  const { output } = run
  if (run.argv[0] === COMPLETE) {
    for (const word of completions(run.argv.slice(1), await run.localNodes())) output.write(`${word}\n`)
    return 0
  }
  const parsed = parseCommandLine(run.argv, run)
  if (!parsed.ok) return showMisuse(parsed.error, run)
  switch (parsed.value.kind) {
    case 'version':
      output.write(`${run.version}\n`)
      return 0
    case 'help': {
      const { spec } = parsed.value
      output.write(
        spec === undefined ? generalHelp(output.style, run.program) : commandHelp(spec, output.style, run.program),
      )
      return 0
    }
    case 'script':
      output.write(parsed.value.text)
      return 0
    case 'command': {
      if (parsed.value.invocation.spec.name === 'list_backup') return runListBackup(parsed.value.invocation, run)
      if (parsed.value.invocation.spec.name === 'detach_copy') return runDetachCopy(parsed.value.invocation, run)
      if (isConversion(parsed.value.invocation)) return runConversion(parsed.value.invocation, run)
      const invocation = await withNode(parsed.value.invocation, run)
      return typeof invocation === 'number' ? invocation : runCommand(invocation, run)
    }
    default:
      return assertNever(parsed.value)
  }
}

async function runListBackup(invocation: Invocation, { output }: CtlRun): Promise<number> {
  const contents = await listBackupFile(invocation.arguments[0] ?? '')
  if (contents.ok) new ResultWriter(invocation, output).end(contents.value)
  else output.writeError(`Error:\n${contents.error}\n`)
  return contents.ok ? 0 : EXIT_BAD_DATA
}

async function runPluginCommand(invocation: Invocation, run: CtlRun): Promise<number> {
  const { output } = run
  new ResultWriter(invocation, output).banner()
  let cookie: Uint8Array = new Uint8Array()
  const outcome = await runPlugins(invocation, {
    ...run,
    async ask(options) {
      const contact = await findContact(invocation, run)
      // An image build has neither a cookie nor a node, and then changes the file as with --offline.
      if (!contact.ok) return (await findUnreachable(invocation, run)) ?? contact
      cookie = contact.value.cookie
      const request = { command: 'plugins', arguments: [], options }
      const timeoutMs = Object.keys(options).length === 0 ? GRACE_MS : limitSeconds(invocation) * 1000
      return run.executeControl({ ...contact.value, request, timeoutMs, onRow: () => undefined })
    },
  })
  if ('failure' in outcome) {
    const ending = { invocation, run, caller: await callerWith(cookie, run), watched: undefined }
    return showFailure(outcome.failure, { ...ending, isAccepted: true })
  }
  if (outcome.exitCode !== 0) output.writeError(`${outcome.text}\n`)
  else output.write(`${outcome.text}\n`)
  return outcome.exitCode
}

async function runCommand(invocation: Invocation, run: CtlRun): Promise<number> {
  if (invocation.spec.name === 'wait') return runWait(invocation, run)
  if (invocation.spec.isPlugin === true) return runPluginCommand(invocation, run)
  const { output } = run
  const found = await findContact(invocation, run)
  if (!found.ok) {
    output.writeError(`${found.error.text}\n`)
    return found.error.exitCode
  }
  const contact = found.value
  const writer = new ResultWriter(invocation, textOutput(invocation, output))
  const password = await askPassword(invocation, writer, run)
  if (typeof password === 'number') return password
  const watched = watchedProcess(invocation, run)
  if (watched === 'none') {
    output.writeError(`Error:\nno process id in ${invocation.arguments[0]}\n`)
    return EXIT_UNAVAILABLE
  }
  if (invocation.spec.needs === 'node') writer.banner()
  let isAccepted = false
  const execute = withBackupFile(invocation, run) ?? withDefinitions(invocation, run)
  const outcome = await execute({
    ...contact,
    request: toRequest(invocation, password, run),
    timeoutMs: limitSeconds(invocation) * 1000 + (invocation.spec.keepsOwnTimeout === true ? GRACE_MS : 0),
    onRow(row) {
      if (row !== null) return writer.row(row)
      isAccepted = true
      writer.banner()
    },
  })
  if (!outcome.ok && isDown(outcome.error) && invocation.spec.whileDown?.(invocation) === true) {
    const isRunning = (node: string) => runs(node, contact, run)
    const exitCode = await runWhileDown(invocation, { ...run, isRunning, banner: () => writer.banner() })
    if (exitCode === 0) writer.risks()
    return exitCode
  }
  if (!outcome.ok && outcome.error.kind === 'unreachable' && invocation.options['idempotent'] === true) {
    writer.end('notRunning')
    return 0
  }
  const caller = await callerWith(contact.cookie, run)
  if (!outcome.ok) return showFailure(outcome.error, { invocation, run, caller, isAccepted, watched })
  return showValue(outcome.value, { writer, invocation, run, caller, watched })
}

/** The node is located again for each attempt, because its port and its cookie may not exist until it has started. */
async function runWait(invocation: Invocation, run: CtlRun): Promise<number> {
  const writer = new ResultWriter(invocation, run.output)
  let cookie: Uint8Array = new Uint8Array()
  const outcome = await waitForNode(invocation, {
    processes: run.processes,
    say: (message) => writer.row({ message }),
    async askStartup() {
      const contact = await findContact(invocation, run)
      if (!contact.ok) return contact
      cookie = contact.value.cookie
      const request = { command: 'await_startup', arguments: [], options: { timeout: 1 } }
      return run.executeControl({ ...contact.value, request, timeoutMs: GRACE_MS, onRow: () => undefined })
    },
  })
  const ending = { invocation, run, caller: await callerWith(cookie, run), watched: undefined }
  return outcome.ok
    ? showValue(undefined, { ...ending, writer })
    : showFailure(outcome.error, { ...ending, isAccepted: false })
}

async function callerWith(cookie: Uint8Array, run: CtlRun): Promise<CtlProcess> {
  const { homeDirectory } = run
  return { clientName: clientName(run), homeDirectory, cookie, localNodes: await run.localNodes() }
}

/** False also if the member cannot be reached. A member that answers, but agrees on no TLS, may be running. */
async function runs(node: string, { cookie, tls }: Contact, run: CtlRun): Promise<boolean> {
  const location = await run.findNode(node)
  if (!location.ok) return false
  const answer = await run.executeControl({
    address: location.value,
    cookie,
    tls,
    tlsHost: location.value.tlsHost,
    timeoutMs: PROBE_MS,
    clientName: clientName(run),
    request: { command: 'formation_state', arguments: [], options: {} },
    onRow: () => undefined,
  })
  if (!answer.ok) return answer.error.kind === 'tlsMismatch'
  return isFacts(answer.value) && answer.value['running'] === true
}

/** A timeout does not prove that the process is down. */
function isDown(failure: ControlFailure): boolean {
  return failure.kind === 'unreachable' && failure.reason !== 'noAnswer'
}

/** The process that `stop <pidfile>` waits for. */
function watchedProcess(invocation: Invocation, { processes }: CtlRun): number | undefined | 'none' {
  const file = invocation.spec.name === 'stop' ? invocation.arguments[0] : undefined
  return file === undefined ? undefined : (processIdIn(processes.readFile(file)) ?? 'none')
}

async function showValue(value: Json | undefined, ending: Ending & { readonly writer: ResultWriter }): Promise<number> {
  const { writer, invocation, run, caller } = ending
  if (isFacts(value) && value['outcome'] === 'unreachable') {
    run.output.writeError(diagnosticsText(unreachableFrom(value), caller))
    return EXIT_UNAVAILABLE
  }
  // The response to `shutdown` has the process id, unless `--no-wait` was given.
  const ownPid = invocation.spec.name === 'shutdown' && isFacts(value) ? Number(value['pid']) : undefined
  const watched = ending.watched ?? ownPid
  if (watched !== undefined && !(await waitForEnd(watched, run.processes, limitSeconds(invocation) * 1000))) {
    run.output.writeError(`Error:\nprocess ${watched} has not ended\n`)
    return EXIT_TIMEOUT
  }
  writer.banner()
  if (invocation.spec.name === 'report') return showReport(value, invocation, run)
  writer.end(value)
  return invocation.spec.exitCodeOf?.(value, invocation) ?? 0
}

/** Resolves to the exit code of the first part that failed. The remaining parts still run. */
async function showReport(value: Json | undefined, report: Invocation, run: CtlRun): Promise<number> {
  const vhosts = isFacts(value) ? factList(value, 'vhosts').map(String) : []
  let exitCode = 0
  for (const part of reportParts(report, vhosts)) {
    run.output.write('\n')
    const code = await runCommand(part, run)
    if (exitCode === 0) exitCode = code
  }
  return exitCode
}
