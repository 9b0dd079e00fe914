import { spawnSync } from 'node:child_process'

/**
 * Each in-process node reserves 33 MiB of message pages, and by default V8 runs a full collection after every 64 MiB of
 * such memory. With these flags, a test that starts many clusters takes less than half the CPU time.
 */
const FLAGS = [
  '--external-memory-accounted-in-global-limit',
  '--initial-old-space-size=512',
  '--min-semi-space-size=32',
  '--no-memory-reducer', // V8's memory reducer runs full collections whenever a worker waits.
  '--single-threaded-gc',
]

/** The V8 flags for test workers and the simulator. Flags that V8 lacks are omitted: Node would not start. */
export function heapFlags(): string[] {
  // A trial start is many times faster than reading the output of --v8-options from a pipe.
  return startsWith(FLAGS) ? [...FLAGS] : FLAGS.filter((flag) => startsWith([flag]))
}

function startsWith(flags: readonly string[]): boolean {
  return spawnSync(process.execPath, [...flags, '--eval', ''], { stdio: 'ignore' }).status === 0
}
