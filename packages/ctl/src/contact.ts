/** Finds the address of the target node and the credentials for it. */

import { fail, ok, type Result } from '@warren/kernel'
import type { ControlFailure, ExecuteOptions, NodeLocation } from '@warren/rpc/client'
import { findCookie } from './invocation/cookie.ts'
import { findTls } from './invocation/tls.ts'
import type { CtlRun } from './run/ctl-run.ts'
import type { Invocation } from './spec/command-spec.ts'
import { EXIT_BAD_DATA, EXIT_CONFIG } from './spec/exit-code.ts'

export type Contact = Omit<ExecuteOptions, 'request' | 'timeoutMs' | 'onRow'>
type CommandFailure = Extract<ControlFailure, { kind: 'commandFailed' }>

export async function findContact(invocation: Invocation, run: CtlRun): Promise<Result<Contact, CommandFailure>> {
  const location = await run.findNode(invocation.target)
  if (!location.ok) return refused(EXIT_BAD_DATA, `Unsupported node name: ${location.error.text}`)
  const { cookie: given, cookieFile } = invocation
  const cookie = findCookie({ ...run, cookie: given, cookieFile, nodeCookieFile: location.value.cookieFile })
  if (!cookie.ok) return refused(EXIT_CONFIG, `Error: ${cookie.error}`)
  const tls = findTls({ options: invocation.tls, environment: run.environment, location: location.value })
  if (!tls.ok) return refused(EXIT_CONFIG, `Error: ${tls.error}`)
  return ok({
    address: location.value,
    cookie: cookie.value,
    tls: tls.value,
    tlsHost: location.value.tlsHost,
    nodeName: nameToCheck(invocation, location.value),
    clientName: clientName(run),
  })
}

export function refused(exitCode: number, text: string): Result<never, CommandFailure> {
  return fail({ kind: 'commandFailed', exitCode, text })
}

export function clientName({ osProcessId, hostName }: Pick<CtlRun, 'osProcessId' | 'hostName'>): string {
  return `ctl-${osProcessId}@${hostName}`
}

/**
 * The name that the responding node must have, because another node may have taken over the port. With an explicit
 * port, the host may be any address of the machine, and is not compared.
 */
function nameToCheck({ spec, node }: Invocation, { source }: NodeLocation): string {
  return source === 'explicit' && spec.whileDown === undefined ? node.replace(/@.*/, '@') : node
}
