// A node that reads in gasps, as one behind a thin line or on a machine that swaps: the memory of whoever leads its queues does not grow, and
// other queues go on.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type ProcessCluster, residentMib, runPerf, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'

const folder = mkdtempSync(join(tmpdir(), 'warren-slow-peer-'))
let cluster: ProcessCluster
beforeAll(async () => {
  const config = join(folder, 'warren.conf')
  writeFileSync(config, 'message_memory_limit = 16MiB\n')
  cluster = await startCluster(2, { joined: true, flags: ['--config', config] })
})
afterAll(async () => {
  await cluster.close()
  rmSync(folder, { recursive: true })
})

const LOAD_S = 10
const STOPPED_MS = 800
const RUNNING_MS = 80
/** What publishers may have under way, batches and V8's new objects; the load is more. */
const GROWTH_MIB_MAX = 150
const LOAD = ['--size', '16384', '--persistent', '--confirm', '200', '--rate', '3000', '--time', String(LOAD_S)]

test.each(['mirror', 'consumer'])('a slow %s costs its leader no memory, and other queues no time', async (role) => {
  const [leader, peer] = [cluster.node(1), cluster.node(2)]
  const connection = await connect(leader.uri)
  const channel = await connection.createConfirmChannel()
  if (role === 'mirror') await leader.mustCtl('set_policy', 'all', '^mirror$', '{"ha-mode":"all"}')
  await channel.assertQueue(role, { durable: true })
  await channel.assertQueue('beside', { durable: true })
  const queue = ['--queue', role, '--no-declare', '--no-delete']
  const beforeMib = residentMib(leader.processId ?? 0)
  const load = runPerf(['--uri', leader.uri, ...queue, '--consumers', '0', ...LOAD])
  const reader =
    role === 'consumer' ? runPerf(['--uri', peer.uri, ...queue, '--publishers', '0', '--auto-ack']) : undefined
  onTestFinished(() => reader?.stop())
  const readerEnded = reader?.done.catch(() => undefined) // Its node may have been taken for dead.
  let isOver = false
  const gasping = gasp(() => isOver)
  let [highestMib, confirms] = [0, 0]
  const confirming = (async () => {
    for (; !isOver; confirms += 1) {
      channel.sendToQueue('beside', Buffer.from('x'), { persistent: true })
      await channel.waitForConfirms()
      highestMib = Math.max(highestMib, residentMib(leader.processId ?? 0))
      await sleep(10)
    }
  })()
  const { totals } = await load.done.finally(() => {
    isOver = true
  })
  await Promise.all([gasping, confirming])
  reader?.stop()
  await readerEnded
  expect(highestMib - beforeMib).toBeLessThan(GROWTH_MIB_MAX)
  // A mirror in sync is waited for, and so are those who publish to its queue. Consumers hold nobody up.
  expect(totals.confirmed * 16384).toBeGreaterThan(role === 'mirror' ? 0 : GROWTH_MIB_MAX * 1024 * 1024)
  expect(confirms).toBeGreaterThan(LOAD_S * 10)
  await until('the peer is back', async () => (await peer.control('await_startup', [])) !== undefined)
  await connection.close()
})

async function gasp(isOver: () => boolean): Promise<void> {
  const peer = cluster.node(2)
  while (!isOver()) {
    peer.signal('SIGSTOP')
    await sleep(STOPPED_MS)
    peer.signal('SIGCONT')
    await sleep(RUNNING_MS)
  }
}
