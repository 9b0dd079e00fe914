/** Tries the transfer of a socket on a loopback connection, because a release of Node.js may refuse or break it. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Server, Socket } from 'node:net'
import { MessageChannel, receiveMessageOnPort } from 'node:worker_threads'
import { errorMessage } from '@warren/kernel'
import { CAN_TRANSFER_SOCKETS, transferSocket } from './socket-internals.ts'

const LOOPBACK = '127.0.0.1'
/** The trial takes a few milliseconds. This covers a machine that is overloaded. */
const TRIAL_MS = 10_000

type Pair = { readonly client: Socket; readonly accepted: Socket }

/**
 * Returns the reason if a socket does not work after its transfer. Without a loopback connection nothing is known, and
 * no failure is reported: each later transfer is checked too (LINK-3).
 */
export async function tryTransfer(kind: 'used' | 'unused'): Promise<string | undefined> {
  if (!CAN_TRANSFER_SOCKETS) return 'this needs Node.js 26.6 or later, and a system other than Windows'
  const signal = AbortSignal.timeout(TRIAL_MS)
  using cleanup = new DisposableStack()
  const pair = await openPair(cleanup, signal).catch(() => undefined)
  if (pair === undefined) return undefined

  const { client, accepted } = pair
  const { port1, port2 } = new MessageChannel()
  cleanup.defer(() => port1.close())
  try {
    if (kind === 'used') await exchange(client, accepted, signal)
    const failure = transferSocket(port1, { socket: accepted })
    if (failure !== undefined) return failure

    const arrived: unknown = receiveMessageOnPort(port2)?.message?.socket
    if (!(arrived instanceof Socket)) return 'the socket did not arrive'
    await exchange(client, own(arrived, cleanup), signal)
    return undefined
  } catch (error) {
    return errorMessage(error)
  }
}

async function openPair(cleanup: DisposableStack, signal: AbortSignal): Promise<Pair | undefined> {
  const server: Server = createServer({ pauseOnConnect: true }, (socket) => own(socket, cleanup))
  cleanup.defer(() => server.close())
  await once(server.on('error', () => undefined).listen(0, LOOPBACK), 'listening', { signal })

  const client = own(connect((server.address() as AddressInfo).port, LOOPBACK), cleanup)
  const [[accepted]] = await Promise.all([once(server, 'connection', { signal }), once(client, 'connect', { signal })])
  // Another program may have connected first.
  return accepted.remotePort === client.localPort ? { client, accepted } : undefined
}

/** A socket's error reaches the step that waits for it, and must not end the process afterwards. */
function own(socket: Socket, cleanup: DisposableStack): Socket {
  return cleanup.adopt(socket, () => socket.destroy()).on('error', () => undefined)
}

/** Sends one byte in each direction, and returns outside the sockets' reads. */
async function exchange(first: Socket, second: Socket, signal: AbortSignal): Promise<void> {
  const received = [first, second].map((socket) => once(socket.resume(), 'data', { signal }))
  first.write('?')
  second.write('!')
  await Promise.all(received)
  await new Promise(setImmediate)
}
