/** Selects the target node, finds its address and credentials, and builds the request. */

import { fail, ok, type Result } from '@warren/kernel'
import type { ControlFailure, ControlRequest, ExecuteOptions } from '@warren/rpc/client'
import { findCookie } from '../invocation/cookie.ts'
import { completeNodeName } from '../invocation/node-name.ts'
import { findTls } from '../invocation/tls.ts'
import type { Invocation } from '../spec/command-spec.ts'
import { EXIT_BAD_DATA, EXIT_CONFIG, EXIT_USAGE } from '../spec/exit-code.ts'
import type { CtlRun } from './ctl-run.ts'

/**
 * Without `-n`, selects the default node if it is running, or else the only local node. Returns the exit code if there
 * are several. A name without a host selects the only local node with that name.
 */
export async function withNode(invocation: Invocation, run: CtlRun): Promise<Invocation | number> {
  const { spec, node, givenNode = '' } = invocation
  // A command that works on a stopped node must not be redirected to another node that is running.
  const isOffline = invocation.options['offline'] === true && spec.isPlugin === true
  if (/@./.test(givenNode) || spec.whileDown !== undefined || spec.name === 'wait' || isOffline) return invocation
  const head = givenNode === '' ? '' : `${givenNode.replace('@', '')}@`
  const names = (await run.localNodes()).filter((name) => name.startsWith(head))
  const [only] = names
  if (only === undefined || names.includes(node)) return invocation
  if (names.length === 1) return { ...invocation, node: only, target: only }
  if (head !== '') return invocation
  const list = names.map((name) => `  ctl -n ${name} ${spec.name}\n`).join('')
  run.output.writeError(`Error: ${names.length} nodes are running on this machine. Select one with -n:\n${list}`)
  return EXIT_USAGE
}

const PROBE_MS = 10_000

export type Contact = Omit<ExecuteOptions, 'request' | 'timeoutMs' | 'onRow'>
type CommandFailure = Extract<ControlFailure, { kind: 'commandFailed' }>

export async function findContact(invocation: Invocation, run: CtlRun): Promise<Result<Contact, CommandFailure>> {
  const location = await run.findNode(invocation.target)
  if (!location.ok) return commandFailed(EXIT_BAD_DATA, `Unsupported node name: ${location.error.text}`)
  const { cookie: given, cookieFile } = invocation
  const nodeCookieFile = location.value.cookieFile ?? run.service?.cookieFile
  const cookie = findCookie({ ...run, cookie: given, cookieFile, nodeCookieFile })
  if (!cookie.ok) return commandFailed(EXIT_CONFIG, `Error: ${cookie.error}`)
  const tls = findTls({ options: invocation.tls, environment: run.environment, location: location.value })
  if (!tls.ok) return commandFailed(EXIT_CONFIG, `Error: ${tls.error}`)
  // A command for a stopped node falls back to that node's data directory, so only the whole name may answer.
  const expectedName = invocation.spec.whileDown === undefined ? location.value.expectedName : invocation.node
  return ok({
    address: { ...location.value, expectedName },
    cookie: cookie.value,
    tls: tls.value,
    tlsHost: location.value.tlsHost,
    clientName: clientName(run),
  })
}

/** Tries the node's port without knowing its cookie. Returns the failure if no node listens there. */
export async function findUnreachable(
  invocation: Invocation,
  run: CtlRun,
): Promise<Result<never, ControlFailure> | undefined> {
  const contact = await findContact({ ...invocation, cookie: 'UNKNOWN' }, run)
  if (!contact.ok) return undefined
  const request = { command: 'ping', arguments: [], options: {} }
  const reply = await run.executeControl({ ...contact.value, request, timeoutMs: PROBE_MS, onRow: () => undefined })
  return !reply.ok && reply.error.kind === 'unreachable' ? reply : undefined
}

export function commandFailed(exitCode: number, text: string): Result<never, CommandFailure> {
  return fail({ kind: 'commandFailed', exitCode, text })
}

export function clientName({ osProcessId, hostName }: Pick<CtlRun, 'osProcessId' | 'hostName'>): string {
  return `ctl-${osProcessId}@${hostName}`
}

/** The timeout of commands that declare none. */
const NO_LIMIT_SECONDS = 3600
/** A century. A longer timeout could overflow to a number that a request cannot carry. */
const TIMEOUT_SECONDS_MAX = 100 * 366 * 86_400

export function toRequest(invocation: Invocation, password: string | undefined, run: CtlRun): ControlRequest {
  const { spec, options, columns, timeoutSeconds } = invocation
  const given = spec.name === 'stop' ? [] : completeNodes(invocation, run)
  const hasVhost = spec.coversAllVhosts !== true || invocation.hasVhost === true
  const repeated = spec.repeatsOption === undefined ? undefined : options[spec.repeatsOption]
  const last = [password, repeated].filter((word) => word !== undefined).map(String)
  return {
    command: spec.requestName?.(invocation) ?? spec.name,
    ...(hasVhost && { vhost: invocation.vhost }),
    arguments: [...given, ...last],
    options: {
      ...options,
      ...(timeoutSeconds === undefined ? {} : { timeout: limitSeconds(invocation) }),
      announce: true,
    },
    ...(columns.length > 0 ? { columns } : {}),
  }
}

export function limitSeconds({ spec, timeoutSeconds }: Invocation): number {
  return Math.min(timeoutSeconds ?? spec.timeoutSeconds ?? NO_LIMIT_SECONDS, TIMEOUT_SECONDS_MAX)
}

/** A name that cannot be completed is sent unchanged, and the node reports the error. */
function completeNodes({ spec, hasLongNames, arguments: given }: Invocation, { hostName }: CtlRun): readonly string[] {
  return given.map((argument, at) => {
    const name = spec.arguments[at]?.isNode === true ? completeNodeName(argument, hostName, hasLongNames) : undefined
    return name?.ok === true ? name.value : argument
  })
}
