// The history behind the charts is recorded from the start of a node, before the first HTTP request.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { startCluster } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { expect, test } from 'vitest'

type Details = { readonly samples: readonly { readonly sample: number }[] }
type Response = Record<string, Details> & { readonly queue_totals: Record<string, Details> }

/** Returns the samples that the last node reports for the cluster, the first node, and a queue led by the first node. */
async function historyOf(nodes: number, settings: string): Promise<readonly (readonly number[])[]> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-history-'))
  writeFileSync(join(folder, 'node.conf'), settings)
  const flags = ['--http-host', '127.0.0.1', '--http-port', '0', '--config', join(folder, 'node.conf')]
  const cluster = await startCluster(nodes, { joined: nodes > 1, flags })
  try {
    const client = await connect(cluster.node(1).uri)
    const channel = await client.createConfirmChannel()
    await channel.assertQueue('orders')
    channel.sendToQueue('orders', Buffer.from('x'))
    await channel.waitForConfirms()
    await client.close()
    // Three sampling intervals. The test cannot poll, because a request records a sample too.
    await sleep(17_000)
    const { listeners } = JSON.parse(await cluster.node(nodes).mustCtl('status', '--formatter', 'json')) as {
      readonly listeners: readonly { readonly protocol: string; readonly port: number }[]
    }
    const port = listeners.find(({ protocol }) => protocol === 'http')?.port
    const get = async (path: string, group: string): Promise<Response> => {
      const url = `http://127.0.0.1:${port}/api/${path}?${group}_age=600&${group}_incr=5&disable_stats=false`
      return (
        await fetch(url, { headers: { authorization: `Basic ${btoa('guest:guest')}` } })
      ).json() as Promise<Response>
    }
    return [
      (await get('overview', 'lengths')).queue_totals['messages_details'],
      (await get(`nodes/${cluster.node(1).name}`, 'node_stats'))['proc_used_details'],
      (await get('queues/%2F/orders', 'lengths'))['messages_details'],
    ].map((details) => details?.samples.map(({ sample }) => sample) ?? [])
  } finally {
    await cluster.close()
    rmSync(folder, { recursive: true, force: true })
  }
}

test.concurrent('the first request already gets the history of the cluster, of another node and of its queue', async () => {
  for (const samples of await historyOf(2, '')) expect(samples.slice(0, 2)).toEqual([1, 1])
})

test.concurrent.each([
  'management.disable_stats = true',
  'management_agent.disable_metrics_collector = true',
  'management.rates_mode = none',
])('no history is recorded with %s', async (setting) => {
  expect(await historyOf(1, `${setting}\n`)).toEqual([[1], [1], [1]])
})
