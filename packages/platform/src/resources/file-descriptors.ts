/** File descriptors: the number in use, the process's limit, and the share that clients may use. */

import { closeSync, openSync, readdirSync, readFileSync, statSync } from 'node:fs'
import { devNull } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'

/** For the log, Raft, the other nodes and ctl (RabbitMQ's RESERVED_FOR_OTHERS). */
const RESERVED = 100

/** Returns 0 if the system does not report the number. */
export function openDescriptors(): number {
  try {
    // Since Linux 6.2 the directory's size is the count. Listing thousands of entries takes milliseconds.
    return statSync('/proc/self/fd').size || readdirSync('/proc/self/fd').length
  } catch {
    return 0 // Not Linux.
  }
}

/** Returns 0 if the system does not report the limit. */
export function descriptorLimit(): number {
  try {
    return Number(/Max open files\s+(\d+)/.exec(readFileSync('/proc/self/limits', 'latin1'))?.[1] ?? 0)
  } catch {
    return 0 // Not Linux.
  }
}

/**
 * The maximum number of client connections, by RabbitMQ's formula: 829 of 1024 descriptors. Undefined if the limit is
 * unknown.
 */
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

/** Opens and closes that many, because a count is slow or missing on some systems, and cannot be read at the limit. */
export function hasFreeDescriptors(count: number): boolean {
  const opened: number[] = []
  try {
    while (opened.length < count) opened.push(openSync(devNull, 'r'))
    return true
  } catch (error) {
    return !isOutOfDescriptors(error)
  } finally {
    for (const descriptor of opened) closeSync(descriptor)
  }
}

export function isOutOfDescriptors(error: unknown): boolean {
  return Error.isError(error) && 'code' in error && (error.code === 'EMFILE' || error.code === 'ENFILE')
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
