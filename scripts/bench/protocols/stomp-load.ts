// A STOMP publisher and consumer on raw sockets, because client libraries cost more per frame than the broker does.
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import type { Ports } from './brokers.ts'
import type { Load, Row } from './row.ts'

const BODY = 'x'.repeat(100)
/** The limit on messages without a receipt, on undelivered messages, and on unacknowledged deliveries. */
const IN_FLIGHT = 1000

export const STOMP_ROWS: Readonly<Record<string, Row>> = {
  stomp: {
    title: `100 B, persistent, a receipt and an ACK for each, ${IN_FLIGHT} in flight`,
    peers: ['rabbitmq'],
    start,
  },
}

async function start({ stomp: port }: Ports, name: string): Promise<Load> {
  const [publisher, consumer] = [await logIn(port), await logIn(port)]
  const counts = { sent: 0, receipts: 0, delivered: 0 }
  let failure: string | undefined
  const fail = (text: string): void => {
    failure ??= text
  }
  const publish = (): void => {
    let frames = ''
    for (; counts.sent < Math.min(counts.receipts, counts.delivered) + IN_FLIGHT; counts.sent += 1)
      frames += `SEND\ndestination:/queue/${name}\npersistent:true\nreceipt:${counts.sent}\ncontent-length:${BODY.length}\n\n${BODY}\0`
    if (frames !== '') publisher.write(frames, 'latin1')
  }
  onFrames(publisher, fail, (frames) => {
    counts.receipts += frames.length
    publish()
  })
  onFrames(consumer, fail, (frames) => {
    counts.delivered += frames.length
    consumer.write(frames.map((frame) => `ACK\nid:${ackId(frame)}\n\n\0`).join(''), 'latin1')
    publish()
  })
  consumer.write(
    `SUBSCRIBE\nid:0\ndestination:/queue/${name}\nack:client-individual\nprefetch-count:${IN_FLIGHT}\n\n\0`,
  )
  publish()
  return {
    deliveries() {
      if (failure !== undefined) throw new Error(failure)
      return counts.delivered
    },
    async stop() {
      for (const socket of [publisher, consumer]) socket.destroy()
    },
  }
}

async function logIn(port: number): Promise<Socket> {
  const socket = connect({ port, host: '127.0.0.1', noDelay: true }).setEncoding('latin1')
  socket.write('CONNECT\naccept-version:1.2\nhost:/\nlogin:guest\npasscode:guest\n\n\0')
  const [answer] = (await once(socket, 'data')) as [string]
  if (!answer.startsWith('CONNECTED')) throw new Error(answer)
  return socket
}

/** No body contains a NUL, so frames are split at each one. */
function onFrames(socket: Socket, fail: (text: string) => void, receive: (frames: readonly string[]) => void): void {
  let rest = ''
  socket.on('error', (error) => fail(error.message)).on('end', () => fail('the broker closed the connection'))
  socket.on('data', (text: string) => {
    const input = rest + text
    if (input.includes('ERROR\n')) fail(input.slice(input.indexOf('ERROR\n')))
    const frames = input.split('\0')
    rest = frames.pop() ?? ''
    receive(frames)
  })
}

function ackId(frame: string): string {
  const from = frame.indexOf('\nack:') + '\nack:'.length
  return frame.slice(from, frame.indexOf('\n', from))
}
