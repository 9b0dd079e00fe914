// Others fill the disk that a node has its data and its log on. Needs a file system of its own, which only root can make.
import { spawnSync } from 'node:child_process'
import {
  closeSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  rmSync,
  statfsSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { open } from '@warren/testkit/clients'
import { freePort, LocalNode, until } from '@warren/testkit/nodes'
import type { Channel, ChannelModel } from 'amqplib'
import { afterAll, expect, onTestFinished, test } from 'vitest'

const MESSAGES = 3000
const LARGE = { arguments: { note: 'x'.repeat(30_000) } }
/** The Raft log has allocated at most 5 MiB. */
const BEYOND_RESERVE = 200
const SEGMENT_BYTES = 64 * 1024 * 1024
const mounted = mkdtempSync(join(tmpdir(), 'warren-full-'))
/** Large enough that two segments raise no disk alarm, which would block the tests' first publishes. */
const isMounted = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=320m', 'tmpfs', mounted]).status === 0
const others = join(mounted, 'others')
let node: LocalNode | undefined
afterAll(async () => {
  await node?.kill()
  if (isMounted) spawnSync('umount', ['--lazy', mounted])
  rmdirSync(mounted)
})

async function startNode(): Promise<LocalNode> {
  const cookieFile = join(mounted, 'cookie')
  writeFileSync(cookieFile, 'TESTCOOKIE', { mode: 0o600 })
  const ports = { amqpPort: await freePort(), clusterPort: await freePort() }
  node = new LocalNode({ name: 'rabbit1@localhost', folder: join(mounted, 'data'), cookieFile, ...ports })
  node.start()
  await node.ready()
  return node
}

async function joinHealthyNode(name: string, seed: LocalNode): Promise<LocalNode> {
  const folder = mkdtempSync(join(tmpdir(), 'warren-healthy-'))
  const ports = { amqpPort: await freePort(), clusterPort: await freePort() }
  const joiner = new LocalNode({ name, folder, cookieFile: join(mounted, 'cookie'), ...ports })
  onTestFinished(async () => {
    await joiner.kill()
    rmSync(folder, { recursive: true, force: true })
  })
  joiner.start()
  await joiner.ready()
  await joiner.join(seed)
  return joiner
}

function wholeSegments(): number {
  const names = readdirSync(mounted, { recursive: true, encoding: 'utf8' }).filter((name) => name.endsWith('.segment'))
  return names.filter((name) => statSync(join(mounted, name)).size === SEGMENT_BYTES).length
}

/** To the last block. */
function fillDisk(): void {
  const file = openSync(others, 'a')
  for (const bytes of [1_048_576, 4096]) {
    try {
      for (;;) writeSync(file, Buffer.alloc(bytes))
    } catch {
      // ENOSPC.
    }
  }
  closeSync(file)
  expect(statfsSync(mounted).bfree).toBe(0)
}

/** What it was refused with. */
async function refusal(connection: ChannelModel, ask: (channel: Channel) => Promise<unknown>): Promise<string> {
  const channel = await connection.createChannel()
  channel.on('error', () => {}) // The call says it.
  return ask(channel).then(
    () => 'none',
    (error: Error) => error.message,
  )
}

/** The acknowledgements have arrived, too. */
async function consume(channel: Channel, queue: string, count: number): Promise<void> {
  await new Promise<void>((resolve, reject) => {
    let left = count
    const take = (message: Parameters<Parameters<Channel['consume']>[1]>[0]): void => {
      if (message !== null) channel.ack(message)
      left -= 1
      if (left === 0) resolve()
    }
    channel.consume(queue, take).catch(reject)
  })
  await channel.close()
}

test.runIf(isMounted)(
  'a node lives on a full disk: it restarts, delivers and deletes, declares until its reserve is in use, and says why',
  async () => {
    const broker = await startNode()
    const connection = await open(broker.uri)
    const publisher = await connection.createConfirmChannel()
    for (const queue of ['drained', 'kept', 'deleted']) await publisher.assertQueue(queue)
    for (let i = 0; i < MESSAGES; i += 1) {
      for (const queue of ['drained', 'kept']) publisher.sendToQueue(queue, Buffer.alloc(500, i), { persistent: true })
    }
    await publisher.waitForConfirms()
    // While it makes its next segment it would give that up, and so make room again.
    await until('the node has its next segment', async () => wholeSegments() === 2)
    fillDisk()
    await until('the node has noticed', async () => (await broker.ctl('check_local_alarms')).exitCode !== 0)
    let declared = 0
    // Without a pause, so that a late refusal would let the declarations fill the reserve too.
    const text = await refusal(connection, async (channel) => {
      for (; declared < 1_000; declared += 1) await channel.assertQueue(`new ${declared}`, LARGE)
    })
    expect(text).toContain("the disk of node 'rabbit1@localhost' is full")
    expect(declared * LARGE.arguments.note.length).toBeGreaterThan(2.9 * 1024 * 1024)
    expect((await broker.ctl('add_user', 'new', 'secret')).stderr).toContain('is full')
    expect(await refusal(connection, (channel) => channel.assertQueue('kept'))).toBe('none')
    expect(await refusal(connection, (channel) => channel.deleteQueue('deleted'))).toBe('none')
    await connection.close()
    await broker.kill()
    fillDisk()
    broker.start()
    await broker.ready()
    fillDisk()
    await broker.mustCtl('stop_app')
    await broker.mustCtl('start_app')
    const restarted = await open(broker.uri)
    await consume(await restarted.createChannel(), 'drained', MESSAGES)
    await restarted.close()
    await broker.stop()
    rmSync(others)
    broker.start()
    await broker.ready()
    await expect
      .poll(() => readFileSync(broker.logFile, 'utf8'))
      .toMatch(/the disk is full \(ENOSPC\): declarations are refused.*directory=/)
    const again = await open(broker.uri)
    const channel = await again.createChannel()
    expect((await channel.checkQueue('drained')).messageCount).toBe(0)
    expect((await channel.checkQueue('kept')).messageCount).toBe(MESSAGES)
    await channel.assertQueue('new')
    await again.close()
  },
  120_000,
)

test.runIf(isMounted)(
  'declarations succeed on every node while the disk of the metadata leader is full',
  async () => {
    await node?.kill()
    for (const name of readdirSync(mounted)) rmSync(join(mounted, name), { recursive: true })
    const full = await startNode()
    const other = await joinHealthyNode('rabbit2@localhost', full)
    await until('the other node has the disk alarm', async () => {
      fillDisk()
      return (await other.ctl('check_alarms')).exitCode !== 0
    })
    for (const each of [other, full]) {
      await each.mustCtl('add_user', each.name, 'secret')
      const connection = await open(each.uri)
      const channel = await connection.createChannel()
      for (let i = 0; i < 50; i += 1) await channel.assertQueue(`${each.name} ${i}`)
      await connection.close()
    }
    await full.kill()
    fillDisk()
    full.start()
    await full.ready()
    expect((await full.mustCtl('list_queues', '-s', 'name')).trim().split('\n')).toHaveLength(100)
  },
  120_000,
)

test.runIf(isMounted)(
  'declarations go on beyond the reserve of one of three disc nodes, which can still be restarted and drained',
  async () => {
    await node?.kill()
    for (const name of readdirSync(mounted)) rmSync(join(mounted, name), { recursive: true })
    const full = await startNode()
    const other = await joinHealthyNode('rabbit2@localhost', full)
    await joinHealthyNode('rabbit3@localhost', full)
    const publishing = await open(full.uri)
    const publisher = await publishing.createConfirmChannel()
    await publisher.assertQueue('drained')
    for (let i = 0; i < MESSAGES; i += 1) publisher.sendToQueue('drained', Buffer.alloc(500), { persistent: true })
    await publisher.waitForConfirms()
    await publishing.close()
    await until('the node has its next segment', async () => wholeSegments() === 2)
    fillDisk()
    const connection = await open(other.uri)
    const channel = await connection.createChannel()
    for (let i = 0; i < BEYOND_RESERVE; i += 1) await channel.assertExchange(`new ${i}`, 'direct', LARGE)
    await connection.close()
    await full.kill()
    fillDisk()
    full.start()
    await full.ready()
    await full.mustCtl('add_user', 'new', 'secret')
    const restarted = await open(full.uri)
    const consumer = await restarted.createChannel()
    await consumer.checkExchange(`new ${BEYOND_RESERVE - 1}`)
    await consume(consumer, 'drained', MESSAGES)
    await restarted.close()
    await full.stop()
  },
  120_000,
)
