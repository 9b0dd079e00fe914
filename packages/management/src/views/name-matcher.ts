/** Matches the names of a list against a pattern from a request, without blocking the node for long. */
import { compilePattern } from '@warren/model'
import { badRequest, type HttpError } from '../http/http-error.ts'

/** One match takes linear time, but a crafted pattern takes milliseconds per name where a usual one takes microseconds. */
const BUDGET_MS = 500
const BUDGET_MS_PER_NAME = 0.05
/** Reading the CPU time is a system call, so it is read for every eighth name. */
const NAMES_PER_CHECK = 8

/** The matcher throws HttpError once it has used up its CPU time. `refuse` words the error for an invalid pattern. */
export function nameMatcher(pattern: string, refuse: (reason: string) => HttpError): (name: string) => boolean {
  const compiled = compilePattern(pattern)
  if (!compiled.ok) throw refuse(compiled.error.reason)
  let start: NodeJS.CpuUsage | undefined
  let names = 0
  return (name) => {
    start ??= process.cpuUsage()
    names += 1
    if (names % NAMES_PER_CHECK === 0) {
      const { user, system } = process.cpuUsage(start)
      if ((user + system) / 1000 > BUDGET_MS + names * BUDGET_MS_PER_NAME)
        throw badRequest(`matching the pattern exceeds the limit of ${BUDGET_MS} ms of CPU time: use a simpler pattern`)
    }
    return compiled.value.matches(name)
  }
}
