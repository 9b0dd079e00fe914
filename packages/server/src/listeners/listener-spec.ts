/** A row of the node's listener table, and the dependencies of all rows. */
import type { Address, SocketOptions } from '@warren/config'
import type { Log } from '@warren/kernel'
import type { Broker, Protocol } from '@warren/session'
import type { HostNames } from './options/host-names.ts'
import type { PreLoginLimiter } from './pre-login-limiter.ts'
import type { TransportDependencies } from './socket-transport.ts'
import type { IoThreads, ListenerOnThreads } from './threads/io-threads.ts'
import type { WebSocketOptions } from './web-socket/web-socket-acceptor.ts'

/** The dependencies that the listeners of all protocols share. */
export interface ListenerDependencies extends TransportDependencies {
  readonly broker: Broker
  readonly log: Log
  readonly preLoginLimiter: PreLoginLimiter
  /** The file descriptors that clients may use, also during their handshakes. Absent if the limit is unknown. */
  readonly clientSockets?: ConnectionCount | undefined
  /** The other nodes of the group listen on the same ports, and the kernel spreads the connections. */
  readonly sharesPorts?: boolean
  /** Absent without `reverse_dns_lookups`. */
  readonly hostNames?: HostNames | undefined
  /** Absent if the node has none. */
  readonly threads?: IoThreads | undefined
  /** The time limit for the PROXY header; undefined if the PROXY protocol is off. */
  readonly proxyTimeoutMs: number | undefined
}

/** One row of the node's listener table. */
export interface ListenerSpec extends SocketOptions {
  readonly protocol: Protocol
  readonly address: Address
  /** For a Unix domain socket. `address` then only describes both ends of its connections. */
  readonly path?: string | undefined
  /** Every user may connect to the Unix domain socket, whatever the umask. */
  readonly isOpenToAll?: boolean
  /** Undefined for plain TCP. */
  readonly tls?: ListenerOnThreads['tls']
  /** The setting that chooses the port, for the error about a port in use. */
  readonly setting: string
  /** Serves the clients whose protocol header asks for AMQP 1.0. */
  readonly amqp10?: Protocol | undefined
  readonly webSocket?: WebSocketOptions | undefined
  /** The plugin that the listener belongs to. */
  readonly plugin?: string
  /** If present, it replaces the value in `ListenerDependencies`. */
  readonly proxyTimeoutMs?: number | undefined
  readonly connections?: ConnectionCount | undefined
}

/** A connection limit that several listeners share. */
export interface ConnectionCount {
  readonly max: number
  open: number
}
