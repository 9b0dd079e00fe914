/** Decides how many I/O threads a node has (decision 0150). */
import type { Config } from '@warren/config'

const MIB = 1024 * 1024
/** A thread's heap and rings should be a small part of the watermark. */
const WATERMARK_BYTES_PER_THREAD = 128 * MIB
/** A node needs this much for itself and its messages. */
const RESERVED_WATERMARK_BYTES = 256 * MIB

interface Machine {
  /** The cores on which the process may run. */
  readonly cores: number
  /** The container's CPU time per second. Infinity without a quota. */
  readonly cpuQuotaMs: number
  readonly watermarkBytes: number
  readonly canTransferSockets: boolean
}

export function ioThreadCount(config: Pick<Config, 'ioThreads' | 'nodesPerMachine'>, machine: Machine): number {
  if (!machine.canTransferSockets) return 0
  if (config.ioThreads !== undefined) return config.ioThreads
  if (config.nodesPerMachine > 1) return 0 // The group's other nodes use the further cores.

  const cores = Math.min(machine.cores, machine.cpuQuotaMs / 1000)
  const byCores = cores >= 8 ? 4 : cores >= 4 ? 2 : 0
  const byMemory = Math.floor((machine.watermarkBytes - RESERVED_WATERMARK_BYTES) / WATERMARK_BYTES_PER_THREAD)
  return Math.max(0, Math.min(byCores, byMemory))
}
