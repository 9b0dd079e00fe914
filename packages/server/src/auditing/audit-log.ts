/** Records logins and changes as JSON lines, in one file per day. Reads are not recorded, and no line contains a secret. */

import type { LoginFact } from '@warren/auth'
import type { CommandFact } from '@warren/control'
import { type Log, REDACTED, redact } from '@warren/kernel'
import type { RequestFact } from '@warren/management'
import { type ChangeEntry, changeFacts } from '@warren/model'
import { LineFiles } from './line-files.ts'

/** Matches the names of read-only commands. */
const READING =
  /^(?:list_|check_|is_|has_|await_|log_|node_health|status$|cluster_status$|standby_status$|ping$|environment$|report$|listeners$|alarms$|certificates$|memory_breakdown$|server_version$|erlang_|os_env$|command_line|tls_versions$|cipher_suites$|resolve_|hash_password$|export_|compare_|permission_|attention$|diagnosis$|search$|cluster$|eval$)/
/** Commands whose arguments may contain secrets, with the number of leading arguments that are plain names. */
const PUBLIC_ARGUMENTS = new Map([
  ['add_user', 1],
  ['change_password', 1],
  ['authenticate_user', 1],
  ['set_parameter', 2],
  ['set_global_parameter', 1],
  ['import_definitions', 0],
  ['migrate', 1],
])
/** The options that decide what a command has changed. None of them is a secret. */
const RECORDED_OPTIONS = ['dry-run', 'force', 'cancel', 'all', 'queue', 'keep-old-for']
/** When a name is omitted, a URL or a JSON value moves into its position. */
const NOT_A_NAME = /^\s*[{["]|:/

export class AuditLog {
  readonly #files: LineFiles
  readonly #node: string

  constructor(directory: string, node: string, log: Log) {
    this.#files = new LineFiles({ directory, log, what: 'audit log', nameOf: fileName })
    this.#node = node
  }

  readonly login = (fact: LoginFact): void => {
    const { protocol, user, peer, mechanism, problem } = fact
    this.#write({ event: 'login', ...outcome(problem), user, peer, protocol, mechanism })
  }

  readonly request = (fact: RequestFact): void => {
    const { user, peer, method, path, status } = fact
    this.#write({ event: 'request', outcome: status < 400 ? 'ok' : 'refused', user, peer, method, path, status })
  }

  readonly command = ({ request, client, problem }: CommandFact): void => {
    const { command, arguments: given, vhost } = request
    if (READING.test(command)) return
    const count = PUBLIC_ARGUMENTS.get(command)
    const shown =
      count === undefined ? given : given.slice(0, count).map((word) => (NOT_A_NAME.test(word) ? REDACTED : word))
    const place = vhost === undefined ? {} : { vhost }
    const recorded = Object.entries(request.options).filter(([name]) => RECORDED_OPTIONS.includes(name))
    const options = recorded.length === 0 ? {} : { options: Object.fromEntries(recorded) }
    // The error of such a command may quote any part of its input.
    const reason = problem !== undefined && count !== undefined ? 'omitted: it may contain a secret' : problem
    this.#write({ event: 'command', ...outcome(reason), client, command, arguments: shown, ...options, ...place })
  }

  /** A count has its own event name, so that each change has one line with the name `change`. */
  readonly change = (entry: ChangeEntry, isCount = false): void => {
    const known = Object.entries(changeFacts(entry)).filter(([, value]) => value !== null && value !== false)
    this.#write({ event: isCount ? 'messages_deleted' : 'change', ...Object.fromEntries(known) })
  }

  /** Resolves when every event so far is in the file. */
  flush(): Promise<void> {
    return this.#files.flush()
  }

  #write(fact: object): void {
    const line = { time: new Date().toISOString(), node: this.#node, ...fact }
    this.#files.write(JSON.stringify(line, (_, value: unknown) => (typeof value === 'string' ? redact(value) : value)))
  }
}

function outcome(problem: string | undefined): object {
  return problem === undefined ? { outcome: 'ok' } : { outcome: 'refused', reason: problem }
}

function fileName(now: Date): string {
  return `audit-${now.toISOString().slice(0, 10)}.jsonl`
}
