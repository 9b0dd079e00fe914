// Times the move of dead-lettered messages back to their queue, and checks that none is lost or duplicated.

import type { LocalNode } from '@warren/testkit/nodes'
import { queueFacts, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { readFlags, wholeNumber } from '../../command-line.ts'

const USAGE = 'Usage: npm run bench -- redrive [--messages N] [--nodes N]'
const BODY_BYTES = 1024
const CONFIRMS_MAX = 2_000
const WAIT_MS = 120_000
/** In a cluster of several nodes, the second has the mirrors. */
const POLICY = { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' }

const flags = readFlags(USAGE, {
  messages: { type: 'string', default: '100000' },
  nodes: { type: 'string', default: '1' },
})
const messages = wholeNumber(flags.messages, { min: 1, max: 10_000_000, usage: USAGE })
const nodes = wholeNumber(flags.nodes, { min: 1, max: 5, usage: USAGE })

const cluster = await startCluster(nodes, { joined: nodes > 1 })
try {
  await measure(cluster.node(1))
} finally {
  await cluster.close()
}

async function measure(node: LocalNode): Promise<void> {
  const client = await connect(node.uri)
  const channel = await client.createConfirmChannel()
  // Messages in `jobs` expire immediately, until the policy is changed.
  const deadly = { ...POLICY, 'max-length': 0, 'dead-letter-exchange': '', 'dead-letter-routing-key': 'dead' }
  await node.mustCtl('set_policy', 'all', '^(jobs|dead)$', JSON.stringify(POLICY), '--apply-to', 'queues')
  await node.mustCtl('set_policy', 'deadly', '^jobs$', JSON.stringify(deadly), '--priority', '1')
  for (const queue of ['jobs', 'dead']) await channel.assertQueue(queue, { durable: true })
  for (let sent = 0; sent < messages; sent += 1) {
    const body = Buffer.alloc(BODY_BYTES)
    body.writeUInt32BE(sent)
    channel.sendToQueue('jobs', body, { persistent: true })
    if (sent % CONFIRMS_MAX === 0) await channel.waitForConfirms()
  }
  await channel.waitForConfirms()
  const count = async (queue: string): Promise<unknown> => (await queueFacts(node, queue, 'messages'))?.messages
  await until('all are dead letters', async () => (await count('dead')) === messages, WAIT_MS)
  await node.mustCtl('clear_policy', 'deadly')

  const startedMs = Date.now()
  await node.mustCtl('move_messages', 'dead', '--to-origin')
  const job = async (): Promise<string> => await node.mustCtl('--quiet', 'list_jobs')
  await until('the job ends', async () => !(await job()).includes('running'), WAIT_MS)
  const seconds = (Date.now() - startedMs) / 1000
  console.log(`${messages} dead letters on ${nodes} node(s): back in ${seconds.toFixed(1)} s, with the start of ctl`)
  console.log((await job()).trim())

  const seen = new Uint8Array(messages)
  let taken = 0
  await channel.consume(
    'jobs',
    (message) => {
      if (message === null) return
      const number = message.content.readUInt32BE()
      seen[number] = (seen[number] ?? 0) + 1
      taken += 1
    },
    { noAck: true },
  )
  await until('the queue is empty', async () => taken >= messages && (await count('jobs')) === 0, WAIT_MS)
  const [lost, repeated] = [seen.filter((times) => times === 0).length, seen.filter((times) => times > 1).length]
  console.log(`  lost: ${lost}, twice: ${repeated}`)
  if (lost + repeated > 0) process.exitCode = 1
  await client.close()
}
