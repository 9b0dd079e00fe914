// The child process of a `RunnerProcess`. It answers each request with the result.
import { existsSync, writeFileSync } from 'node:fs'
import { getPriority } from 'node:os'
import { join } from 'node:path'
import { TestRunner } from '../planted-faults/test-runner.ts'
import type { RunnerRequest } from './runner-process.ts'

/** Linux shares the CPU between sessions first, and this process starts a session, so `nice` alone has no effect. */
const SESSION_PRIORITY_FILE = '/proc/self/autogroup'

try {
  if (getPriority() > 0 && existsSync(SESSION_PRIORITY_FILE))
    writeFileSync(SESSION_PRIORITY_FILE, String(getPriority()))
} catch (error) {
  console.error(`WARNING the tests may run at normal priority: ${error}`)
}

const copy = process.cwd()
const opened = TestRunner.open(copy, [join(copy, 'scripts/mutations/worker-setup.ts')]).then((runner) => {
  runner.removeDefaultTimeouts() // They count elapsed time. The parent process limits CPU time and idle time instead.
  return runner
})

// The process group is this process and its workers, which may be in an endless loop.
process.once('disconnect', () => process.kill(-process.pid, 'SIGKILL'))
process.on('message', async (request: RunnerRequest) => {
  const runner = await opened
  process.send?.(await (request.kind === 'list' ? runner.files() : runner.run(request.selections, request)))
})
