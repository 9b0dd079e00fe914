/** Converts the leader's times to this node's clock, so that TTLs are still right after a promotion. */
import { headArrival, headFlags, writeArrival } from '@warren/kernel'

/** Converts the arrival time in the message head at `at`. */
export function convertArrival(buffer: Buffer, at: number, aheadMs: number): void {
  const arrivalMs = Math.max(0, headArrival(buffer, at) + aheadMs)
  writeArrival(buffer, at, headFlags(buffer, at), arrivalMs)
}
