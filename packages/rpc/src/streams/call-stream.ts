/** A `ByteStream` on a grpc-js call, for one command of ctl. Streams between nodes use lane-stream.ts. */
import {
  type ChannelCredentials,
  type ChannelOptions,
  Client,
  type ClientDuplexStream,
  credentials,
  type StatusObject,
} from '@grpc/grpc-js'
import type { PeerAddress } from '@warren/cluster'
import { HANDSHAKE_MS, type TlsDialOptions, type TlsIdentity } from '../tls/tls-identity.ts'
import type { ByteStream, ByteStreamListener } from './byte-stream.ts'

/** With the default window, a backup would wait for a round trip every 64 KiB. */
const WINDOW_BYTES = 4 * 1024 * 1024

const CHANNEL_OPTIONS: ChannelOptions = {
  'grpc.use_local_subchannel_pool': 1, // Otherwise streams to one address would share a connection.
  'grpc.keepalive_permit_without_calls': 1,
  'grpc.enable_http_proxy': 0,
  'grpc.service_config_disable_resolution': 1,
  'grpc.enable_retries': 0,
  'grpc.enable_channelz': 0,
  'grpc-node.flow_control_window': WINDOW_BYTES,
}

export interface CallOptions {
  readonly address: PeerAddress
  readonly path: string
  readonly tls: TlsIdentity | undefined
  readonly tlsHost: string | undefined
  readonly messageBytesMax: number
  readonly keepaliveMs: number
}

/** The dialer's end of a stream. It has a connection of its own, which closes with it. */
export class CallStream implements ByteStream {
  listener: ByteStreamListener | undefined
  readonly #call: ClientDuplexStream<Buffer, Buffer>
  #isOver = false

  constructor({ address, path, tls: identity, tlsHost, messageBytesMax, keepaliveMs }: CallOptions) {
    const tls = identity?.dialOptions(tlsHost ?? address.host)
    const client = new Client(target(address), tls === undefined ? credentials.createInsecure() : withDeadline(tls), {
      ...CHANNEL_OPTIONS,
      'grpc.keepalive_time_ms': keepaliveMs,
      'grpc.keepalive_timeout_ms': keepaliveMs,
      'grpc.max_send_message_length': -1,
      'grpc.max_receive_message_length': messageBytesMax,
      // Only proxies look at the SNI name, but it must not be an address.
      ...(tls && { 'grpc.ssl_target_name_override': tls.servername ?? 'warren' }),
    })
    const call = client.makeBidiStreamRequest(path, passThrough, passThrough)
    this.#call = call
    call.on('data', (message: Buffer) => {
      if (!this.#isOver) this.listener?.onMessage(message)
    })
    call.on('error', () => {
      // Every call ends with 'status', which carries the same information.
    })
    call.on('status', (end: StatusObject) => {
      this.#isOver = true
      this.listener?.onEnd({ code: end.code, text: end.details })
      client.close()
    })
  }

  send(message: Uint8Array): void {
    if (!this.#isOver) this.#call.write(Buffer.from(message.buffer, message.byteOffset, message.byteLength))
  }

  end(): void {
    if (!this.#isOver) this.#call.end()
  }

  abort(): void {
    this.#call.cancel() // 'status' follows.
  }
}

/** grpc-js waits for a TLS handshake forever, even after its channel is closed, so a frozen node would leak sockets. */
function withDeadline({ secureContext, checkServerIdentity }: TlsDialOptions): ChannelCredentials {
  const secure = credentials.createFromSecureContext(secureContext, { checkServerIdentity })
  const createConnector = secure._createSecureConnector.bind(secure)
  secure._createSecureConnector = (...given) => {
    const connector = createConnector(...given)
    const connect = connector.connect.bind(connector)
    connector.connect = (socket) => {
      const timer = setTimeout(() => socket.destroy(), HANDSHAKE_MS)
      return connect(socket).finally(() => clearTimeout(timer))
    }
    return connector
  }
  return secure
}

function passThrough(bytes: Buffer): Buffer {
  return bytes
}

function target({ host, clusterPort }: PeerAddress): string {
  return host.includes(':') ? `dns:[${host}]:${clusterPort}` : `dns:${host}:${clusterPort}`
}
