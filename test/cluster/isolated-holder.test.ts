import { once } from 'node:events'
import { open } from '@warren/testkit/clients'
import { startCluster } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

test('a node that loses the majority closes the channel of a group holder before it pauses', async () => {
  const cluster = await startCluster(3, { joined: true })
  const others = [cluster.node(1), cluster.node(2)]
  onTestFinished(async () => {
    for (const node of others) await node.kill()
    await cluster.close()
  })
  const connection = await open(cluster.node(3).uri)
  connection.on('error', () => undefined)
  const channel = await connection.createConfirmChannel()
  await channel.assertQueue('q', { arguments: { 'x-queue-type': 'quorum', 'x-message-group-key': 'group' } })
  channel.sendToQueue('q', Buffer.from('m'), { headers: { group: 'g' } })
  await new Promise((delivered) => void channel.consume('q', delivered))
  const failed = once(channel, 'error')
  for (const node of others) node.signal('SIGSTOP')
  expect(await failed).toMatchObject([{ code: 406, message: expect.stringContaining('message groups') }])
})
