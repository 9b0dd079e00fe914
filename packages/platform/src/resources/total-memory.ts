/** The memory that this process may use, which changes with `docker update` or the resize of a running pod. */
import { readFileSync } from 'node:fs'
import { totalmem } from 'node:os'
import { cgroupMemoryLimitBytes } from '../cgroup-limits.ts'

/** The walk through the parent cgroups opens a dozen files, which is too slow for every sample of a busy node. */
const AGE_MS_MAX = 1_000
/** These errors say nothing about the file, which may well hold a limit. */
const TRANSIENT_ERRORS: ReadonlySet<unknown> = new Set(['EMFILE', 'ENFILE', 'ENOMEM', 'EINTR'])

interface TotalMemorySources {
  readFile(path: string): string
  machineBytes(): number
  nowMs(): number
}

const SYSTEM: TotalMemorySources = {
  readFile: (path) => readFileSync(path, 'utf8'),
  machineBytes: totalmem,
  nowMs: () => performance.now(),
}

export class TotalMemory {
  readonly #sources: TotalMemorySources
  #bytes: number | undefined = undefined
  #readAtMs = 0

  constructor(sources = SYSTEM) {
    this.#sources = sources
  }

  /** The memory of the machine, or the cgroup limit if that is lower: beyond it the kernel kills the process. */
  get bytes(): number {
    const isCurrent = this.#sources.nowMs() - this.#readAtMs < AGE_MS_MAX
    return isCurrent && this.#bytes !== undefined ? this.#bytes : this.read()
  }

  /** Reads the limit now. A process without free file descriptors keeps the limit that it read before. */
  read(): number {
    let isComplete = true
    const limitBytes = cgroupMemoryLimitBytes((path) => {
      try {
        return this.#sources.readFile(path)
      } catch (error) {
        isComplete &&= !TRANSIENT_ERRORS.has((error as NodeJS.ErrnoException).code)
        return undefined
      }
    })
    this.#readAtMs = this.#sources.nowMs()
    if (isComplete || this.#bytes === undefined) this.#bytes = Math.min(this.#sources.machineBytes(), limitBytes)
    return this.#bytes
  }
}
