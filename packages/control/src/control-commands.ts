/** Executes ctl's requests: looks up the command, checks the state of the application and runs the command. */

import type { Log } from '@warren/kernel'
import { carriedByNode, findBodies } from '@warren/migration'
import { actorOf, CTL_USER } from '@warren/model'
import { ACTIONS, Activity, type AppState, actAs, answerPeer, type NodeControl } from '@warren/operations'
import type { ControlHandler, ControlReply, ControlRequest, DataChannel, Json } from '@warren/rpc'
import { declaredCommands } from './adapter/action-command.ts'
import {
  type CommandContext,
  CommandRefusal,
  type ControlCommand,
  type ControlCommandTable,
  exactArguments,
} from './adapter/command.ts'
import { internalError, processRuns, unknownCommand, wrongState } from './adapter/failures.ts'
import { intentOf, withoutPrefix } from './adapter/intent.ts'
import { USER_COMMANDS, VHOST_COMMANDS } from './commands/access-commands.ts'
import { BACKUP_COMMANDS } from './commands/cluster/backup-commands.ts'
import { CLUSTER_COMMANDS, DEFINITION_COMMANDS } from './commands/cluster/cluster-commands.ts'
import { LIFECYCLE_COMMANDS } from './commands/cluster/lifecycle-commands.ts'
import { MIGRATE_COMMANDS } from './commands/links/migrate-command.ts'
import { EVAL_COMMANDS } from './commands/node/eval-command.ts'
import { HEALTH_COMMANDS } from './commands/node/health-commands.ts'
import { MACHINE_COMMANDS } from './commands/node/machine-commands.ts'
import { MAINTENANCE_COMMANDS } from './commands/node/maintenance-commands.ts'
import { NODE_COMMANDS } from './commands/node/node-commands.ts'
import { SETTING_COMMANDS } from './commands/node/setting-commands.ts'
import { isWaitingToStop } from './commands/node/stop-wait.ts'
import { MESSAGE_COMMANDS } from './commands/queues/message-commands.ts'
import { POLICY_COMMANDS } from './commands/queues/policy-commands.ts'
import { QUEUE_COMMANDS } from './commands/queues/queue-commands.ts'
import { QUORUM_COMMANDS } from './commands/queues/quorum-commands.ts'
import { GROUP_COMMANDS } from './commands/streams/group-commands.ts'
import { STREAM_COMMANDS } from './commands/streams/stream-commands.ts'
import { LIST_COMMANDS } from './lists/list-commands.ts'

export interface CommandFact {
  readonly request: ControlRequest
  /** The name that the ctl process gave itself. */
  readonly client: string
  readonly problem: string | undefined
}

export const HAND_WRITTEN_COMMANDS: ControlCommandTable = {
  ...NODE_COMMANDS,
  ...SETTING_COMMANDS,
  ...MACHINE_COMMANDS,
  ...EVAL_COMMANDS,
  ...LIFECYCLE_COMMANDS,
  ...CLUSTER_COMMANDS,
  ...DEFINITION_COMMANDS,
  ...BACKUP_COMMANDS,
  ...USER_COMMANDS,
  ...VHOST_COMMANDS,
  ...POLICY_COMMANDS,
  ...LIST_COMMANDS,
  ...QUEUE_COMMANDS,
  ...QUORUM_COMMANDS,
  ...STREAM_COMMANDS,
  ...GROUP_COMMANDS,
  ...MESSAGE_COMMANDS,
  ...MIGRATE_COMMANDS,
  ...HEALTH_COMMANDS,
  ...MAINTENANCE_COMMANDS,
}
const COMMANDS: ControlCommandTable = { ...declaredCommands(ACTIONS), ...HAND_WRITTEN_COMMANDS }

/** With this option the first row is `null`, sent when the preconditions hold: `ctl` prints its banner then. */
const ANNOUNCE = 'announce'

type Audited = (fact: CommandFact) => void

export class ControlCommands implements ControlHandler {
  readonly #node: NodeControl
  readonly #log: Log
  readonly #audited: Audited | undefined
  readonly #commands: Activity
  readonly #peerQueries: Activity

  constructor(options: { readonly node: NodeControl; readonly log: Log; readonly audited?: Audited | undefined }) {
    this.#audited = options.audited
    this.#node = options.node
    this.#log = options.log.scope('ctl')
    this.#commands = new Activity(options.node.scheduler, 'ctl')
    this.#peerQueries = new Activity(options.node.scheduler, 'queries from other nodes')
  }

  async execute(
    request: ControlRequest,
    emitRow: (row: Json) => void,
    client = '',
    channel?: DataChannel,
  ): Promise<ControlReply> {
    const actor = actorOf({
      user: CTL_USER,
      protocol: 'ctl',
      connection: client,
      client: withoutPrefix(request).command,
    })
    const reply = await this.#commands.run(() => actAs(actor, () => this.#execute(request, emitRow, channel)))
    this.#audited?.({ request: withoutPrefix(request), client, problem: reply.kind === 'ok' ? undefined : reply.text })
    return reply
  }

  async #execute(sent: ControlRequest, emitRow: (row: Json) => void, channel?: DataChannel): Promise<ControlReply> {
    const request = withoutPrefix(sent)
    const command = Object.hasOwn(COMMANDS, request.command) ? COMMANDS[request.command] : undefined
    if (command === undefined) return unknownCommand(request.command)
    try {
      const intent = intentOf(sent, command)
      return await this.#run(command, { node: this.#node, request, intent, emitRow, channel, log: this.#log })
    } catch (error) {
      if (error instanceof CommandRefusal) return error.failure
      this.#log.error('control command failed', { command: request.command, error })
      return internalError()
    }
  }

  /** Runs an action that another node has forwarded. Rejects if the application is stopped or the query is invalid. */
  async answerPeer(query: Json): Promise<Json> {
    return this.#peerQueries.run(() => answerPeer(this.#node, query, [carriedByNode, findBodies, isWaitingToStop]))
  }

  async #run(command: ControlCommand, context: CommandContext): Promise<ControlReply> {
    const { node, request } = context
    if (command.needs === 'noProcess') return processRuns()
    if (command.needs === 'running') {
      const app = node.app()
      if (app === undefined) return wrongState('running', node.awaited ?? START_EXPLANATIONS[node.appState])
      return command.run({ ...context, app }, ...begin(command, context))
    }
    if (command.needs === 'stopped' && node.appState !== 'stopped') return wrongState('stopped')
    if (command.needs === 'notRunning' && !['stopped', 'booting', 'paused'].includes(node.appState)) {
      return wrongState('stopped')
    }
    const values = begin(command, context)
    if (command.needs === 'stopped') {
      this.#log.info('control command', { command: request.command, arguments: request.arguments })
    }
    return command.run(context, ...values)
  }
}

/** The explanation while a start is not waiting for other nodes. */
const START_EXPLANATIONS: { readonly [state in AppState]?: string } = { booting: 'and not ready yet' }

/** Announces the command and returns its declared arguments. Throws CommandRefusal. */
function begin(command: ControlCommand, { request, emitRow }: CommandContext): readonly string[] {
  if (request.options[ANNOUNCE] === true) emitRow(null)
  return command.arguments === undefined ? [] : exactArguments(request, command.arguments)
}
