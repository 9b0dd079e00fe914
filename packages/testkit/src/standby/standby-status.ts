// Reads the state of a standby site without starting ctl.
import { setTimeout as sleep } from 'node:timers/promises'
import type { LocalNode } from '../nodes/index.ts'

/** Slow enough that the questions add no measurable load to the node. */
const POLL_MS = 100

/** Some fields of `ctl standby_status --formatter json`. */
export interface StandbyStatus {
  readonly primary_site: string
  readonly is_standby: boolean
  readonly lag_seconds: number | null
  readonly confirmed_before: number | null
  readonly obstacle: string | null
  readonly switchover: string | null
}

/** Undefined while the node's application is not running. */
export async function standbyStatus(node: LocalNode): Promise<StandbyStatus | undefined> {
  return (await node.control('standby_status', []))?.value as StandbyStatus | undefined
}

/** Resolves once `node` reports that the standby site has every message that was confirmed before this call. */
export async function standbyCatchesUp(node: LocalNode, timeoutMs: number): Promise<void> {
  const calledMs = Date.now() // The nodes run on this machine, and so share its clock.
  for (;;) {
    const status = await standbyStatus(node)
    if ((status?.confirmed_before ?? 0) > calledMs) return

    if (Date.now() > calledMs + timeoutMs)
      throw new Error(`the standby site did not catch up within ${timeoutMs} ms: ${JSON.stringify(status)}`)
    await sleep(POLL_MS)
  }
}
