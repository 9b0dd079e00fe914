/** Converts an invocation to a control request. */
import type { ControlRequest } from '@warren/rpc/client'
import { completeNodeName } from '../invocation/node-name.ts'
import type { Invocation } from '../spec/command-spec.ts'
import type { CtlRun } from './ctl-run.ts'

/** The timeout of commands that declare none. */
const NO_LIMIT_SECONDS = 3600
/** About 23 days. A timer of more than 2^31 ms would fire at once. */
const TIMEOUT_SECONDS_MAX = 2_000_000

export function toRequest(invocation: Invocation, password: string | undefined, run: CtlRun): ControlRequest {
  const { spec, options, columns, timeoutSeconds } = invocation
  const given = spec.name === 'stop' ? [] : completeNodes(invocation, run)
  return {
    command: spec.requestName?.(invocation) ?? spec.name,
    vhost: invocation.vhost,
    arguments: password === undefined ? given : [...given, password],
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
