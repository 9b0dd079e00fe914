/** The API for running a broker inside another program. This file is published as it is, so it imports nothing. */

/** The protocols that have a port of their own. AMQP 1.0 shares the AMQP port. */
export type BrokerProtocol = 'mqtt' | 'stomp' | 'stream' | 'web-amqp' | 'web-mqtt' | 'web-stomp'

export interface BrokerOptions {
  /** The AMQP port. Default: a free port. In a cluster it applies to the first node; the others use free ports. */
  readonly port?: number
  /** The address to listen on. Default: 127.0.0.1. */
  readonly host?: string
  /** The directory for durable data, with one subfolder per node. Default: all data is in memory. */
  readonly directory?: string
  /** The number of nodes in the cluster. Default: 1. */
  readonly nodes?: number
  /** Enables the HTTP API, on a free port (`true`) or on the given one. Default: disabled. */
  readonly http?: boolean | number
  /** Enables these protocols, each on a free port. For a fixed port, put the listener's key in `settings` instead. */
  readonly protocols?: readonly BrokerProtocol[]
  /** Keys of `rabbitmq.conf` with their values. */
  readonly settings?: { readonly [key: string]: string | number | boolean }
  /** The level of the log on standard output. Default: silent. */
  readonly log?: 'debug' | 'info' | 'warn' | 'error' | 'silent'
}

export interface BrokerNode {
  /** As in `amqp://guest:guest@127.0.0.1:40123`. */
  readonly url: string
  readonly port: number
  /** The URL of the HTTP API, if it is enabled. */
  readonly httpUrl: string | undefined
  /** The addresses of the enabled protocols, as in `mqtt://127.0.0.1:40124` and `ws://127.0.0.1:40125/ws`. */
  readonly urls: { readonly [protocol in BrokerProtocol]?: string }
}

/** A running broker. In a cluster, `url` and `port` are those of the first node. */
export interface Broker extends BrokerNode {
  readonly nodes: readonly BrokerNode[]
  /** Closes connections, ports and files, so that the process can exit. Idempotent. */
  stop(): Promise<void>
}

export type StartBroker = (options?: BrokerOptions) => Promise<Broker>
