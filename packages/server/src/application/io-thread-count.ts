/** Decides how many I/O threads a node has (decision 0150). */
import type { Config } from '@warren/config'
import type { Log } from '@warren/kernel'
import { tryTransfer } from '../listeners/sockets/transfer-trial.ts'

const MIB = 1024 * 1024
/** A thread's heap and rings should be a small part of the watermark. */
const WATERMARK_BYTES_PER_THREAD = 128 * MIB
/** A node needs this much for itself and its messages. */
const RESERVED_WATERMARK_BYTES = 256 * MIB

export interface Machine {
  /** The cores on which the process may run. */
  readonly cores: number
  /** The container's CPU time per second. Infinity without a quota. */
  readonly cpuQuotaMs: number
  readonly watermarkBytes: number
}

export interface IoThreadPlan {
  readonly count: number
  /** See `IoThreadsOptions`. */
  readonly keepsPlainSockets: boolean
}

type ThreadSettings = Pick<Config, 'ioThreads' | 'nodesPerMachine'>

/** Tries the transfers that the threads need, so that a Node.js without them shows at the start, and not under load. */
export async function planIoThreads(config: ThreadSettings, machine: Machine, log: Log): Promise<IoThreadPlan> {
  const count = ioThreadCount(config, machine)
  const usedFailure = count === 0 ? undefined : await tryTransfer('used')
  if (usedFailure === undefined) return { count, keepsPlainSockets: false }

  const unusedFailure = await tryTransfer('unused')
  if (unusedFailure === undefined) {
    log.warn('I/O threads serve only TLS clients: a socket in use cannot be transferred', { reason: usedFailure })
    return { count, keepsPlainSockets: true }
  }
  const level = config.ioThreads === undefined ? 'info' : 'warn'
  log[level]('io_threads ignored: Node.js cannot transfer sockets on this system', { reason: unusedFailure })
  return { count: 0, keepsPlainSockets: true }
}

export function ioThreadCount(config: ThreadSettings, machine: Machine): number {
  if (config.ioThreads !== undefined) return config.ioThreads
  if (config.nodesPerMachine > 1) return 0 // The group's other nodes use the further cores.

  const cores = Math.min(machine.cores, machine.cpuQuotaMs / 1000)
  const byCores = cores >= 8 ? 4 : cores >= 4 ? 2 : 0
  const byMemory = Math.floor((machine.watermarkBytes - RESERVED_WATERMARK_BYTES) / WATERMARK_BYTES_PER_THREAD)
  return Math.max(0, Math.min(byCores, byMemory))
}
