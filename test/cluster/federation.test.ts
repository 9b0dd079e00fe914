// Federation links of a cluster of three to a broker beside it, while the nodes that run them die.

import { withChannel } from '@warren/testkit/embedded'
import { type LocalNode, type ProcessCluster, startCluster, until } from '@warren/testkit/nodes'
import { afterAll, beforeAll, expect, test } from 'vitest'

const MESSAGES = 3000

let cluster: ProcessCluster
beforeAll(async () => {
  cluster = await startCluster(4, { joined: false })
  for (const number of [2, 3]) await cluster.node(number).join(cluster.node(1))
  // Few at a time, so that there is something left to carry.
  const upstream = { uri: cluster.node(4).uri, 'prefetch-count': 5, 'reconnect-delay': 0.2 }
  await cluster.node(1).mustCtl('set_parameter', 'federation-upstream', 'main', JSON.stringify(upstream))
})
afterAll(() => cluster.close())

async function ownerOf(via: LocalNode, name: string): Promise<LocalNode | undefined> {
  const rows = ((await via.control('federation_status', []))?.rows ?? []) as readonly Record<string, string>[]
  const link = rows.find((row) => row[name] === name && row['status'] === 'running')
  return cluster.nodes.find((node) => node.name === link?.['node'])
}

test.each(['exchange', 'queue'])('the link of a federated %s is taken over, and nothing is lost', async (name) => {
  const [first, upstream] = [cluster.node(1), cluster.node(4)]
  await first.mustCtl('set_policy', '--apply-to', `${name}s`, name, `^${name}$`, '{"federation-upstream":"main"}')
  await withChannel({ url: first.uri }, async (channel) => {
    await channel.assertQueue(name, { arguments: { 'x-queue-type': 'quorum' } })
    await channel.assertExchange('exchange', 'direct')
    await channel.bindQueue(name, 'exchange', name)
  })
  await until('the link runs', async () => (await ownerOf(first, name)) !== undefined)
  const victim = (await ownerOf(first, name)) ?? first
  const survivor = victim === first ? cluster.node(2) : first
  const seen = new Set<string>()
  await withChannel({ url: survivor.uri }, async (local) => {
    await local.consume(name, (message) => {
      if (message === null) return
      seen.add(message.content.toString())
      local.ack(message)
      if (seen.size === MESSAGES / 10) victim.signal('SIGKILL')
    })
    await withChannel({ url: upstream.uri }, async (remote) => {
      const exchange = name === 'exchange' ? name : ''
      for (let i = 0; i < MESSAGES; i += 1) remote.publish(exchange, name, Buffer.from(String(i)), { persistent: true })
      await remote.waitForConfirms()
    })
    await until('each message has come', () => seen.size === MESSAGES, 90_000)
  })
  expect(cluster.nodes.filter((node) => node !== victim)).toContain(await ownerOf(survivor, name))
  await victim.exited()
  victim.start()
  await victim.ready()
})
