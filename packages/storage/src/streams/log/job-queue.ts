import { DiskFullError } from '@warren/kernel'
import { Limiter } from '../shared/limiter.ts'
import type { SharedResources } from '../shared/shared-resources.ts'

/** Runs the jobs that change one stream's files, one at a time. A job must be safe to repeat after a full disk. */
export class JobQueue {
  isClosed = false
  readonly #shared: SharedResources
  readonly #serial = new Limiter(1)

  constructor(shared: SharedResources) {
    this.#shared = shared
  }

  /** Returns the error if the disk is full. After any other error the store has failed, and no job runs again. */
  attempt(job: () => Promise<void>): Promise<'done' | 'stopped' | DiskFullError> {
    const shared = this.#shared
    const guarded = async (): Promise<'done' | 'stopped' | DiskFullError> => {
      if (this.isClosed || shared.hasFailed) return 'stopped'
      try {
        await job()
        return 'done'
      } catch (error) {
        if (error instanceof DiskFullError) return error
        shared.fail(error)
        return 'stopped'
      }
    }
    return this.#serial.run(() => shared.writes.run(guarded))
  }

  /** Repeats the job while the disk is full. Other jobs run meanwhile, so retention can free space. */
  async complete(job: () => Promise<void>): Promise<boolean> {
    for (;;) {
      const outcome = await this.attempt(job)
      if (typeof outcome === 'string') return outcome === 'done'
      this.#shared.waitingForSpace += 1
      await this.#shared.disk.waitForSpace(outcome)
      this.#shared.waitingForSpace -= 1
    }
  }

  /** Resolves when the running job has ended. No other job starts. */
  close(): Promise<void> {
    this.isClosed = true
    return this.#serial.run(async () => undefined)
  }
}
