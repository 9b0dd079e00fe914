/** Lets a node on the same machine have the CPU first, so that a backup delays its confirms less (decision 0040). */
import { existsSync, readdirSync } from 'node:fs'
import { constants, getPriority, setPriority } from 'node:os'

/** On a machine without an idle core, ctl still gets about a tenth of one. */
const PRIORITY = constants.priority.PRIORITY_BELOW_NORMAL
/** On Linux each thread has its own priority, which a new thread inherits. */
const THREAD_LIST = '/proc/self/task'

/** Never raises the priority, and never fails. */
export function lowerCpuPriority(): void {
  for (const id of existsSync(THREAD_LIST) ? readdirSync(THREAD_LIST).map(Number) : [process.pid]) {
    try {
      if (getPriority(id) < PRIORITY) setPriority(id, PRIORITY)
    } catch {
      // The thread has ended, or a sandbox forbids the call. The backup works at any priority.
    }
  }
}
