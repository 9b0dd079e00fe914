/** The API for running a broker inside another program. This file is published as it is, so it imports nothing. */
/// <reference lib="esnext.disposable" />

/** The protocols that have a port of their own. AMQP 1.0 shares the AMQP port. */
export type BrokerProtocol = 'mqtt' | 'stomp' | 'stream' | 'web-amqp' | 'web-mqtt' | 'web-stomp'

/** An unknown option is an error. Relative paths start at the working directory. */
export interface BrokerOptions {
  /** The AMQP port. Default: a free port. In a cluster it applies to the first node; the others use free ports. */
  readonly port?: number
  /** The address to listen on. Default: 127.0.0.1. */
  readonly host?: string
  /** The directory for durable data, with one subfolder per node, which a running node locks. Default: in memory. */
  readonly directory?: string
  /** The number of nodes in the cluster, up to 16. Default: 1. */
  readonly nodes?: number
  /** Enables the HTTP API, on a free port (`true`) or on the given one. Default: disabled. */
  readonly http?: boolean | number
  /** Enables these protocols, each on a free port. For a fixed port, put the listener's key in `settings` instead. */
  readonly protocols?: readonly BrokerProtocol[]
  /**
   * The contents of a definitions file, such as `{ queues: [{ vhost: '/', name: 'orders' }] }`. The default user stays,
   * with all permissions in the new virtual hosts unless the definitions list that user.
   */
  readonly definitions?: object
  /** Keys of `rabbitmq.conf` with their values. */
  readonly settings?: { readonly [key: string]: string | number | boolean }
  /** The level of the log on standard output. Default: silent. */
  readonly log?: 'debug' | 'info' | 'warn' | 'error' | 'silent'
}

export interface BrokerNode {
  /**
   * Logs in to the default virtual host, as in `amqp://guest:guest@127.0.0.1:40123`. If definitions have left the
   * default user unable to log in, the URL has the administrator `warren-embedded`, with a random password.
   */
  readonly url: string
  /** The login of `url`, for the HTTP API and the other protocols. */
  readonly username: string
  readonly password: string
  readonly port: number
  /** The URL of the HTTP API, if it is enabled. */
  readonly httpUrl: string | undefined
  /** The addresses of the enabled protocols, as in `mqtt://127.0.0.1:40124` and `ws://127.0.0.1:40125/ws`. */
  readonly urls: { readonly [protocol in BrokerProtocol]?: string }
  /**
   * Closes connections, ports and files, so that the process can exit. Durable data stays for `start`. A pending
   * `start`, `restart` or `reset` starts no node afterwards, and rejects instead. Idempotent.
   */
  stop(): Promise<void>
  /**
   * Starts again on the same ports, and resolves when clients can connect. A node of a cluster waits for the other
   * nodes that it needs, and rejects after a minute or when it is stopped. Idempotent.
   */
  start(): Promise<void>
  /** `stop` and `start`. Durable queues keep their persistent messages, also without a `directory`. */
  restart(): Promise<void>
  /** Cuts every client connection without a closing handshake, as a network failure does. */
  dropConnections(): Promise<void>
}

/** A broker. In a cluster, the addresses are those of the first node, and the methods apply to all nodes. */
export interface Broker extends BrokerNode, AsyncDisposable {
  readonly nodes: readonly BrokerNode[]
  /**
   * Deletes all messages and restores the definitions of a first start, after starting any stopped node. Consumers
   * are cancelled. Connections stay open, unless their user or virtual host is deleted.
   */
  reset(): Promise<void>
}

export type StartBroker = (options?: BrokerOptions) => Promise<Broker>
