// STOMP workers turn each order into a debit and a credit in one transaction, while each of three real nodes is killed.
import { once } from 'node:events'
import { createConnection } from 'node:net'
import { setTimeout as delay } from 'node:timers/promises'
import { withChannel } from '@warren/testkit/embedded'
import { startApiCluster } from '@warren/testkit/http'
import { type LocalNode, until } from '@warren/testkit/nodes'
import { expect, onTestFinished, test } from 'vitest'

const ORDERS = 240
const WAIT_MS = 120_000

function frame(command: string, headers: readonly string[], body = ''): string {
  return `${[command, ...headers].join('\n')}\n\n${body}\0`
}

/** Works until its connection ends. `committed` is called after each commit. */
async function work(node: LocalNode, stop: AbortSignal, committed: () => void): Promise<void> {
  const socket = createConnection({ host: '127.0.0.1', port: node.port('stomp'), signal: stop })
  socket.write(frame('CONNECT', ['accept-version:1.2', 'host:/', 'login:guest', 'passcode:guest']))
  socket.write(
    frame('SUBSCRIBE', ['id:1', 'destination:/amq/queue/orders', 'ack:client-individual', 'prefetch-count:1']),
  )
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
      const send = (queue: string): string =>
        frame('SEND', [`destination:/amq/queue/${queue}`, 'transaction:t', 'persistent:true'], order)
      const steps = [send('debit'), send('credit'), frame('ACK', [`id:${id}`, 'transaction:t'])]
      socket.write(
        [frame('BEGIN', ['transaction:t']), ...steps, frame('COMMIT', ['transaction:t', 'receipt:r'])].join(''),
      )
    }
  })
  await once(socket, 'close').catch(() => {}) // A killed node resets or refuses the connection.
}

test('each order becomes one debit and one credit, whichever node is killed', { timeout: 600_000 }, async () => {
  const cluster = await startApiCluster(3, ['--metrics-port', '0'], ['stomp'])
  const stop = new AbortController()
  onTestFinished(async () => {
    stop.abort()
    await cluster.close()
  })
  const nodes = [1, 2, 3].map((number) => cluster.node(number))
  for (const [number, queue, type] of [
    [1, 'orders', 'quorum'],
    [2, 'debit', 'classic'],
    [3, 'credit', 'quorum'],
  ] as const) {
    const settings = { 'x-queue-type': type, ...(type === 'quorum' && { 'x-delivery-limit': -1 }) }
    await withChannel({ url: cluster.node(number).uri }, (channel) =>
      channel.assertQueue(queue, { arguments: settings }),
    )
  }
  const orders = Array.from({ length: ORDERS }, (_, order) => String(order))
  await withChannel({ url: cluster.node(1).uri }, async (channel) => {
    for (const order of orders) channel.sendToQueue('orders', Buffer.from(order), { persistent: true })
    await expect.poll(async () => (await channel.checkQueue('orders')).messageCount, { timeout: WAIT_MS }).toBe(ORDERS)
  })

  let commits = 0
  let atCommit = (): void => {}
  const runWorkers = (signal: AbortSignal): Promise<unknown> =>
    Promise.all(
      [...nodes, ...nodes].map(async (node) => {
        while (!signal.aborted) {
          await work(node, signal, () => {
            commits += 1
            atCommit()
          })
          await delay(200)
        }
      }),
    )
  for (const node of nodes) {
    const round = new AbortController()
    const workers = runWorkers(AbortSignal.any([round.signal, stop.signal]))
    const target = commits + ORDERS / 6
    await new Promise<void>((resolve) => {
      atCommit = () => commits === target && resolve()
    })
    await node.kill()
    round.abort()
    await workers
    node.start()
    await node.ready(WAIT_MS)
  }
  const workers = runWorkers(stop.signal)
  const listed = (): Promise<string> => cluster.node(1).mustCtl('-q', 'list_queues', 'name', 'messages')
  await until('all orders are processed', async () => /^orders\t0$/m.test(await listed()), WAIT_MS)
  stop.abort()
  await workers

  await withChannel({ url: cluster.node(1).uri }, async (channel) => {
    for (const queue of ['debit', 'credit']) {
      const found: string[] = []
      await channel.consume(queue, (message) => found.push(String(message?.content)), { noAck: true })
      await expect.poll(() => found.length, { timeout: WAIT_MS }).toBeGreaterThanOrEqual(ORDERS)
      await channel.checkQueue(queue)
      expect(found.sort()).toEqual(orders.toSorted())
    }
  })
})
