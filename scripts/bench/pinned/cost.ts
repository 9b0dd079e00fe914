// The figures that every kind of row in the `pinned` benchmark measures.
import { allThreadsMs, mainThreadMs } from '@warren/testkit/nodes'
import type { System } from '../messages/systems.ts'

/** The CPU time that the nodes of each system use for a phase. Unlike wall time, it means the same on a busy machine. */
export interface Phases {
  readonly warmUpSeconds: number
  readonly sampleSeconds: number
}

/** The CPU time of all nodes for one delivery, commit, temporary queue or idle second. */
export interface Cost {
  readonly micros: number
  /** Leaves out the threads that compile, collect garbage and write to disk. */
  readonly mainThreadMicros: number
}

/** The totals of one system at one moment. */
export interface Reading {
  /** Deliveries, commits, queues or seconds. */
  readonly count: number
  readonly processorMs: number
  readonly mainThreadMs: number
}

export const NO_READING: Reading = { count: 0, processorMs: 0, mainThreadMs: 0 }

export function readingOf(system: System, count: number): Reading {
  const total = (read: (processId: number | undefined) => number): number =>
    system.processIds().reduce((sum: number, id) => sum + read(id), 0)
  return { count, processorMs: total(allThreadsMs), mainThreadMs: total(mainThreadMs) }
}

export function costBetween(first: Reading, last: Reading): Cost {
  const each = (total: keyof Reading): number => ((last[total] - first[total]) * 1000) / (last.count - first.count)
  return { micros: each('processorMs'), mainThreadMicros: each('mainThreadMs') }
}
