// The child process of a `RunnerProcess`. It answers each request with the result.
import { join } from 'node:path'
import { TestRunner } from '../planted-faults/test-runner.ts'
import type { RunnerRequest } from './runner-process.ts'

/** The projects of test/vitest.config.ts whose nodes run inside the test's process. */
const IN_PROCESS_PROJECTS = ['unit', 'mocking', 'exhaustive']

const copy = process.cwd()
const opened = TestRunner.open(copy, [join(copy, 'scripts/mutations/record-reached.ts')])

// The process group is this process and its workers, which may be in an endless loop.
process.once('disconnect', () => process.kill(-process.pid, 'SIGKILL'))
process.on('message', async (request: RunnerRequest) => {
  const runner = await opened
  const answer = request.kind === 'list' ? runner.files(IN_PROCESS_PROJECTS) : runner.run(request.selections, request)
  process.send?.(await answer)
})
