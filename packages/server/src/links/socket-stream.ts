/** The TCP or TLS connection from a shovel or federation link to a remote broker. */
import { connect, isIP, type Socket } from 'node:net'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'
import { clientContext, NETWORK_ERRORS } from '@warren/platform'
import type { BrokerAddress, ByteStream, StreamOwner, TlsWishes } from '@warren/shovel'

/** Several times the size of a typical socket read. */
const READ_BYTES = 262_144

export class SocketStream implements ByteStream {
  readonly #socket: Socket

  /** Throws with a text for the operator if a TLS file named in the address is unusable. */
  constructor(address: BrokerAddress, owner: StreamOwner) {
    const buffer = Buffer.allocUnsafeSlow(READ_BYTES)
    const onread = {
      buffer,
      callback: (bytes: number) => {
        owner.received(buffer, bytes)
        return true
      },
    }
    const { host = '', port, tls } = address
    const place = { host, port, noDelay: true, keepAlive: true, onread }
    // Node.js documents `onread` for TLS, although its type declarations omit it.
    this.#socket = tls === undefined ? connect(place) : connectTls({ ...place, ...tlsOptions(host, tls) })
    this.#socket.on('drain', () => owner.drained())
    this.#socket.on('error', (error: NodeJS.ErrnoException) => owner.closed(reasonOf(error, address)))
    this.#socket.on('close', () => owner.closed('connection closed by the broker'))
  }

  get unsentBytes(): number {
    return this.#socket.writableLength
  }

  write(bytes: Buffer): void {
    if (!this.#socket.destroyed) this.#socket.write(bytes)
  }

  pause(): void {
    this.#socket.pause()
  }

  resume(): void {
    this.#socket.resume()
  }

  destroy(): void {
    this.#socket.removeAllListeners()
    this.#socket.on('error', () => undefined) // Errors no longer matter.
    // Pending output, such as connection.close, is still sent.
    this.#socket.destroySoon()
  }
}

function tlsOptions(host: string, wishes: TlsWishes): ConnectionOptions {
  const { verifies, serverName } = wishes
  const name = serverName === undefined && isIP(host) === 0 ? host : serverName
  return {
    rejectUnauthorized: verifies,
    ...(typeof name === 'string' ? { servername: name } : {}),
    secureContext: clientContext(wishes),
  }
}

function reasonOf({ code = '', message }: NodeJS.ErrnoException, { shown, tls }: BrokerAddress): string {
  const known = NETWORK_ERRORS[code]
  if (known !== undefined) return `${shown}: ${known}`
  return tls?.verifies === true && /certificate|altnames/i.test(message)
    ? `${shown}: ${message} (cacertfile=FILE in the address sets the trusted CA)`
    : `${shown}: ${message}`
}
