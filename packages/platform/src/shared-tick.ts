/**
 * Runs the periodic work of the process from one timer, which does not keep the process alive. Each wake-up of an idle
 * process finds the CPU's caches empty, so the number of wake-ups matters more than the work that each one does.
 *
 * A job never runs before its delay has passed. A job that is added during a tick counts from the start of that tick,
 * as the period of `setInterval` does, so a job that adds itself again keeps a period that is a multiple of the tick.
 */
import { SHARED_TICK_MS, type Timer } from '@warren/kernel'

interface Job {
  /** The job runs at this tick at the latest. Node's timers round to milliseconds, so `dueMs` alone could miss it. */
  readonly dueTick: number
  /** The job runs at an earlier tick if stalls have delayed that tick beyond this time. */
  readonly dueMs: number
  readonly callback: () => void
}

const jobs = new Set<Job>()
let timer: NodeJS.Timeout | undefined
let tick = 0
/** The start of the tick that is running, if any. */
let tickStartMs: number | undefined

/** Implements `Timers.onSharedTick`. */
export function onSharedTick(delayMs: number, callback: () => void): Timer {
  const wholeTicks = Math.ceil(delayMs / SHARED_TICK_MS)
  // Between two ticks, a part of the current period has passed already, so that period does not count.
  const isBetweenTicks = timer !== undefined && tickStartMs === undefined
  const ticks = isBetweenTicks ? wholeTicks + 1 : wholeTicks
  const job = { dueTick: tick + ticks, dueMs: (tickStartMs ?? performance.now()) + delayMs, callback }
  jobs.add(job)
  timer ??= setInterval(runDueJobs, SHARED_TICK_MS).unref()

  return {
    cancel() {
      jobs.delete(job)
      if (tickStartMs === undefined) stopIfUnused()
    },
  }
}

/** Calls `callback` every `periodMs`, which should be a multiple of `SHARED_TICK_MS`, until the timer is cancelled. */
export function everySharedTick(periodMs: number, callback: () => void): Timer {
  const repeat = (): void => {
    next = onSharedTick(periodMs, repeat)
    callback()
  }
  let next = onSharedTick(periodMs, repeat)
  return { cancel: () => next.cancel() }
}

function runDueJobs(): void {
  const nowMs = performance.now()
  tick += 1
  tickStartMs = nowMs

  // The copy leaves out the jobs that the callbacks add. A job that an earlier callback has cancelled is skipped.
  for (const job of [...jobs]) {
    const isDue = tick >= job.dueTick || nowMs >= job.dueMs
    if (!isDue || !jobs.has(job)) continue
    jobs.delete(job)
    job.callback()
  }

  tickStartMs = undefined
  stopIfUnused()
}

function stopIfUnused(): void {
  if (jobs.size > 0) return
  clearInterval(timer)
  timer = undefined
}
