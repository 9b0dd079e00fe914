/**
 * Closes a client's socket with a TCP reset, as RabbitMQ's AMQP listeners do (`linger` is `{true, 0}`). After an ordinary
 * close the client's next write still succeeds, so a publisher that does not read would lose that message unnoticed.
 */
import type { Socket } from 'node:net'

/** `tcp` is the socket itself, or the one below a TLS socket. Output that the client has not received is discarded. */
export function resetSocket(socket: Socket, tcp: Socket): void {
  // libuv refuses a reset during a shutdown, and Node.js then leaks the descriptor. A socket is ended only after the
  // client has closed or answered a close, so that client publishes no more.
  if (!socket.writableEnded && !tcp.destroyed) tcp.resetAndDestroy()
  socket.destroy()
}
