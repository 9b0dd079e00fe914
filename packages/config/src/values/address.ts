/** The addresses of listeners. */
import { isIP } from 'node:net'
import { fail, ok } from '@warren/kernel'
import { PORT, type SettingType } from './setting-type.ts'

export interface Address {
  /** Undefined means all interfaces, IPv6 and IPv4. */
  readonly host: string | undefined
  readonly port: number
}

const HOST_NAME = /^[A-Za-z0-9._-]{1,253}$/
const UNIX_SOCKET = /^(?:local|unix):/

export const HOST: SettingType<string> = {
  right: 'an IP address or a host name',
  example: '127.0.0.1',
  parse(value) {
    if (value === '') return fail('empty')
    return isIP(value) !== 0 || HOST_NAME.test(value) ? ok(value) : fail('invalid address')
  },
}

/** `5672`, `127.0.0.1:5672`, `host:5672`. IPv6 is `::1:5672`, as RabbitMQ writes it, or `[::1]:5672`. */
export const LISTENER: SettingType<Address> = {
  right: 'a port, or an address and a port',
  example: '127.0.0.1:5672',
  parse(value) {
    if (UNIX_SOCKET.test(value)) return fail('only listeners.tcp can be a Unix domain socket')
    const match = /^(?:(?:\[([^\]]*)\]|(.*)):)?(\d+)$/.exec(value)
    if (match === null) return fail('missing port')
    const port = PORT.parse(match[3] ?? '')
    if (!port.ok) return fail(`port ${port.error}`)
    const host = match[1] ?? match[2]
    if (host === undefined) return ok({ host, port: port.value })
    const isRight = match[1] === undefined ? HOST.parse(host).ok : isIP(host) === 6
    return isRight ? ok({ host, port: port.value }) : fail('invalid address')
  },
}

export interface SocketPath {
  readonly path: string
}

/** Also `unix:/run/warren-sockets/amqp.sock:0`, or the same with `local:`. As in RabbitMQ, that port has no meaning. */
export const LISTENER_OR_SOCKET: SettingType<Address | SocketPath> = {
  ...LISTENER,
  parse(value) {
    if (!UNIX_SOCKET.test(value)) return LISTENER.parse(value)
    const path = value.replace(UNIX_SOCKET, '').replace(/(?:^|:)\d+$/, '')
    const isPath = path !== '' && !path.endsWith('/') && !path.includes('\0')
    return isPath ? ok({ path }) : fail('invalid socket path')
  },
}

/** `[::]:5672`, `127.0.0.1:5672`. */
export function showAddress({ host, port }: Address): string {
  const shown = host ?? '::'
  return shown.includes(':') ? `[${shown}]:${port}` : `${shown}:${port}`
}

export const LISTENER_OR_NONE: SettingType<Address | 'none'> = {
  ...LISTENER,
  right: 'an address and a port, or none',
  parse: (value) => (value === 'none' ? { ok: true, value } : LISTENER.parse(value)),
}
