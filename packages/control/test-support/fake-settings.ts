/** The settings of a `FakeNode`. */
import type { Amount, LogLevelName, NodeSettings } from '@warren/operations'
import type { Json } from '@warren/rpc'

/** Notes what was set. */
export class FakeSettings implements NodeSettings {
  vhostsMax: number | undefined = undefined
  superStreamPartitionsMax = 1_000
  defaultQueueType: NodeSettings['defaultQueueType'] = 'classic'
  partitionHandling: NodeSettings['partitionHandling'] = { kind: 'auto' }
  passwordProblem: NodeSettings['passwordProblem'] = () => undefined
  readonly plugins: NodeSettings['plugins'] = {
    enabled: [],
    listed: [],
    listBuiltIn: () => [],
    change: async () => ({ ok: true, value: [] }),
  }
  readonly changes: Json[] = []
  readonly lines: string[] = []
  readonly #listeners = new Set<(line: string) => void>()

  setMemoryLimit(amount: Amount): void {
    this.changes.push(['memory', amount])
  }
  setDiskFreeLimit(amount: Amount): void {
    this.changes.push(['disk', amount])
  }
  setLogLevel(level: LogLevelName): void {
    this.changes.push(['log', level])
  }
  collectGarbage(): void {
    this.changes.push('garbage')
  }
  logTail(lines: number): readonly string[] {
    return this.lines.slice(-lines)
  }
  onLogLine(listener: (line: string) => void): () => void {
    this.#listeners.add(listener)
    return () => void this.#listeners.delete(listener)
  }
  get listenerCount(): number {
    return this.#listeners.size
  }
  write(line: string): void {
    this.lines.push(line)
    for (const listener of this.#listeners) listener(line)
  }
}
