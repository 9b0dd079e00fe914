// The lock of an embedded broker's directory, and the races of its stop and its reset.
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'amqplib'
import { expect, onTestFinished, test, vi } from 'vitest'
import { bootNode, NODE_NAME } from '../../test-support/boot-node.ts'
import { recordDefinitions, resetCluster } from './reset.ts'
import { startBroker } from './start-broker.ts'

function temporaryFolder() {
  const folder = mkdtempSync(join(tmpdir(), 'warren-embedded-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  return folder
}

test('a second broker is refused a directory in use, and leaves its files alone', async () => {
  const directory = temporaryFolder()
  await using first = await startBroker({ directory })
  const temporary = join(directory, NODE_NAME, 'node.json.tmp')
  writeFileSync(temporary, '')
  await expect(startBroker({ directory })).rejects.toThrow('the data directory is in use')
  expect(existsSync(temporary)).toBe(true)

  await first.stop()
  await using _second = await startBroker({ directory })
  await expect(first.start()).rejects.toThrow('the data directory is in use')
})

test('neither a dead process nor a failed start keeps the directory locked', async () => {
  const directory = temporaryFolder()
  const lock = join(directory, NODE_NAME, 'node.pid')
  await using first = await startBroker({ directory })
  const holder = JSON.parse(readFileSync(lock, 'utf8'))
  await first.stop()
  writeFileSync(lock, JSON.stringify({ ...holder, pid: 2 ** 30 }))

  await using other = await startBroker()
  await expect(startBroker({ directory, port: other.port })).rejects.toThrow(String(other.port))
  await using _second = await startBroker({ directory })
})

test.each([
  ['restart', 1],
  ['restart', 2],
  ['reset', 1],
])('a stop cancels a pending %s of %i nodes', async (method, nodes) => {
  await using broker = await startBroker({ nodes })
  if (method === 'reset') await broker.stop()
  const cancelled = expect(broker[method]()).rejects.toThrow('has not started: it was stopped')
  await broker.stop()
  await cancelled
  for (const { url } of broker.nodes) await expect(connect(url)).rejects.toThrow('ECONNREFUSED')
  await broker[method]()
  await (await connect(broker.url)).close()
})

test('a stop ends the pending resets of a running broker', async () => {
  await using broker = await startBroker({ definitions: { queues: [{ vhost: '/', name: 'q' }] } })
  const resets = Promise.allSettled([broker.reset(), broker.reset()])
  await broker.stop()
  await resets
  await expect(connect(broker.url)).rejects.toThrow('ECONNREFUSED')
})

test('no message of a kept queue expires into a queue that a reset declares again', async () => {
  const node = await bootNode({})
  const app = node.runtime.app()
  const connection = await connect(`amqp://127.0.0.1:${node.addresses.port}`)
  connection.on('error', () => {})
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('work')
  await channel.assertQueue('retry', { messageTtl: 500, deadLetterExchange: '', deadLetterRoutingKey: 'work' })
  const wanted = recordDefinitions(app.metadata)
  await channel.consume('work', () => {})
  channel.sendToQueue('retry', Buffer.from('old'))
  await channel.waitForConfirms()

  const slow = {
    metadata: app.metadata,
    queueStatistics: app.queueStatistics.bind(app),
    purgeQueue: app.purgeQueue.bind(app),
    async propose(command) {
      const outcome = await app.propose(command)
      const isEmpty = async () => (await channel.checkQueue('retry')).messageCount === 0
      if (command.kind === 'declareQueue') await vi.waitUntil(isEmpty, 10_000)
      return outcome
    },
  }
  await resetCluster(new Map([[node.runtime.id, slow]]), wanted)
  expect((await channel.checkQueue('work')).messageCount).toBe(0)
  await connection.close()
})
