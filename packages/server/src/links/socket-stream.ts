/** The TCP or TLS connection from a shovel or federation link to a remote broker. */
import { connect, isIP, type Socket } from 'node:net'
import { type ConnectionOptions, connect as connectTls } from 'node:tls'
import type { LinkTls } from '@warren/config'
import { connectToHost, NETWORK_ERRORS, outgoingContext, withAddressAdvice } from '@warren/platform'
import type { BrokerAddress, ByteStream, StreamOwner, TlsWishes } from '@warren/shovel'

/** Several times the size of a typical socket read. */
const READ_BYTES = 262_144

export class SocketStream implements ByteStream {
  readonly #cancel: () => void
  #socket: Socket | undefined = undefined
  /** The output from before the connection was established: the protocol header. */
  #unsent: Buffer[] = []
  #isPaused = false

  /** Throws with a text for the operator if a TLS file named in the address is unusable. */
  constructor(address: BrokerAddress, owner: StreamOwner, configured: LinkTls) {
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
    const secure = tls && tlsOptions(host, tls, configured)
    // Node.js documents `onread` for TLS, although its type declarations omit it.
    const open = (route: object): Socket =>
      secure === undefined ? connect({ ...place, ...route }) : connectTls({ ...place, ...secure, ...route })
    const failed = (error: NodeJS.ErrnoException): void => owner.closed(reasonOf(error, address))
    const connected = (socket: Socket): void => {
      this.#socket = socket
      socket.on('drain', () => owner.drained())
      socket.on('error', failed)
      socket.on('close', () => owner.closed('connection closed by the broker'))
      if (this.#isPaused) socket.pause()
      for (const bytes of this.#unsent.splice(0)) socket.write(bytes)
    }
    this.#cancel = connectToHost({ host, open }, { connected, failed })
  }

  get unsentBytes(): number {
    return this.#socket?.writableLength ?? this.#unsent.reduce((sum, bytes) => sum + bytes.length, 0)
  }

  write(bytes: Buffer): void {
    if (this.#socket === undefined) this.#unsent.push(bytes)
    else if (!this.#socket.destroyed) this.#socket.write(bytes)
  }

  pause(): void {
    this.#isPaused = true
    this.#socket?.pause()
  }

  resume(): void {
    this.#isPaused = false
    this.#socket?.resume()
  }

  destroy(): void {
    this.#cancel()
    this.#socket?.removeAllListeners()
    this.#socket?.on('error', () => undefined) // Errors no longer matter.
    // Pending output, such as connection.close, is still sent.
    this.#socket?.destroySoon()
  }
}

/** The options of the address override those of the node. */
function tlsOptions(host: string, wishes: TlsWishes, configured: LinkTls): ConnectionOptions {
  if (!configured.ok) throw new Error(configured.error)
  const defaults = configured.value
  const serverName = wishes.serverName === null ? 'none' : (wishes.serverName ?? defaults.serverName)
  const hasDefaultKeyFile = defaults.keyFile !== defaults.certFile
  const certFile = wishes.certFile ?? defaults.certFile
  return outgoingContext({
    ...defaults,
    caCertFile: wishes.caCertFile ?? defaults.caCertFile,
    certFile,
    keyFile: wishes.keyFile ?? (hasDefaultKeyFile ? defaults.keyFile : certFile),
    ...(wishes.certFile !== undefined && { inlineCertificates: undefined, inlineKey: undefined }),
    password: wishes.password ?? defaults.password,
    verifies: wishes.verifies ?? defaults.verifies,
    depth: wishes.depth ?? defaults.depth,
    minVersion: wishes.versions?.[0] ?? defaults.minVersion,
    maxVersion: wishes.versions?.at(-1) ?? defaults.maxVersion,
    serverName: serverName ?? (isIP(host) === 0 ? host : undefined),
  })
}

function reasonOf(error: NodeJS.ErrnoException, { shown }: BrokerAddress): string {
  return `${shown}: ${NETWORK_ERRORS[error.code ?? ''] ?? withAddressAdvice(error)}`
}
