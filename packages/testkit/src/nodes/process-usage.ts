// Reads the CPU time and memory of other processes on Linux.
import { readdirSync, readFileSync } from 'node:fs'

const MS_PER_TICK = 10 // /proc uses this unit regardless of the kernel's tick rate.
/** The place of `ppid` after the name in a `stat` file. */
const PARENT = 1
/** The places of `utime` and `cutime` after the name in a `stat` file, each followed by the system time. See proc(5). */
const OWN_TIMES = 11
const CHILDREN_TIMES = 13

/** The total user and system time of these processes. A process that cannot be read counts as 0. */
export function processorMs(processIds: readonly (number | undefined)[]): number {
  return processIds.reduce((sum: number, id) => sum + (id === undefined ? 0 : ticks(id)), 0) * MS_PER_TICK
}

/**
 * Like `processorMs`, with all descendants of these processes, running or ended. RabbitMQ's VM has helper processes, and
 * starts `df` to watch the disk. This reads every process of the machine, which takes a few milliseconds.
 */
export function processTreeMs(processIds: readonly (number | undefined)[]): number {
  const all = readdirSync('/proc').map(Number).filter(Number.isInteger)
  const children = Map.groupBy(all, (id) => Number(statFields(id)?.[PARENT]))
  const treeTicks = (id: number): number =>
    (children.get(id) ?? []).reduce((sum, child) => sum + treeTicks(child), ticks(id) + ticks(id, CHILDREN_TIMES))
  return processIds.reduce((sum: number, id) => sum + (id === undefined ? 0 : treeTicks(id)), 0) * MS_PER_TICK
}

/** The CPU time of a running process's main thread. */
export function mainThreadMs(processId: number | undefined): number {
  return threadMs(processId, String(processId))
}

/** The CPU time of a running process's current threads. Unlike `processorMs`, it is not rounded to ticks. */
export function allThreadsMs(processId: number | undefined): number {
  return readdirSync(`/proc/${processId}/task`).reduce((sum, thread) => sum + threadMs(processId, thread), 0)
}

/** The first field of `schedstat` is in nanoseconds. */
function threadMs(processId: number | undefined, thread: string): number {
  return Number.parseInt(readFileSync(`/proc/${processId}/task/${thread}/schedstat`, 'latin1'), 10) / 1_000_000
}

/**
 * The time in which the main threads of these processes have run or waited for a CPU, which are the first two fields
 * of `schedstat`. It is undefined if one of them cannot be read.
 */
export function runnableMs(processIds: readonly number[]): number | undefined {
  try {
    const fields = processIds.flatMap((id) => readFileSync(`/proc/${id}/schedstat`, 'latin1').split(' ', 2))
    return fields.reduce((sum, field) => sum + Number(field), 0) / 1_000_000
  } catch {
    return undefined // The process has exited, or the system has no /proc.
  }
}

/** The CPU time of the child processes of this one that have exited. */
export function childrenProcessorMs(): number {
  return ticks(process.pid, CHILDREN_TIMES) * MS_PER_TICK
}

function ticks(processId: number, field = OWN_TIMES): number {
  const fields = statFields(processId)
  return fields === undefined ? 0 : Number(fields[field]) + Number(fields[field + 1])
}

/** The fields after the process's name, which may hold spaces. */
function statFields(processId: number): readonly string[] | undefined {
  try {
    const stat = readFileSync(`/proc/${processId}/stat`, 'latin1')
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  } catch {
    return undefined // The process has exited, or the system has no /proc.
  }
}

/** Resident memory. */
export function residentMib(processId: number): number {
  const match = /VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${processId}/status`, 'latin1'))
  return match === null ? 0 : Number(match[1]) / 1024
}

export function childProcessIds(parent: number): readonly number[] {
  const isChild = (pid: number): boolean => {
    try {
      return readFileSync(`/proc/${pid}/status`, 'utf8').includes(`\nPPid:\t${parent}\n`)
    } catch {
      return false // The process has ended meanwhile.
    }
  }
  return readdirSync('/proc').map(Number).filter(Number.isInteger).filter(isChild)
}
