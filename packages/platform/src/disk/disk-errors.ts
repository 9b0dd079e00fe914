/** Classifies file system errors, adds advice for the operator, and waits for free space on a full disk. */
import { constants } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import { DiskFullError, errorCode, errorMessage, type Log, UnreadableError } from '@warren/kernel'

const RETRY_MS = 1000
/** The full disk is logged again at this interval, because it may stay full for days. */
const LOG_INTERVAL_MS = 60_000

const ADVICE: Readonly<Record<string, string>> = {
  ENOSPC: 'the file system is full: free up disk space',
  EDQUOT: "the disk quota of the node's user is exceeded: raise it, or free up disk space",
  EIO: 'disk I/O error: check the system log (dmesg) and replace the disk',
  EROFS: 'the file system is read-only, possibly after a disk error: check dmesg and remount it',
}

/** Errors of a failing medium, or of a file system that found its blocks damaged (117 is EUCLEAN, unnamed in Node). */
const UNREADABLE: ReadonlySet<unknown> = new Set(
  [constants.errno.EIO, constants.errno.ENODATA, constants.errno.EBADMSG, 117].map((errno) => -errno),
)

/** Returns undefined unless the error or one of its causes is a known file system error. */
export function diskAdvice(error: unknown): string | undefined {
  for (let at = error; Error.isError(at); at = at.cause) {
    const advice = ADVICE[systemCode(at) ?? '']
    if (advice !== undefined) return advice
  }
  return undefined
}

/** An error and its causes on one line, with the advice. */
export function errorWithAdvice(error: unknown): string {
  const texts: string[] = []
  for (let at = error; at !== undefined; at = Error.isError(at) ? at.cause : undefined) {
    const text = errorMessage(at)
    if (!texts.some((before) => before.includes(text))) texts.push(text)
  }
  const advice = diskAdvice(error)
  return `${texts.join(': ')}${advice === undefined ? '' : ` (${advice})`}`
}

/** Adds the path, which the errors of operations on a file descriptor lack. */
export function withPath(path: string, error: unknown): Error {
  const reason = errorMessage(error)
  return new Error(reason.includes(path) ? reason : `${path}: ${reason}`, { cause: error })
}

/** Adds the path. Returns a DiskFullError if the disk is full or the quota is exceeded. */
export function fileError(path: string, error: unknown): Error {
  const named = withPath(path, error)
  return isDiskFull(error) ? new DiskFullError(named.message, { cause: error }) : named
}

export function isDiskFull(error: unknown): boolean {
  if (error instanceof DiskFullError) return true
  const code = systemCode(error)
  return code === 'ENOSPC' || code === 'EDQUOT'
}

/** Node.js has no name for EDQUOT: its code is "Unknown system error -122" on Linux. */
function systemCode(error: unknown): string | undefined {
  const isQuota = Error.isError(error) && 'errno' in error && error.errno === -constants.errno.EDQUOT
  return isQuota ? 'EDQUOT' : errorCode(error)
}

/** Like `fileError`, for reading or opening a file. Returns an UnreadableError if the medium cannot return the data. */
export function readError(path: string, error: unknown): Error {
  const isUnreadable = Error.isError(error) && 'errno' in error && UNREADABLE.has(error.errno)
  return isUnreadable ? new UnreadableError(withPath(path, error).message, { cause: error }) : fileError(path, error)
}

/** Waits before a retry on a full disk, and logs the condition at most once a minute. */
export class DiskSpaceWaiter {
  readonly #log: Log | undefined
  readonly #parent: DiskSpaceWaiter | undefined
  #loggedAtMs = Number.NEGATIVE_INFINITY
  #blockedCount = 0

  constructor(log: Log | undefined, parent?: DiskSpaceWaiter) {
    this.#log = log
    this.#parent = parent
  }

  /** The waiter of a subdirectory. Its waits count for this waiter too, which also logs them. */
  child(): DiskSpaceWaiter {
    return new DiskSpaceWaiter(undefined, this)
  }

  /** True while a call of `outlast` has found the disk full and has not ended. */
  get isBlocked(): boolean {
    return this.#blockedCount > 0
  }

  /** Repeats a change of `path` while the disk is full. Rejects with any other error. */
  async outlast(path: string, change: () => Promise<void>): Promise<void> {
    let isBlocked = false
    try {
      for (;;) {
        try {
          return await change()
        } catch (error) {
          if (!isDiskFull(error)) throw error
          if (!isBlocked) this.#countBlocked(1)
          isBlocked = true
          await this.wait(fileError(path, error))
        }
      }
    } finally {
      if (isBlocked) this.#countBlocked(-1)
    }
  }

  async wait(missing: Error): Promise<void> {
    if (this.#parent !== undefined) return this.#parent.wait(missing)
    const nowMs = performance.now()
    if (nowMs - this.#loggedAtMs > LOG_INTERVAL_MS) {
      this.#loggedAtMs = nowMs
      this.#log?.error('disk is full: waiting for free space', { reason: errorWithAdvice(missing) })
    }
    await sleep(RETRY_MS)
  }

  #countBlocked(change: number): void {
    this.#blockedCount += change
    if (this.#parent !== undefined) this.#parent.#countBlocked(change)
  }
}
