/** Files and sockets: how many this process has open, how many it may have, and how many of those clients may take. */

import { readdirSync, readFileSync, statSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

/** For the log, Raft, the other nodes and ctl (RabbitMQ's RESERVED_FOR_OTHERS). */
const RESERVED = 100

/** 0 where the system does not tell. */
export function openDescriptors(): number {
  try {
    // The size is their number since Linux 6.2; before, each has to be looked at, which takes milliseconds for thousands.
    return statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length
  } catch {
    return 0 // Not Linux.
  }
}

/** 0 where the system does not tell. */
export function descriptorLimit(): number {
  try {
    return Number(/Max open files\s+(\d+)/.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1] ?? 0)
  } catch {
    return 0 // Not Linux.
  }
}

/** Connections of clients at most, as RabbitMQ reckons: 829 of 1024 descriptors. Undefined: the limit is not known. */
export function clientSocketsMax(limit = descriptorLimit()): number | undefined {
  return limit === 0 ? undefined : Math.trunc((limit - RESERVED) * 0.9 - 2)
}

/** Far above what monitors, consoles and long polls need. */
const HTTP_SOCKETS_MAX = 1_000

/** Connections of each of `ports` HTTP ports. Together they take the tenth that `clientSocketsMax` leaves over. */
export function httpSocketsMax(ports: number, limit = descriptorLimit()): number {
  if (limit === 0) return HTTP_SOCKETS_MAX
  return Math.max(1, Math.min(HTTP_SOCKETS_MAX, Math.trunc(((limit - RESERVED) * 0.1) / ports)))
}

export function isOutOfDescriptors(error: unknown): boolean {
  return error instanceof Error && 'code' in error && (error.code === 'EMFILE' || error.code === 'ENFILE')
}

/** Long enough not to spin, short enough to catch a descriptor that a closing connection frees. */
const RETRY_MS = 100

/** Retries `opening` while the process has no free descriptor. That is safe: a failed open has changed nothing. */
export function whenDescriptorFree<Args extends unknown[], Value>(
  opening: (...args: Args) => Promise<Value>,
): (...args: Args) => Promise<Value> {
  return async (...args) => {
    for (;;) {
      try {
        return await opening(...args)
      } catch (error) {
        if (!isOutOfDescriptors(error)) throw error
        await sleep(RETRY_MS)
      }
    }
  }
}
