/** libuv's thread pool, which performs all disk I/O. Its size is fixed when it is first used. */
import { access, existsSync, readdirSync } from 'node:fs'

const DEFAULT_THREADS = 4
/** Each busy stream needs its own sync. A thread that waits for the disk costs little more than its stack. */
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
