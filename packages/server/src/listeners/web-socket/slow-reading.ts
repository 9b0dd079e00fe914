/**
 * READ-2 for a WebSocket. The input is kept before `ws` parses it, so a part of a message is charged like any other input,
 * and the client's close is answered only after the protocol has received the messages before it.
 */
import type { Socket } from 'node:net'

/** The part of `SocketTransport` that keeps slowly read input. */
interface KeepingTransport {
  readonly hasKeptInput: boolean
  keepsInput(chunk: Buffer, bytes: number): boolean
  afterKeptInput(done: () => void): void
  allowSlowReading(socket: Socket, deliver: (chunk: Buffer, bytes: number) => void, prepare: () => void): void
}

/** `ws` listens to the socket itself, so the socket's events are intercepted, from the first slow read on. */
export function allowSlowWebSocketReading(transport: KeepingTransport, socket: Socket): void {
  const emit = socket.emit.bind(socket)
  const intercept = (event: string | symbol, ...values: unknown[]): boolean => {
    const [chunk] = values
    if (event === 'data' && Buffer.isBuffer(chunk) && transport.keepsInput(chunk, chunk.length)) return true
    if (event === 'end' && transport.hasKeptInput) return true // `SlowInput` ends the socket later.
    if (event !== 'close') return emit(event, ...values)

    transport.afterKeptInput(() => emit(event, ...values))
    return true
  }

  transport.allowSlowReading(
    socket,
    (chunk, bytes) => emit('data', chunk.subarray(0, bytes)),
    () => Object.assign(socket, { emit: intercept }),
  )
}
