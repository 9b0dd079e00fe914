/** libuv's thread pool, which performs all disk I/O. Its size is fixed when it is first used. */
import { access, existsSync, readdirSync } from 'node:fs'

const DEFAULT_THREADS = 4
/**
 * Each busy stream needs its own sync. Idle threads take turns, so a larger pool gives each write to a colder thread:
 * a synced write of 1 KiB takes a quarter more CPU time with 16 threads than with 4.
 */
const ENLARGED_THREADS = 16
const THREAD_LIST = '/proc/self/task'

/** Call this before any asynchronous file operation. A size that the operator has set is kept. */
export function enlargeThreadPool(): void {
  if (process.env['UV_THREADPOOL_SIZE'] !== undefined || !existsSync(THREAD_LIST)) return
  const threadsBefore = readdirSync(THREAD_LIST).length
  process.env['UV_THREADPOOL_SIZE'] = String(ENLARGED_THREADS)
  access(THREAD_LIST, () => undefined) // This starts the pool.
  // Some Node.js releases have already used the pool to load modules.
  if (readdirSync(THREAD_LIST).length - threadsBefore < ENLARGED_THREADS) delete process.env['UV_THREADPOOL_SIZE']
}

export function poolThreads(): number {
  const configured = Number(process.env['UV_THREADPOOL_SIZE'])
  return Number.isInteger(configured) && configured > 0 ? configured : DEFAULT_THREADS
}
