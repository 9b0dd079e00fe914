// A node starts again to configure its heap and allocator. It must not do that after it has read a pipe.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { LocalNode, localNodes } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { onTestFinished, test } from 'vitest'

test('a node starts with a password that it has read from a pipe', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'warren-test-'))
  writeFileSync(join(folder, 'cookie'), 'TESTCOOKIE', { mode: 0o600 })
  const [{ options }] = await localNodes(1, folder)
  const variables = ['RABBITMQ_DEFAULT_USER=alice', 'RABBITMQ_DEFAULT_PASS_FILE=/dev/stdin']
  const withPipe = ['bash', '-c', 'exec "$@" < <(echo secret)', 'bash']
  const node = new LocalNode({ ...options, launcher: ['env', '-u', 'MALLOC_ARENA_MAX', ...variables, ...withPipe] })
  onTestFinished(async () => {
    await node.kill()
    rmSync(folder, { recursive: true })
  })
  node.start()
  await node.ready()
  const connection = await connect(node.uri.replace('guest:guest', 'alice:secret'))
  await connection.close()
})
