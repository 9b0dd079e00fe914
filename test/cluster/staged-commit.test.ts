// A pair of real nodes whose vhost has the commit queue: order, findings, backup, restore and the loss of a node.
import { mkdtempSync, rmSync } from 'node:fs'
import { createConnection } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { withChannel } from '@warren/testkit/embedded'
import { startApiCluster } from '@warren/testkit/http'
import { type LocalNode, until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

const STREAM = { arguments: { 'x-queue-type': 'stream', 'x-initial-cluster-size': 1 } }

/** Commits two messages over STOMP, and sends a third without waiting for the commit. */
async function commit(node: LocalNode, vhost: string, prefix: string): Promise<void> {
  const send = (header: string, body: string): string => `SEND\ndestination:/amq/queue/s\n${header}\n\n${prefix}${body}`
  const frames = [
    `CONNECT\naccept-version:1.2\nhost:${vhost}\nlogin:guest\npasscode:guest\n\n`,
    'BEGIN\ntransaction:t\n\n',
    send('transaction:t', '1'),
    send('transaction:t', '2'),
    'COMMIT\ntransaction:t\n\n',
    send('receipt:r', '3'),
  ]
  const socket = createConnection({ host: '127.0.0.1', port: node.port('stomp') })
  socket.write(`${frames.join('\0')}\0`)
  let received = ''
  for await (const data of socket) {
    received += data
    if (/RECEIPT|ERROR/.test(received)) break
  }
  expect(received).toContain('RECEIPT')
}

async function expectStream(url: string, expected: string): Promise<void> {
  await withChannel({ url }, async (channel) => {
    const found: string[] = []
    await channel.prefetch(100)
    const options = { arguments: { 'x-stream-offset': 'first' } }
    await channel.consume('s', (message) => found.push(String(message?.content)), options)
    await expect.poll(() => found.join(' '), { timeout: 30_000 }).toBe(expected)
  })
}

test('commits to a stream work after a restore, and with one node of a pair', { timeout: 180_000 }, async () => {
  const cluster = await startApiCluster(2, ['--metrics-port', '0'], ['stomp'])
  const folder = mkdtempSync(join(tmpdir(), 'warren-staged-'))
  onTestFinished(async () => {
    await cluster.close()
    rmSync(folder, { recursive: true, force: true })
  })
  const [node, other, file] = [cluster.node(1), cluster.node(2), join(folder, 'all.backup')]
  await withChannel({ url: node.uri }, (channel) => channel.assertQueue('s', STREAM))
  await commit(other, '/', 'a')
  await expectStream(node.uri, 'a1 a2 a3')
  for (const path of ['/definitions', '/findings']) {
    const { status, value } = await cluster.ask(1, path)
    expect([status, JSON.stringify(value)]).toEqual([200, expect.not.stringContaining('amq.commits')])
  }

  await node.mustCtl('backup', file)
  await node.mustCtl('restore', file, '--vhost', '/', '--to-vhost', 'copy')
  await node.mustCtl('set_permissions', '--vhost', 'copy', 'guest', '.*', '.*', '.*')
  await commit(node, 'copy', 'b')
  await expectStream(Object.assign(new URL(node.uri), { pathname: '/copy' }).href, 'a1 a2 a3 b1 b2 b3')
  await node.mustCtl('delete_vhost', 'copy')

  await other.kill()
  await until('the remaining node leads the commit queue', async () => {
    const { value } = await cluster.ask(1, '/queues/%2F/amq.transactions.amq.commits')
    return (value as { readonly node?: string }).node === node.name
  })
  await commit(node, '/', 'c')
  await expectStream(node.uri, 'a1 a2 a3 c1 c2 c3')
})
