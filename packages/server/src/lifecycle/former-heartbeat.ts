/** Remembers a lowered `net_ticktime` across restarts, until the leases that were granted under it have ended (MIXED-3). */
import { LEASE_HEARTBEATS } from '@warren/cluster'
import { DiskFullError, type Timers } from '@warren/kernel'

export interface HeartbeatRecord {
  readonly storedHeartbeatMs: number | undefined
  storeHeartbeat(heartbeatMs: number): Promise<void>
}

interface HeartbeatOptions {
  readonly heartbeatMs: number
  readonly startRecord: HeartbeatRecord
  readonly timers: Timers
  readonly onFailure: (error: Error) => void
}

/** Stores the configured interval. Resolves to that of an earlier start, if it was longer. */
export async function recordHeartbeat(
  { heartbeatMs, startRecord, timers, onFailure }: HeartbeatOptions,
  onStop: (name: string, stop: () => void) => void,
): Promise<number | undefined> {
  const { storedHeartbeatMs = 0 } = startRecord
  if (storedHeartbeatMs < heartbeatMs) await startRecord.storeHeartbeat(heartbeatMs)
  if (storedHeartbeatMs <= heartbeatMs) return undefined

  const timer = timers.after(LEASE_HEARTBEATS * storedHeartbeatMs, () => {
    startRecord.storeHeartbeat(heartbeatMs).catch((error: Error) => {
      if (!(error instanceof DiskFullError)) onFailure(error) // On a full disk the longer value stays, which is safe.
    })
  })
  onStop('former heartbeat', () => timer.cancel())
  return storedHeartbeatMs
}
