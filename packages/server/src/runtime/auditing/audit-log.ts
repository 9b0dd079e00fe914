/** Who logged in, and who changed what, as JSON lines in a file a day. Reading leaves no line, and no line has a secret. */
import type { LoginFact } from '@warren/broker'
import type { Log } from '@warren/kernel'
import type { RequestFact } from '@warren/management'
import type { ControlRequest } from '@warren/rpc'
import { LineFiles } from './line-files.ts'

export interface CommandFact {
  readonly request: ControlRequest
  /** The process of ctl, as it calls itself. */
  readonly client: string
  readonly problem: string | undefined
}

/** Commands that change nothing, by what their names begin with. */
const READING =
  /^(?:list_|check_|is_|await_|log_|node_health|status$|cluster_status$|ping$|environment$|report$|listeners$|alarms$|certificates$|memory_breakdown$|server_version$|erlang_|os_env$|command_line|tls_versions$|cipher_suites$|resolve_|hash_password$|export_|compare_|permission_|attention$|diagnosis$|search$|cluster$|eval$)/
/** Commands whose further arguments are, or may have, secrets. */
const SECRET_ARGUMENTS: Readonly<Record<string, number>> = {
  add_user: 1,
  change_password: 1,
  authenticate_user: 1,
  set_parameter: 2,
  set_global_parameter: 1,
  import_definitions: 0,
  migrate: 1,
}
/** Any other first argument of migrate may be an address with a password, typed without the step. */
const MIGRATE_STEP = /^(?:plan|start|back|status|verify|finish)$/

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
    const isMistyped = command === 'migrate' && !MIGRATE_STEP.test(given[0] ?? '')
    const shown = given.slice(0, isMistyped ? 0 : (SECRET_ARGUMENTS[command] ?? given.length))
    const place = vhost === undefined ? {} : { vhost }
    // What is wrong with a parameter is told with its value.
    const told = command === 'set_parameter' ? problem?.split('\n\n')[0] : problem
    this.#write({ event: 'command', ...outcome(told), client, command, arguments: shown, ...place })
  }

  #write(fact: object): void {
    this.#files.write(JSON.stringify({ time: new Date().toISOString(), node: this.#node, ...fact }))
  }
}

function outcome(problem: string | undefined): object {
  return problem === undefined ? { outcome: 'ok' } : { outcome: 'refused', reason: problem }
}

function fileName(now: Date): string {
  return `audit-${now.toISOString().slice(0, 10)}.jsonl`
}
