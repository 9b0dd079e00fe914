/**
 * The first 16 bytes of each body: u32 run | u32 sequence | u64 microseconds. The time comes from this process's
 * monotonic clock, so latency is measured only for messages of the same run.
 */
import { readU32, readU64, writeU32, writeU64 } from '@warren/codec'

export const STAMP_BYTES = 16

export function writeStamp(buffer: Buffer, at: number, sequence: number, nowUs: number): void {
  writeU32(buffer, at + 4, sequence)
  writeU64(buffer, at + 8, nowUs)
}

export function writeStampRun(buffer: Buffer, at: number, run: number): void {
  writeU32(buffer, at, run)
}

export function stampRun(buffer: Buffer, at: number): number {
  return readU32(buffer, at)
}

export function stampUs(buffer: Buffer, at: number): number {
  return readU64(buffer, at + 8)
}

/** Whole microseconds of the process's monotonic clock. */
export function nowUs(): number {
  return Math.floor(performance.now() * 1000)
}
