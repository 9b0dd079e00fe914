/**
 * Measures the time of a process group without the time that it waits for a CPU, so that a busy machine causes no
 * timeout. Only Linux provides the figures. Elsewhere, elapsed time counts as CPU time.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'

export interface GroupState {
  /** Includes the child processes that have ended. */
  readonly cpuMs: number
  /** True if a process is running, or waiting for a CPU or the disk. */
  readonly isBusy: boolean
}

export interface Times {
  readonly cpuMs: number
  /** The time during which every process of the group was asleep. */
  readonly idleMs: number
}

/** The unit of the times in /proc/PID/stat. */
const TICK_MS = 10
const HAS_PROC = existsSync('/proc/self/stat')

export class TimeMeter implements Times {
  cpuMs = 0
  idleMs = 0
  #groupCpuMs: number

  constructor(start: GroupState) {
    this.#groupCpuMs = start.cpuMs
  }

  /** Adds the `intervalMs` that have led to `state`. */
  add(state: GroupState, intervalMs: number): void {
    this.cpuMs += state.cpuMs - this.#groupCpuMs
    this.#groupCpuMs = state.cpuMs
    if (!state.isBusy) this.idleMs += intervalMs
  }

  exceeds(limit: Times): boolean {
    return this.cpuMs > limit.cpuMs || this.idleMs > limit.idleMs
  }
}

export function stateOfGroup(groupId: number): GroupState {
  if (!HAS_PROC) return { cpuMs: performance.now(), isBusy: true }

  let ticks = 0
  let isBusy = false
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    const fields = statusFields(pid)
    const [state, _parent, group] = fields
    if (Number(group) !== groupId) continue
    for (const time of fields.slice(11, 15)) ticks += Number(time) // utime, stime, cutime and cstime in proc(5).
    isBusy ||= state === 'R' || state === 'D'
  }
  return { cpuMs: ticks * TICK_MS, isBusy }
}

/** The fields after the program's name, or none if the process has ended or is hidden. */
function statusFields(pid: string): readonly string[] {
  try {
    const text = readFileSync(`/proc/${pid}/stat`, 'latin1')
    return text.slice(text.lastIndexOf(')') + 2).split(' ')
  } catch {
    return []
  }
}
