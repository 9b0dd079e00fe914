// A node that reads only in short bursts, as one behind a slow link or on a machine that swaps. The memory of the node that
// leads its queues does not grow, and that node's other queues continue.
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
  // The frozen peer is never declared unreachable, so a publish that waited for it would not be confirmed.
  writeFileSync(config, 'message_memory_limit = 16MiB\nfailover_timeout = 120\n')
  cluster = await startCluster(2, { joined: true, flags: ['--config', config] })
})
afterAll(async () => {
  await cluster.close()
  rmSync(folder, { recursive: true })
})

const STOPPED_MS = 800
const RUNNING_MS = 80
/** Covers the unconfirmed messages, the batches and V8's new objects. */
const GROWTH_MIB_MAX = 150
const LOAD = ['--size', '16384', '--persistent', '--confirm', '200', '--rate', '3000']
/** The publishers of a mirrored queue wait for its mirror. A consumer delays nobody, so its load is twice the limit. */
const MESSAGES = { mirror: 2_000, consumer: 20_000 }

test.each(['mirror', 'consumer'])('a slow %s costs its leader no memory, and blocks no other queue', async (role) => {
  const [leader, peer] = [cluster.node(1), cluster.node(2)]
  const connection = await connect(leader.uri)
  const channel = await connection.createConfirmChannel()
  if (role === 'mirror') await leader.mustCtl('set_policy', 'all', '^mirror$', '{"ha-mode":"all"}')
  await channel.assertQueue(role, { durable: true })
  await channel.assertQueue('beside', { durable: true })

  const queue = ['--queue', role, '--no-declare', '--no-delete']
  const beforeMib = residentMib(leader.processId ?? 0)
  const load = runPerf(['--uri', leader.uri, ...queue, '--consumers', '0', ...LOAD, '--messages', `${MESSAGES[role]}`])
  const reader =
    role === 'consumer' ? runPerf(['--uri', peer.uri, ...queue, '--publishers', '0', '--auto-ack']) : undefined
  const readerEnded = reader?.done.catch(() => undefined) // It fails if it is stopped before it has connected.
  let isOver = false
  const loaded = load.done.finally(() => {
    isOver = true
  })
  onTestFinished(() => {
    peer.signal('SIGCONT')
    load.stop()
    reader?.stop()
  })

  let [highestMib, confirms] = [0, 0]
  while (!isOver) {
    peer.signal('SIGSTOP')
    await sleep(STOPPED_MS)
    const before = confirms
    channel.sendToQueue('beside', Buffer.from('x'), { persistent: true }, (error) => {
      if (error === null) confirms += 1
    })
    await until('another queue confirms while the peer is frozen', () => confirms > before)
    highestMib = Math.max(highestMib, residentMib(leader.processId ?? 0))
    peer.signal('SIGCONT')
    await sleep(RUNNING_MS)
  }

  const { totals } = await loaded
  reader?.stop()
  await readerEnded
  expect(totals.confirmed).toBe(MESSAGES[role])
  expect(highestMib - beforeMib).toBeLessThan(GROWTH_MIB_MAX)
  await connection.close()
})
