/** The configured settings, with the changes that operators have made since the process started. */

import { type Config, passwordProblem } from '@warren/config'
import type { Amount, LogLevelName, NodeSettings } from '@warren/operations'
import { collectGarbage, type LogControl } from '@warren/platform'
import { memoryBytes, type ResourceLimits } from '../application/resource-monitor.ts'
import { EnabledPlugins } from '../settings/enabled-plugins.ts'

export class RunningSettings implements NodeSettings, ResourceLimits {
  memoryRelative: number
  memoryAbsolute: number | undefined
  diskFreeBytesMin: number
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

  constructor(config: Config, log: LogControl) {
    this.memoryRelative = config.memoryRelative
    this.memoryAbsolute = config.memoryAbsolute
    this.memoryAvailable = config.memoryAvailable
    this.diskFreeBytesMin = config.diskFreeBytesMin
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

  /** The present values of the settings that can change, for an additional node that starts later. */
  get current(): Partial<Config> {
    const { memoryRelative, memoryAbsolute, diskFreeBytesMin, nodesPerMachine } = this
    return { memoryRelative, memoryAbsolute, diskFreeBytesMin, nodesPerMachine, ...this.plugins.current }
  }

  setMemoryLimit(amount: Amount): void {
    this.memoryAbsolute = amount.kind === 'absolute' ? amount.bytes : undefined
    if (amount.kind === 'relative') this.memoryRelative = amount.factor
  }

  setDiskFreeLimit(amount: Amount): void {
    this.diskFreeBytesMin = amount.kind === 'absolute' ? amount.bytes : Math.floor(amount.factor * memoryBytes())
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
