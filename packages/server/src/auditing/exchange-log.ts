/** Connects the node's log to `amq.rabbitmq.log`, if `log.exchange` is set. */
import type { Config } from '@warren/config'
import type { Log, VhostName } from '@warren/kernel'
import { LOG_EXCHANGE } from '@warren/model'
import { logExchangeCommands } from '@warren/operations'
import type { LogControl } from '@warren/platform'
import { type BrokerContext, LogExchange } from '@warren/session'

/** The vhost or a majority may come only after the start. */
const CHECK_MS = 5_000

type BrokerParts = Pick<BrokerContext, 'clock' | 'timers' | 'log' | 'metadata' | 'directory'>

interface ExchangeLogOptions {
  readonly config: Config
  readonly log: Log
  readonly logControl: LogControl
}

export class ExchangeLog {
  readonly #options: ExchangeLogOptions
  readonly #broker: BrokerParts
  readonly #vhost: VhostName
  #timer: NodeJS.Timeout | undefined
  #isStopped = false

  constructor(options: ExchangeLogOptions, broker: BrokerParts) {
    this.#options = options
    this.#broker = broker
    this.#vhost = options.config.defaultVhost as VhostName // Used only if a vhost has this name.
  }

  /** Precedes the opening of the listeners, so that the first client can bind a queue. */
  async start(): Promise<void> {
    const { config, log, logControl } = this.#options
    const output = config.logOutputs.find(({ kind }) => kind === 'exchange')
    if (output === undefined || this.#isStopped) return

    const vhost = this.#vhost
    const isJson = output.style.format === 'json'
    logControl.exchange = new LogExchange({ ...this.#broker, nodeName: config.nodeName, vhost, isJson })
    this.#timer = setInterval(() => void this.#declare(), CHECK_MS).unref()
    await this.#declare()
    if (this.#broker.metadata.current.exchange(vhost, LOG_EXCHANGE) === undefined)
      log.warn('log exchange not created yet: it needs its vhost and a majority', { vhost })
  }

  stop(): void {
    this.#isStopped = true
    if (this.#timer === undefined) return
    clearInterval(this.#timer)
    this.#options.logControl.exchange = undefined
  }

  /** The next check repeats a command that has failed. */
  async #declare(): Promise<void> {
    const { metadata } = this.#broker
    if (metadata.current.vhost(this.#vhost) === undefined) return
    for (const command of logExchangeCommands(metadata.current, this.#vhost))
      await new Promise((resolve) => metadata.propose(command, resolve))
  }
}
