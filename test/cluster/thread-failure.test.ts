// An uncaught error in an I/O thread of a real node is a bug, so the process must end.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LocalNode, localNodes, nodeNumber } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

const PRELOAD = new URL('./thread-failure.js', import.meta.url).href

test('an I/O thread that fails stops the node, which logs the error', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-thread-failure-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  // With WARREN_TEST_MOVE_SOCKETS, the threads have started before the node is ready.
  const launcher = ['env', `NODE_OPTIONS=--import=${PRELOAD}`, 'WARREN_IO_THREADS=2', 'WARREN_TEST_MOVE_SOCKETS=1']
  const { options } = nodeNumber(await localNodes(1, folder), 1)
  const node = new LocalNode({ ...options, launcher, nodesPerMachine: 1 })
  onTestFinished(async () => {
    await node.kill()
    rmSync(folder, { recursive: true, force: true })
  })
  node.start()
  await node.ready()

  node.signal('SIGWINCH')

  expect(await node.exited(), 'the exit code of a crash').toBe(70)
  expect(readFileSync(node.logFile, 'utf8')).toMatch(/the node crashed.*I\/O thread io-1 failed: .*thrown by the test/)
})
