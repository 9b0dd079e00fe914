/** The error texts and exit codes of ctl commands. They follow the command line of RabbitMQ 3.10. */
import { domainErrorText } from '@warren/model'
import type { ActionError } from '@warren/operations'
import type { ControlReply, UsageReason } from '@warren/rpc'

export type Failure = Extract<ControlReply, { kind: 'error' }>

export const EXIT_USAGE = 64
export const EXIT_BAD_DATA = 65
export const EXIT_NO_USER = 67
export const EXIT_UNAVAILABLE = 69
export const EXIT_SOFTWARE = 70
const EXIT_TIMEOUT = 75

const STATE_ADVICE = {
  running: "Start it with 'rabbitmqctl start_app'.",
  stopped: "Stop it with 'rabbitmqctl stop_app'.",
} as const

function misuse(reason: UsageReason, text: string): Failure {
  return { ...failure(EXIT_USAGE, text), reason }
}

export function failure(exitCode: number, text: string): Failure {
  return { kind: 'error', exitCode, text }
}

/** The usual form of an error, with `Error:` on its own line. */
export function refused(text: string, exitCode = EXIT_UNAVAILABLE): Failure {
  return failure(exitCode, `Error:\n${text}`)
}

/** A refusal as the Erlang term that RabbitMQ shows. */
export function refusedTerm(atom: string, text: string): Failure {
  return refused(`{:${atom}, '${text.replaceAll("'", "\\'")}'}`)
}

export function onlyDiscNode(): Failure {
  return refusedTerm(
    'resetting_only_disc_node',
    'You cannot reset a node when it is the only disc node in a cluster. Please convert another node of the cluster to a disc node first.',
  )
}

export function notClusterNode(): Failure {
  return refusedTerm('not_a_cluster_node', 'The node selected is not in the cluster.')
}

export function unsupportedName(kind: 'invalidHead' | 'invalidHost'): Failure {
  const why =
    kind === 'invalidHead'
      ? 'node name head (the part before the @) is invalid. Only alphanumerics, _ and - characters are allowed.'
      : 'hostname is invalid (possibly contains unsupported characters).'
  return failure(EXIT_BAD_DATA, `Unsupported node name: ${why}`)
}

/** `awaited` describes the nodes that a start in progress is waiting for. */
export function wrongState(needed: 'running' | 'stopped', awaited?: string): Failure {
  const text = `Error: this command requires the 'rabbit' app to be ${needed} on the target node.`
  const advised = `${text} ${STATE_ADVICE[needed]}`
  if (awaited === undefined) return misuse('wrongState', advised)
  // The advice to run 'start_app' does not apply to a node that is starting.
  return misuse('starting', `${needed === 'running' ? text : advised}\nIt is being started, ${awaited}`)
}

export function processRuns(): Failure {
  return misuse('wrongState', 'Error: this command requires the target node to be stopped.')
}

export function usage(text: string): Failure {
  return misuse('invalidArguments', `Error (argument validation): ${text}`)
}

export function invalidOption(name: string, value: unknown = ''): Failure {
  return { ...usage(`Invalid options for this command:\n--${name} : ${value}`), reason: 'invalidOptions' }
}

export function badArgument(text: string): Failure {
  return failure(EXIT_BAD_DATA, `Error (argument validation): Bad argument: ${text}`)
}

export function unknownCommand(command: string): Failure {
  return misuse('unknownCommand', `\nCommand '${command}' not found. \n`)
}

export function internalError(): Failure {
  return refused('The command failed with an internal error. See the log of the node.', EXIT_SOFTWARE)
}

export function timedOut(operation: string, node: string, timeoutMs: number): Failure {
  return failure(
    EXIT_TIMEOUT,
    `Error: operation ${operation} on node ${node} timed out. Timeout value used: ${timeoutMs}`,
  )
}

/** For the commands in which RabbitMQ shows the Erlang term. */
export function noSuchUserTerm(user: string): Failure {
  return refused(`{:no_such_user, ${JSON.stringify(user)}}`)
}

/** RabbitMQ's vhost commands print this text without `Error:`. */
export function noSuchVhost(vhost: string): Failure {
  return failure(EXIT_BAD_DATA, `Virtual host '${vhost}' does not exist`)
}

export function queueRefusal(text: string): Failure {
  return refused(text, EXIT_USAGE)
}

export function notAuthenticated(user: string): Failure {
  return refused(`Error: failed to authenticate user "${user}"\nuser '${user}' - invalid credentials`, EXIT_BAD_DATA)
}

export function clusterWithItself(node: string): Failure {
  return refused(`Error: cannot cluster node with itself: ${node}`, EXIT_SOFTWARE)
}

/** The usual wording of an action's error. */
export function changeRefused(error: ActionError): Failure {
  switch (error.kind) {
    case 'noSuchUser':
      return refused(`User "${error.user}" does not exist`, EXIT_NO_USER)
    case 'noSuchVhost':
      return noSuchVhost(error.vhost)
    case 'userExists':
      return refused(`User "${error.user}" already exists`, EXIT_SOFTWARE)
    case 'vhostExists':
      return refused(`Virtual host '${error.vhost}' already exists`, EXIT_SOFTWARE)
    case 'invalidRegex':
      return refused(`{:invalid_regexp, '${error.pattern}', '${error.reason}'}`)
    case 'invalidCommand':
      return refused(domainErrorText(error).text, EXIT_BAD_DATA)
    case 'noSuchPolicy':
      return refused('Parameter does not exist')
    case 'invalidPolicy':
    case 'notSynchronised':
    case 'nodeDraining':
    case 'nodeDemoted':
    case 'homeNodeDown':
    case 'noSuchQueue':
    case 'featureFlagDisabled':
    case 'diskFull':
    case 'partitioned':
    case 'standbyMember':
    case 'siteConflict':
    case 'lastCopy':
      return refused(domainErrorText(error).text)
    case 'outcomeUnknown':
      return refused('The change was submitted but not confirmed. Check whether it was applied before retrying.')
    case 'invalid':
      return badArgument(error.text)
    case 'rejected':
    case 'missing':
    case 'protected':
    case 'forbidden':
    case 'conflict':
    case 'unavailable':
      return refused(error.text)
    default:
      return refused(JSON.stringify(error))
  }
}
