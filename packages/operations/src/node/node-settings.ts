/** The settings that can change while a node runs. A change lasts until the process ends. */
import type { QueueType } from '@warren/model'

/** A fraction of the machine's memory. */
export type MemoryShare = { readonly kind: 'relative'; readonly factor: number }
export type Amount = MemoryShare | { readonly kind: 'absolute'; readonly bytes: number }

export type LogLevelName = 'debug' | 'info' | 'warn' | 'error' | 'silent'

export interface NodeSettings {
  /** The limit on the cluster's vhosts, checked when one is added through this node. Undefined means no limit. */
  readonly vhostsMax: number | undefined
  /** For queues that are declared without a type in a vhost that has no default of its own. */
  readonly defaultQueueType: QueueType
  /** Why `credential_validator` refuses a new password; undefined if it accepts it. */
  passwordProblem(password: string): string | undefined
  /** Publishers are blocked while resident memory is above this amount. */
  setMemoryLimit(amount: Amount): void
  /** Publishers are blocked while free disk space is below this amount. */
  setDiskFreeLimit(amount: Amount): void
  /** Log scopes that have their own level keep it. */
  setLogLevel(level: LogLevelName): void
  /** Runs a full garbage collection, which pauses the node for a few hundred milliseconds. */
  collectGarbage(): void
  /** The last lines of the log, oldest first, from a bounded buffer. */
  logTail(lines: number): readonly string[]
  /** Calls `listener` with each new log line. Returns a function that unsubscribes. */
  onLogLine(listener: (line: string) => void): () => void
}
