/** Converts the leader's times to this node's clock, so that TTLs are still right after a promotion. */
import { headArrival, headFlags, writeArrival } from '@warren/kernel'

/** A smaller difference between the clocks is ignored, because it may be network latency. */
const AHEAD_MS_MIN = 20

/** How far this node's clock is ahead of the leader's. */
export function clockLeadMs(wallMs: number, leaderWallMs: number): number {
  const aheadMs = wallMs - leaderWallMs
  return Math.abs(aheadMs) < AHEAD_MS_MIN ? 0 : Math.round(aheadMs)
}

/** Converts the arrival time in the message head at `at`. */
export function convertArrival(buffer: Buffer, at: number, aheadMs: number): void {
  const arrivalMs = Math.max(0, headArrival(buffer, at) + aheadMs)
  writeArrival(buffer, at, headFlags(buffer, at), arrivalMs)
}
