// The protocol side of a worker that consumes orders and settles each in a transaction.
import { createConnection } from 'node:net'
import type { Channel, ConsumeMessage } from 'amqplib'
import type { LocalNode } from '../../nodes/index.ts'
import type { Outcome } from '../histories/transaction-history.ts'
import { answered } from './timed-session.ts'
import { RESPONSE_MS, waitUntil, withSession } from './workload.ts'

/** amqplib has no methods for the class tx. These are its ids of the requests; each response has the next id. */
const TX = { select: 0x5a_000a, commit: 0x5a_0014, rollback: 0x5a_001e } as const
const PREFETCH = 2

export interface Order {
  readonly id: string
  /** Publishes `body` to the queues and acknowledges the order in one transaction. Rejects if the outcome is unknown. */
  transact(body: string, queues: readonly string[], end: 'commit' | 'rollback'): Promise<Outcome>
}

/** Subscribes to `queue`, and runs `work` with the list to which the orders are added. */
export type Worker = (
  node: LocalNode,
  queue: string,
  work: (orders: Order[], isClosed: () => boolean) => Promise<void>,
) => Promise<void>

export const amqpWorker: Worker = (node, queue, work) =>
  withSession(node, async (session) => {
    const channel = await answered('channel.open', session, session.connection.createChannel())
    let failure: string | undefined
    channel.on('error', (error) => {
      failure = String(error)
    })
    const request = (method: keyof typeof TX): Promise<unknown> => {
      const raw = channel as Channel & { rpc(id: number, fields: object, responseId: number): Promise<unknown> }
      return answered(`tx.${method}`, session, raw.rpc(TX[method], {}, TX[method] + 1))
    }
    const orderOf = (message: ConsumeMessage): Order => ({
      id: String(message.content),
      async transact(body, queues, end) {
        for (const output of queues) channel.sendToQueue(output, Buffer.from(body), { persistent: true })
        channel.ack(message)
        try {
          await request(end)
          return end === 'commit' ? 'committed' : 'rolled back'
        } catch (error) {
          if (`${error} ${failure}`.includes('partial tx completion')) return 'rolled back'
          throw error
        }
      },
    })
    const orders: Order[] = []
    await request('select')
    await answered('basic.qos', session, channel.prefetch(PREFETCH))
    const consuming = channel.consume(queue, (message) => {
      if (message === null) failure = 'cancelled'
      else orders.push(orderOf(message))
    })
    await answered('basic.consume', session, consuming)
    await work(orders, () => session.isBroken || failure !== undefined)
  })

export const stompWorker: Worker = async (node, queue, work) => {
  const socket = createConnection({ host: node.options.address, port: node.port('stomp'), noDelay: true })
  socket.setTimeout(RESPONSE_MS, () => socket.destroy())
  socket.on('error', () => socket.destroy())
  const send = (command: string, headers: readonly string[], body = ''): void =>
    void socket.write(`${[command, ...headers].join('\n')}\n\n${body}\0`)
  /** The RECEIPT and ERROR frames that no transaction has taken yet. */
  const responses: string[] = []
  const orderOf = (frame: string): Order => ({
    id: frame.slice(frame.indexOf('\n\n') + 2),
    async transact(body, queues, end) {
      send('BEGIN', ['transaction:t'])
      for (const output of queues)
        send('SEND', [`destination:/amq/queue/${output}`, 'transaction:t', 'persistent:true'], body)
      send('ACK', [`id:${/\nack:(.*)/.exec(frame)?.[1]}`, 'transaction:t'])
      send(end === 'commit' ? 'COMMIT' : 'ABORT', ['transaction:t', 'receipt:r'])
      await waitUntil(() => responses.length > 0 || socket.destroyed)
      const response = responses.shift() ?? 'the STOMP connection closed'
      if (response.startsWith('RECEIPT')) return end === 'commit' ? 'committed' : 'rolled back'
      if (response.includes('the transaction was rolled back')) return 'rolled back'
      throw new Error(response)
    },
  })
  const orders: Order[] = []
  let rest = ''
  socket.on('data', (data) => {
    const frames = `${rest}${data}`.split('\0')
    rest = frames.pop() ?? ''
    for (const frame of frames.map((text) => text.trimStart())) {
      if (frame.startsWith('MESSAGE')) orders.push(orderOf(frame))
      else if (!frame.startsWith('CONNECTED')) responses.push(frame)
      if (frame.startsWith('ERROR')) socket.destroy()
    }
  })
  send('CONNECT', ['accept-version:1.2', 'host:/', 'login:guest', 'passcode:guest'])
  send('SUBSCRIBE', ['id:1', `destination:/amq/queue/${queue}`, 'ack:client-individual', `prefetch-count:${PREFETCH}`])
  await work(orders, () => socket.destroyed).finally(() => socket.destroy())
}
