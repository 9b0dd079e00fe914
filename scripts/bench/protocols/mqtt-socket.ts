// An MQTT 3.1.1 client on a raw socket, because client libraries cost more per packet than the broker does.
import { connect, type Socket } from 'node:net'

export const PUBLISH = 3
export const PUBACK = 4
const CONNACK = 2
const SUBACK = 9
/** All sockets of the process read into it. */
const READ_BUFFER = Buffer.allocUnsafe(262_144)

export interface MqttClientOptions {
  readonly port: number
  readonly clientId: string
  readonly isPersistent?: boolean
  readonly localAddress?: string
  readonly subscription?: { readonly filter: string; readonly qos: number }
  /** Called with the CONNACK, which messages may follow before `connectMqtt` resolves. */
  readonly onAccepted?: (socket: Socket, isSessionPresent: boolean) => void
  /** Called for each PUBLISH and PUBACK. `body` is the offset after the fixed header. */
  readonly onPacket?: (type: number, buffer: Buffer, body: number) => void
  /** Called after the packets of each read. */
  readonly onRead?: () => void
}

export function text(value: string): Buffer {
  return Buffer.concat([Buffer.of(0, Buffer.byteLength(value)), Buffer.from(value)])
}

/** The body has fewer than 16,384 bytes. */
export function packet(first: number, ...fields: readonly Buffer[]): Buffer {
  const body = Buffer.concat(fields)
  const length = body.length < 128 ? [body.length] : [(body.length & 0x7f) | 0x80, body.length >> 7]
  return Buffer.concat([Buffer.of(first, ...length), body])
}

/** Resolves when the client is connected and has its subscription. */
export function connectMqtt(options: MqttClientOptions): Promise<Socket> {
  const { port, clientId, isPersistent = false, localAddress = '127.0.0.1', subscription } = options
  return new Promise((resolve, reject) => {
    const receive = (type: number, buffer: Buffer, body: number): void => {
      if (type !== CONNACK && type !== SUBACK) options.onPacket?.(type, buffer, body)
      else if (type === CONNACK ? buffer[body + 1] !== 0 : buffer[body + 2] !== subscription?.qos)
        socket.destroy(new Error(`the broker refused ${clientId}`))
      else if (type === CONNACK) accepted(buffer[body] === 1)
      else resolve(socket)
    }
    const accepted = (isSessionPresent: boolean): void => {
      options.onAccepted?.(socket, isSessionPresent)
      if (subscription === undefined) resolve(socket)
      else socket.write(packet(0x82, Buffer.of(0, 1), text(subscription.filter), Buffer.of(subscription.qos)))
    }
    let rest: Buffer | undefined
    const callback = (bytes: number): boolean => {
      const chunk = READ_BUFFER.subarray(0, bytes)
      rest = splitPackets(rest === undefined ? chunk : Buffer.concat([rest, chunk]), receive)
      options.onRead?.()
      return true
    }
    const socket = connect({
      host: '127.0.0.1',
      port,
      localAddress,
      noDelay: true,
      onread: { buffer: READ_BUFFER, callback },
    })
    socket.on('error', reject).on('close', () => reject(new Error(`the broker closed ${clientId}`)))
    const flags = Buffer.of(4, isPersistent ? 0xc0 : 0xc2, 0, 0)
    socket.write(packet(0x10, text('MQTT'), flags, text(clientId), text('guest'), text('guest')))
  })
}

/** Returns a copy of the incomplete packet at the end, if there is one. */
function splitPackets(input: Buffer, receive: NonNullable<MqttClientOptions['onPacket']>): Buffer | undefined {
  let at = 0
  while (at + 2 <= input.length) {
    const low = input[at + 1] ?? 0
    const body = at + (low < 128 ? 2 : 3)
    const end = body + (low < 128 ? low : (low & 0x7f) + ((input[at + 2] ?? 0) << 7))
    if (end > input.length) break
    receive((input[at] ?? 0) >> 4, input, body)
    at = end
  }
  return at === input.length ? undefined : Buffer.from(input.subarray(at))
}
