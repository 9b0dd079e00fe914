/** What can be changed on a node while it runs. It holds until the process ends: the configuration has what lasts. */
import type { QueueType } from '@warren/model'

/** A part of the machine's memory, or so many bytes. */
export type MemoryShare = { readonly kind: 'relative'; readonly factor: number }
export type Amount = MemoryShare | { readonly kind: 'absolute'; readonly bytes: number }

export type LogLevelName = 'debug' | 'info' | 'warn' | 'error' | 'silent'

export interface NodeSettings {
  /** Of the whole cluster, as far as they are added here; undefined is no limit. */
  readonly vhostsMax: number | undefined
  /** For queues that are declared without a type in a vhost that has no default of its own. */
  readonly defaultQueueType: QueueType
  /** Why `credential_validator` refuses a new password; undefined if it accepts it. */
  passwordProblem(password: string): string | undefined
  /** Resident memory from which on publishers are blocked. */
  setMemoryLimit(amount: Amount): void
  /** Free room on the disk below which publishers are blocked. */
  setDiskFreeLimit(amount: Amount): void
  /** The least important sort of event that is logged; scopes with a level of their own keep it. */
  setLogLevel(level: LogLevelName): void
  /** Gives back what nothing refers to any more. Stops the node for some tenths of a second. */
  collectGarbage(): void
  /** The newest lines of the log, oldest first; the node keeps some thousand. */
  logTail(lines: number): readonly string[]
  /** Calls `listener` with each line that is logged from now on, until the function that is returned is called. */
  onLogLine(listener: (line: string) => void): () => void
}
