/** `stop <pidfile>` and `shutdown` wait until the node's process has ended. */
export interface ProcessWatch {
  /** Undefined if the file cannot be read. */
  readFile(file: string): string | undefined
  isAlive(osProcessId: number): boolean
  sleep(delayMs: number): Promise<void>
}

const STEP_MS = 100

/** Accepts a bare number, or the content of `node.pid` in a data directory. */
export function processIdIn(content: string | undefined): number | undefined {
  const id = Number(/^\s*(?:\{"pid":)?(\d{1,9})\b/.exec(content ?? '')?.[1])
  return id > 0 ? id : undefined
}

/** False if the process is still running after `timeoutMs`. */
export async function waitForEnd(osProcessId: number, processes: ProcessWatch, timeoutMs: number): Promise<boolean> {
  for (let waitedMs = 0; waitedMs <= timeoutMs; waitedMs += STEP_MS) {
    if (!processes.isAlive(osProcessId)) return true
    await processes.sleep(STEP_MS)
  }
  return false
}
