// Publishers that an alarm blocks: the memory that I/O threads read ahead for them, and their messages at a stop.
import { once } from 'node:events'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createSecureContext } from 'node:tls'
import { Authority } from '@warren/testkit/certificates'
import { freePort, residentMib, startCluster, until } from '@warren/testkit/nodes'
import { connect } from 'amqplib'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'

const PUBLISHERS = 300
const CONNECTING_MAX = 50
/** More than a full window of an I/O thread and one further read. */
const BURST = Array(10).fill(Buffer.alloc(65_536))
/** The idle node and a full window for each publisher would exceed it. */
const WATERMARK_MIB = 300

const authority = new Authority()
authority.issue('server')
afterAll(() => authority.remove())
const secureContext = createSecureContext({ ca: readFileSync(authority.file('ca')) })

/** Unlike a memory alarm, the node's disk alarm leaves the threads their full windows. */
async function startBlockedNode(threads: number, layer: string) {
  vi.stubEnv('WARREN_TEST_IO_THREADS', String(threads))
  onTestFinished(() => void vi.unstubAllEnvs())
  const port = await freePort()
  const file = join(authority.folder, `${port}.conf`)
  const settings = [
    `vm_memory_high_watermark.absolute = ${WATERMARK_MIB}MiB`,
    `listeners.ssl.default = 127.0.0.1:${port}`,
    `ssl_options.certfile = ${authority.file('server')}`,
    `ssl_options.keyfile = ${authority.file('server-key')}`,
  ]
  writeFileSync(file, `${settings.join('\n')}\n`)
  const cluster = await startCluster(1, { joined: false, flags: ['--config', file] })
  onTestFinished(() => cluster.close())
  const node = cluster.node(1)

  const open = async (heartbeat: number) => {
    const uri = `${layer === 'TLS' ? `amqps://localhost:${port}` : node.uri}?heartbeat=${heartbeat}`
    const connection = (await connect(uri, { secureContext, noDelay: true })).on('error', () => {})
    return { connection, channel: await connection.createChannel() }
  }
  const status = async () => (await node.control('status', []))?.value
  const messageCount = async () => (await node.list('list_queues', ['messages']))?.rows[0]?.messages
  await (await open(0)).channel.assertQueue('q', { durable: true })
  await node.mustCtl('set_disk_free_limit', '8000000GB')
  await until('the alarm is raised', async () => (await status()).alarms.length > 0)
  return { node, open, status, messageCount }
}

test.runIf(process.platform === 'linux').each(['TCP', 'TLS'])(
  'THREADMEMORY-2: publishers that are blocked on I/O threads over %s stay within the watermark, and lose nothing',
  async (layer) => {
    const { node, open, status, messageCount } = await startBlockedNode(2, layer)
    const clients = []
    while (clients.length < PUBLISHERS)
      clients.push(...(await Promise.all(Array.from({ length: CONNECTING_MAX }, () => open(0)))))

    for (const { channel } of clients) for (const body of BURST) channel.sendToQueue('q', body)
    await Promise.all(clients.map(({ connection }) => once(connection, 'blocked')))

    const { threads, memory_by_use: uses } = await status()
    expect(threads[1].connections + threads[2].connections, 'clients on the threads').toBeGreaterThanOrEqual(PUBLISHERS)
    expect(uses.waitingInput.bytes).toBeLessThanOrEqual(uses.waitingInput.limit)
    expect(residentMib(node.processId)).toBeLessThan(WATERMARK_MIB)

    // The queue needs memory for the bursts.
    await node.mustCtl('set_vm_memory_high_watermark', 'absolute', '2GiB')
    await node.mustCtl('set_disk_free_limit', '50MB')
    await expect.poll(messageCount, { timeout: 120_000 }).toBe(PUBLISHERS * BURST.length)
  },
)

test.each([
  [0, 'TCP'],
  [2, 'TCP'],
  [2, 'TLS'],
])(
  'FINISH-1: with %i I/O threads, a stop stores the blocked publishes before a close over %s',
  async (threads, layer) => {
    const { node, open, messageCount } = await startBlockedNode(threads, layer)
    const { connection, channel } = await open(4)
    // A blocked connection is not read any further, so the close has to arrive together with the publishes.
    const socket = connection.connection.stream
    socket.cork()
    for (let i = 0; i < 3; i += 1) channel.sendToQueue('q', Buffer.from('last'), { persistent: true })
    await until('amqplib has written the publishes', () => socket.writableLength > 0)
    const publishBytes = socket.writableLength
    void connection.close().catch(() => {})
    await until('amqplib has written the close', () => socket.writableLength > publishBytes)
    socket.uncork()
    const states = async () => (await node.list('list_connections', ['state']))?.rows.map(({ state }) => state)
    await expect.poll(states).toContain('blocked')
    socket.destroy() // The node notices that when its heartbeats fail.
    const noticed = () => node.logTail(20).includes('connection closed')
    await until('the node has noticed the end', noticed)

    expect(await node.stop()).toBe(0)
    node.start()
    await node.ready()

    await expect.poll(messageCount).toBe(3)
  },
)
