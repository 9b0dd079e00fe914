/** A log line has a constant text and its values as fields. Never log secrets or message bodies. */
export type LogFields = Readonly<Record<string, unknown>>

export interface Log {
  debug(text: string, fields?: LogFields): void
  info(text: string, fields?: LogFields): void
  warn(text: string, fields?: LogFields): void
  /** For events that require an operator to act. */
  error(text: string, fields?: LogFields): void
  /** Returns a log for one component: connection, channel, queue, cluster, raft, storage, http, ctl. */
  scope(name: string): Log
}

/** Discards everything. For tests and tools. */
export const SILENT_LOG: Log = {
  debug() {},
  info() {},
  warn() {},
  error() {},
  scope() {
    return SILENT_LOG
  },
}
