/** Waits for a node's process to start (`wait`) or to end (`stop <pidfile>` and `shutdown`). */

import { fail, ok, type Result } from '@warren/kernel'
import type { ControlFailure, Json } from '@warren/rpc/client'
import type { Invocation } from '../spec/command-spec.ts'
import { EXIT_CONFIG, EXIT_TIMEOUT, EXIT_UNAVAILABLE } from '../spec/exit-code.ts'
import type { ProcessWatch } from './ctl-run.ts'
import { commandFailed } from './node-request.ts'

interface NodeWait {
  readonly processes: ProcessWatch
  /** Runs `await_startup` for one second. Fails with EXIT_CONFIG while the cookie does not exist. */
  askStartup(): Promise<Result<Json | undefined, ControlFailure>>
  say(text: string): void
}

/** RabbitMQ's default limit for the file to appear, and for the process to respond. The start itself has no limit. */
const WAIT_SECONDS = 10
const STEP_MS = 100

export async function waitForNode(
  invocation: Invocation,
  { processes, askStartup, say }: NodeWait,
): Promise<Result<undefined, ControlFailure>> {
  const { node, timeoutSeconds = WAIT_SECONDS } = invocation
  const timeoutMs = timeoutSeconds * 1000
  const found = await findProcess(invocation, timeoutMs, { processes, say })
  if (!found.ok) return found
  say(`Waiting for erlang distribution on node '${node}' while OS process '${found.value}' is running`)
  let hasAnswered = false
  const timeout: ControlFailure = { kind: 'timeout', timeoutMs }
  let lastFailure: ControlFailure = timeout
  for (let waitedMs = 0; waitedMs <= timeoutMs;) {
    // If the process has exited, a response would come from another node, such as the one that kept it from starting.
    if (!processes.isAlive(found.value)) return commandFailed(EXIT_UNAVAILABLE, 'Error:\nprocess_not_running')
    const started = await askStartup()
    if (!started.ok && isNotReady(started.error)) {
      lastFailure = isDown(started.error) ? timeout : started.error
      await processes.sleep(STEP_MS)
      waitedMs += STEP_MS
      continue
    }
    if (!hasAnswered) say(`Waiting for applications 'rabbit_and_plugins' to start on node '${node}'`)
    hasAnswered = true
    if (started.ok) {
      say(`Applications 'rabbit_and_plugins' are running on node '${node}'`)
      return ok(undefined)
    }
    if (!isBooting(started.error)) return started
  }
  return fail(lastFailure)
}

function isNotReady(failure: ControlFailure): boolean {
  const isWithoutCookie = failure.kind === 'commandFailed' && failure.exitCode === EXIT_CONFIG
  // A starting node listens before it publishes the location of its TLS files for local clients.
  return isWithoutCookie || failure.kind === 'tlsMismatch' || isDown(failure)
}

function isDown(failure: ControlFailure): boolean {
  return failure.kind === 'unreachable' || failure.kind === 'connectionLost'
}

function isBooting(failure: ControlFailure): boolean {
  return failure.kind === 'timeout' || (failure.kind === 'commandFailed' && failure.exitCode === EXIT_TIMEOUT)
}

/** A stale file, for example after a reboot, names a process that no longer exists, so the wait continues. */
async function findProcess(
  { options, arguments: [file = ''] }: Invocation,
  timeoutMs: number,
  { processes, say }: Pick<NodeWait, 'processes' | 'say'>,
): Promise<Result<number, ControlFailure>> {
  if (options['pid'] !== undefined) return ok(Number(options['pid']))
  say(`Waiting for pid file '${file}' to appear`)
  for (let waitedMs = 0; waitedMs <= timeoutMs; waitedMs += STEP_MS) {
    const content = processes.readFile(file)
    const id = processIdIn(content)
    if (content !== undefined && id === undefined)
      return commandFailed(EXIT_UNAVAILABLE, `Error:\n{:garbage_in_pid_file, "${file}"}`)
    if (id !== undefined && processes.isAlive(id)) {
      say(`pid is ${id}`)
      return ok(id)
    }
    await processes.sleep(STEP_MS)
  }
  return fail({ kind: 'timeout', timeoutMs })
}

/** Accepts a bare number, or the content of `node.pid` in a data directory. */
export function processIdIn(content: string | undefined): number | undefined {
  const id = Number(/^\s*(?:\{"pid":)?(\d{1,9})\b/.exec(content ?? '')?.[1])
  return id > 0 ? id : undefined
}

/** False if the process is still running after `timeoutMs`. */
export async function waitForEnd(osProcessId: number, processes: ProcessWatch, timeoutMs: number): Promise<boolean> {
  for (let waitedMs = 0; waitedMs <= timeoutMs; waitedMs += STEP_MS) {
    if (!processes.isAlive(osProcessId)) return true
    await processes.sleep(STEP_MS)
  }
  return false
}
