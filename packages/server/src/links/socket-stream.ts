/** The way from a shovel to a broker elsewhere: TCP, or TLS. */
import { connect, isIP, type Socket } from 'node:net'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'
import { clientContext, NETWORK_ERRORS } from '@warren/platform'
import type { BrokerAddress, ByteStream, StreamOwner, TlsWishes } from '@warren/shovel'

/** Several times what the kernel hands over at once. */
const READ_BYTES = 262_144

export class SocketStream implements ByteStream {
  readonly #socket: Socket

  /** Throws with a text for operators when a file of the address does not fit. */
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
    // The declared options of TLS do not know `onread`, the documented ones do.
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
    this.#socket.on('error', () => undefined) // Nobody waits for it any more.
    // What was written last, a goodbye perhaps, still goes out.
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
