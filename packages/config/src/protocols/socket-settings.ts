/** The `tcp_listen_options` of AMQP and of the protocol plugins. */
import { Socket } from 'node:net'
import { fail } from '@warren/kernel'
import { duration } from '../values/amount.ts'
import { lenient, optional, type Prefixed, single, type ValuesOf } from '../values/setting.ts'
import { BOOLEAN, type SettingType, strict, wholeNumber, withWords } from '../values/setting-type.ts'

export interface SocketOptions {
  /** Whether the sockets use TCP keepalive. */
  readonly keepsAlive?: boolean
  /** Whether the sockets use Nagle's algorithm. */
  readonly delaysWrites?: boolean
  /** A client that has logged in, and does not take part in the close, gets a TCP reset. */
  readonly resets?: boolean
  readonly typeOfService?: number | undefined
  readonly sendTimeoutMs?: number | undefined
}

const BYTE = strict(wholeNumber(0, 255, 184))
const TYPE_OF_SERVICE: SettingType<number> = {
  ...BYTE,
  parse: (text) =>
    text === '0' || 'setTypeOfService' in Socket.prototype
      ? BYTE.parse(text)
      : fail('this version of Node.js cannot set it'),
}

export function socketSettings(key: string, title: string) {
  return {
    KeepsAlive: single({
      key: `${key}.keepalive`,
      type: BOOLEAN,
      default: false,
      text: `Whether ${title} connections use TCP keepalive, with the intervals of the operating system.`,
    }),
    HasNoDelay: single({
      key: `${key}.nodelay`,
      type: BOOLEAN,
      default: true,
      text: `Whether ${title} connections send small packets at once, without Nagle's algorithm.`,
    }),
    ...lenient({
      TypeOfService: optional({
        key: `${key}.tos`,
        type: TYPE_OF_SERVICE,
        text: 'The type of service (DSCP and ECN bits) of outgoing IP packets. For IPv4 clients, the listener needs an IPv4 address such as `0.0.0.0`.',
      }),
      Lingers: single({
        key: `${key}.linger.on`,
        type: BOOLEAN,
        default: title === 'AMQP',
        text: 'With a linger timeout of 0: whether a connection that the node drops ends with a TCP reset.',
      }),
      LingerSeconds: single({
        key: `${key}.linger.timeout`,
        type: duration('s', 0, 2 ** 31 - 1, 0),
        default: 0,
        text: 'With any value above 0, the operating system still sends the pending output of a dropped connection.',
      }),
    }),
  }
}

function sendTimeout(prefix: string) {
  return optional({
    key: `${prefix}tcp_listen_options.send_timeout`,
    type: withWords(duration('ms', 0, 2 ** 31 - 1, 15_000), { infinity: undefined }),
    defaultText: 'no limit',
    text: 'Time after which the connection of a client that does not read its pending output is closed.',
  })
}

/** MQTT applies its timeout in the protocol, which records the reason for the disconnection. */
export const SEND_TIMEOUT_SETTINGS = lenient({
  amqpSendTimeoutMs: sendTimeout(''),
  stompSendTimeoutMs: sendTimeout('stomp.'),
  streamSendTimeoutMs: sendTimeout('stream.'),
})

type Protocol = 'amqp' | 'mqtt' | 'stomp' | 'stream'
type Values = Prefixed<Protocol, ValuesOf<ReturnType<typeof socketSettings>>> & ValuesOf<typeof SEND_TIMEOUT_SETTINGS>

export function socketOptionsOf(protocol: Protocol, values: Values): SocketOptions {
  return {
    keepsAlive: values[`${protocol}KeepsAlive`],
    delaysWrites: !values[`${protocol}HasNoDelay`],
    resets: values[`${protocol}Lingers`] && values[`${protocol}LingerSeconds`] === 0,
    typeOfService: values[`${protocol}TypeOfService`],
    sendTimeoutMs: protocol === 'mqtt' ? undefined : values[`${protocol}SendTimeoutMs`],
  }
}
