/** A `ByteStream` on a grpc-js call, for one command of ctl. Streams between nodes use lane-stream.ts. */
import { once } from 'node:events'
import type { Socket } from 'node:net'
import {
  type ChannelCredentials,
  type ChannelOptions,
  Client,
  type ClientDuplexStream,
  credentials,
  type StatusObject,
} from '@grpc/grpc-js'
import type { PeerAddress } from '@warren/cluster'
import type { ByteStream, ByteStreamListener } from './byte-stream.ts'

/** With the default window, a backup would wait for a round trip every 64 KiB. */
const WINDOW_BYTES = 4 * 1024 * 1024
const HANDSHAKE_MS = 5000 // The same as the listener's handshake timeout.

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
  /** See `DialSecurity`. */
  readonly secure: (socket: Socket) => Socket
  readonly messageBytesMax: number
  readonly keepaliveMs: number
}

/** The dialer's end of a stream. It has a connection of its own, which closes with it. */
export class CallStream implements ByteStream {
  listener: ByteStreamListener | undefined
  readonly #call: ClientDuplexStream<Buffer, Buffer>
  #isOver = false

  constructor({ address, path, secure, messageBytesMax, keepaliveMs }: CallOptions) {
    const client = new Client(target(address), credentialsOf(secure), {
      ...CHANNEL_OPTIONS,
      'grpc.keepalive_time_ms': keepaliveMs,
      'grpc.keepalive_timeout_ms': keepaliveMs,
      'grpc.max_send_message_length': -1,
      'grpc.max_receive_message_length': messageBytesMax,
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

/** grpc-js's own credentials support neither pre-shared keys nor a choice by the connected address. */
function credentialsOf(secure: CallOptions['secure']): ChannelCredentials {
  const own = credentials.createInsecure()
  const createConnector = own._createSecureConnector.bind(own)
  own._createSecureConnector = (...given) => ({
    ...createConnector(...given),
    async connect(tcp) {
      const socket = secure(tcp)
      if (socket === tcp) return { socket, secure: false }

      socket.on('error', () => {
        // `once` reports an error of the handshake, and the HTTP/2 session any later one.
      })
      // grpc-js waits for the handshake even after its channel is closed, so a frozen node would leak sockets.
      const timer = setTimeout(() => socket.destroy(new Error('the TLS handshake timed out')), HANDSHAKE_MS)
      await once(socket, 'secureConnect').finally(() => clearTimeout(timer))
      return { socket, secure: true }
    },
  })
  return own
}

function passThrough(bytes: Buffer): Buffer {
  return bytes
}

function target({ host, clusterPort }: PeerAddress): string {
  return host.includes(':') ? `dns:[${host}]:${clusterPort}` : `dns:${host}:${clusterPort}`
}
