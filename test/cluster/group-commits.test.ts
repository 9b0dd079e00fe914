// Members of a consumer group publish one result for each order in transactions, while the stream's leader is killed.
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { open } from '@warren/testkit/clients'
import { withChannel } from '@warren/testkit/embedded'
import { type LocalNode, queueFacts, startCluster, until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

const ORDERS = 120
const WAIT_MS = 120_000
const GROUP = { 'x-stream-group': 'workers', 'x-stream-offset': 'first' }

/** Works until its connection ends, and calls `committed` after each commit. */
type Worker = (node: LocalNode, stop: AbortSignal, committed: () => void) => Promise<void>

/** Every third order has no result, so its commit only acknowledges. */
const hasResult = (order: string): boolean => Number(order) % 3 > 0

const amqpWorker: Worker = async (node, stop, committed) => {
  const connection = await open(node.uri)
  const closed = new Promise((resolve) => connection.on('error', () => {}).on('close', resolve))
  const close = (): void => void connection.close().catch(() => {})
  stop.addEventListener('abort', close)
  if (stop.aborted) close()
  const channel = (await connection.createChannel()).on('error', close)
  // amqplib has no methods for transactions, so the methods are sent by their numbers.
  const call = (method: number) => channel.rpc(90 * 65_536 + method, {}, 90 * 65_536 + method + 1)
  await call(10)
  await channel.prefetch(1)
  const process = async (message) => {
    if (hasResult(String(message.content))) channel.sendToQueue('results', message.content)
    channel.ack(message)
    await call(20)
  }
  await channel.consume('orders', (message) => process(message).then(committed, close), { arguments: GROUP })
  await closed
}

const stompWorker: Worker = async (node, stop, committed) => {
  const socket = createConnection({ host: '127.0.0.1', port: node.port('stomp'), signal: stop })
  const send = (command: string, headers: object, body = ''): void => {
    const lines = Object.entries(headers).map(([name, value]) => `${name}:${value}\n`)
    socket.write(`${command}\n${lines.join('')}\n${body}\0`)
  }
  send('CONNECT', { 'accept-version': '1.2', host: '/', login: 'guest', passcode: 'guest' })
  send('SUBSCRIBE', {
    id: 1,
    destination: '/amq/queue/orders',
    ack: 'client-individual',
    'prefetch-count': 1,
    ...GROUP,
  })
  let rest = ''
  socket.on('data', (data) => {
    const frames = `${rest}${data}`.split('\0')
    rest = frames.pop() ?? ''
    for (const text of frames) {
      if (/^\n*RECEIPT/.test(text)) committed()
      if (/^\n*ERROR/.test(text)) socket.destroy()
      const id = /\nack:(.*)/.exec(text)?.[1]
      if (id === undefined) continue
      const order = text.slice(text.indexOf('\n\n', 1) + 2)
      send('BEGIN', { transaction: 't' })
      if (hasResult(order)) send('SEND', { destination: '/amq/queue/results', transaction: 't' }, order)
      send('ACK', { id, transaction: 't' })
      send('COMMIT', { transaction: 't', receipt: 'r' })
    }
  })
  await once(socket, 'close')
}

test("each order has one result, although the stream's leader is killed", { timeout: 600_000 }, async () => {
  const cluster = await startCluster(3, { joined: true, protocols: ['stomp'] })
  const stop = new AbortController()
  onTestFinished(async () => {
    stop.abort()
    await cluster.close()
  })
  const orders = Array.from({ length: ORDERS }, (_, order) => String(order))
  await withChannel({ url: cluster.node(2).uri }, (channel) =>
    channel.assertQueue('results', { arguments: { 'x-queue-type': 'quorum' } }),
  )
  await withChannel({ url: cluster.node(1).uri }, async (channel) => {
    await channel.assertQueue('orders', { arguments: { 'x-queue-type': 'stream' } })
    for (const order of orders) channel.sendToQueue('orders', Buffer.from(order))
    await expect.poll(async () => (await channel.checkQueue('orders')).messageCount).toBe(ORDERS)
  })
  const keepWorking = async (work: Worker, node: LocalNode, signal: AbortSignal, committed = () => {}) => {
    while (!signal.aborted) {
      await work(node, signal, committed).catch(() => {}) // A killed node resets or refuses the connection.
      await delay(200)
    }
  }

  // The member is killed with the leader in the first two rounds, and outlives the leader in the third.
  for (const [work, isOnLeader] of [
    [amqpWorker, true],
    [stompWorker, true],
    [amqpWorker, false],
  ] as const) {
    let leader: LocalNode | undefined
    const findLeader = async (): Promise<boolean> => {
      const facts = await queueFacts(cluster.node(1), 'orders', 'leader')
      leader = cluster.nodes.find(({ name }) => name === facts?.leader)
      return leader !== undefined
    }
    await until("the stream's leader is listed", findLeader, WAIT_MS)
    const other = cluster.nodes.find((node) => node !== leader)
    const round = new AbortController()
    let commits = 0
    let killed: Promise<unknown> | undefined
    const working = keepWorking(work, isOnLeader ? leader : other, AbortSignal.any([round.signal, stop.signal]), () => {
      commits += 1
      if (commits === ORDERS / 12) killed = leader.kill()
      if (commits === ORDERS / (isOnLeader ? 12 : 6)) round.abort()
    })
    await working
    await killed
    leader.start()
    await leader.ready(WAIT_MS)
  }
  const working = keepWorking(stompWorker, cluster.node(3), stop.signal)
  const lag = async () => JSON.parse(await cluster.node(1).mustCtl('list_stream_lag', '--formatter', 'json', '-q'))
  await until('all orders are processed', async () => (await lag())[0].lag === 0, WAIT_MS)
  stop.abort()
  await working

  await withChannel({ url: cluster.node(1).uri }, async (channel) => {
    const expected = orders.filter(hasResult)
    const found: string[] = []
    await channel.consume('results', (message) => found.push(String(message?.content)), { noAck: true })
    await expect.poll(() => found.length, { timeout: WAIT_MS }).toBeGreaterThanOrEqual(expected.length)
    await channel.checkQueue('results')
    expect(found.sort()).toEqual(expected.sort())
  })
})
