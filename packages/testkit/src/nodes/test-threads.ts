// `WARREN_TEST_IO_THREADS` gives the nodes of a test that many I/O threads, and moves each plain connection to one at once.

/** For the environment of a node's process. */
export function threadVariables(): Record<string, string> {
  const count = process.env['WARREN_TEST_IO_THREADS']
  return count ? { WARREN_IO_THREADS: count, WARREN_TEST_MOVE_SOCKETS: '1' } : {}
}

/** For an embedded broker, which takes no settings from the environment. */
export function threadSettings(): Record<string, string> {
  const count = process.env['WARREN_TEST_IO_THREADS']
  return count ? { io_threads: count } : {}
}
