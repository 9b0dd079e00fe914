/** The configured settings, with the changes that operators have made since the process started. */

import { type Config, passwordProblem } from '@warren/config'
import type { Amount, LogLevelName, NodeSettings } from '@warren/operations'
import { collectGarbage, type LogControl } from '@warren/platform'
import { memoryBytes, type ResourceLimits, rereadMemoryBytes } from '../application/resource-monitor.ts'
import { EnabledPlugins } from '../settings/enabled-plugins.ts'

export class RunningSettings implements NodeSettings, ResourceLimits {
  memoryRelative: number
  memoryAbsolute: number | undefined
  readonly memoryAvailable: number | undefined
  /** The number of nodes that share the watermark. It includes surplus nodes until they are removed. */
  nodesPerMachine: number
  readonly plugins: EnabledPlugins
  readonly dataDirectory: string
  readonly vhostsMax: number | undefined
  readonly defaultQueueType: NodeSettings['defaultQueueType']
  readonly superStreamPartitionsMax: number
  readonly partitionHandling: NodeSettings['partitionHandling']
  readonly passwordProblem: NodeSettings['passwordProblem']
  readonly #log: LogControl
  #diskFreeLimit: Amount

  constructor(config: Config, log: LogControl) {
    this.memoryRelative = config.memoryRelative
    this.memoryAbsolute = config.memoryAbsolute
    this.memoryAvailable = config.memoryAvailable
    this.#diskFreeLimit =
      config.diskFreeRelative === undefined
        ? { kind: 'absolute', bytes: config.diskFreeBytesMin }
        : { kind: 'relative', factor: config.diskFreeRelative }
    this.nodesPerMachine = config.nodesPerMachine
    this.plugins = new EnabledPlugins(config)
    this.dataDirectory = config.dataDirectory
    this.vhostsMax = config.vhostsMax
    this.defaultQueueType = config.defaultQueueType
    this.superStreamPartitionsMax = config.protocols.limits.superStreamPartitionsMax
    this.partitionHandling = config.partitionHandling
    this.passwordProblem = (password) => passwordProblem(config, password)
    this.#log = log
  }

  get diskFreeBytesMin(): number {
    const limit = this.#diskFreeLimit
    return limit.kind === 'absolute' ? limit.bytes : Math.floor(limit.factor * (this.memoryAvailable ?? memoryBytes()))
  }

  /** The present values of the settings that can change, for an additional node that starts later. */
  get current(): Partial<Config> {
    const { memoryRelative, memoryAbsolute, diskFreeBytesMin, nodesPerMachine } = this
    const diskFreeRelative = this.#diskFreeLimit.kind === 'relative' ? this.#diskFreeLimit.factor : undefined
    const limits = { memoryRelative, memoryAbsolute, diskFreeBytesMin, diskFreeRelative }
    return { ...limits, nodesPerMachine, ...this.plugins.current }
  }

  /** As in RabbitMQ, this also reads the total memory again. */
  setMemoryLimit(amount: Amount): void {
    rereadMemoryBytes()
    this.memoryAbsolute = amount.kind === 'absolute' ? amount.bytes : undefined
    if (amount.kind === 'relative') this.memoryRelative = amount.factor
  }

  setDiskFreeLimit(amount: Amount): void {
    this.#diskFreeLimit = amount
  }

  setLogLevel(level: LogLevelName): void {
    this.#log.level = level
  }

  collectGarbage(): void {
    collectGarbage()
  }

  logTail(lines: number): readonly string[] {
    return this.#log.recent.last(lines)
  }

  onLogLine(listener: (line: string) => void): () => void {
    return this.#log.recent.listen(listener)
  }
}
