/** An additional node's side of the channel to the first node of its group. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Peer } from '@warren/cluster'
import { type Disk, fail, type Log, type NodeName, type Result } from '@warren/kernel'
import type { StartRefusal } from '@warren/operations'
import type { LogEvent } from '@warren/platform'
import type { ControlReply, ControlRequest } from '@warren/rpc'
import { isBlank, readAnyIdentity, writeIdentity } from '../lifecycle/identity-file.ts'
import type { OwnMembership } from '../lifecycle/own-membership.ts'
import type { FirstNode } from '../node/group/group-ports.ts'
import { EXIT_UNAVAILABLE } from '../node/start-error.ts'
import type { ToFirstNode } from './group-messages.ts'

/** These commands would separate a node from its group. */
const FIRST_NODE_COMMANDS =
  /^(?:stop|shutdown|(?:stop|start)_app|(?:force_)?reset|join_cluster|change_cluster_node_type|update_cluster_nodes|force_boot|promote_standby|plugins|drain|revive)$/
const JOIN_RETRY_MS = 100
const ATTEMPTS_PER_WARNING = 100
/** The limit on the log events that wait for a stalled first node. Further ones are dropped and counted. */
const UNSENT_EVENTS_MAX = 10_000

/** A failure means that the first node has exited, which ends this process too. */
export function sendToFirstNode(message: ToFirstNode, sent: () => void = () => undefined): void {
  process.send?.(message, sent)
}

/** The first node writes the log of the whole group, so only one process rotates its files. */
export function logForwarder(node: NodeName): (event: LogEvent) => void {
  let unsent = 0
  let dropped = 0
  const sent = (): void => {
    unsent -= 1
    if (unsent > 0 || dropped === 0) return
    const fields = { node, lines: dropped }
    dropped = 0
    forward({ level: 'warn', scope: '', text: 'log lines were dropped because the first node was blocked', fields })
  }
  const forward = (event: LogEvent): void => {
    if (unsent >= UNSENT_EVENTS_MAX) {
      dropped += 1
      return
    }
    unsent += 1
    try {
      sendToFirstNode({ kind: 'log', event }, sent)
    } catch {
      sendToFirstNode({ kind: 'log', event: { ...event, fields: { node } } }, sent) // A field cannot be cloned.
    }
  }
  return forward
}

export class FirstNodeLink implements FirstNode {
  allowsClients = false
  readonly #first: Peer
  readonly #log: Log

  constructor(first: Peer, log: Log) {
    this.#first = first
    this.#log = log
  }

  /** The first node may have another name, host or port than at the last start, as in a new container. */
  async updateIdentity(disk: Disk, name: NodeName): Promise<void> {
    const identity = await readAnyIdentity(disk)
    if (identity === undefined) return
    const others = identity.contacts.filter(({ id }) => id !== this.#first.id)
    await writeIdentity(disk, { ...identity, name, contacts: isBlank(identity) ? [] : [this.#first, ...others] })
  }

  join(membership: OwnMembership, signal: AbortSignal): Promise<Result<void, StartRefusal>> {
    return membership.form('ram', async (join) => {
      for (let attempt = 1; !signal.aborted; attempt += 1) {
        const joined = await join(this.#first)
        if (joined.ok) return joined
        if (joined.error.kind === 'joinRefused') {
          const { refusal } = joined.error
          if (refusal.kind === 'inconsistentCluster') return fail({ ...refusal, kind: 'nameTaken' })
          return fail({ kind: 'bootFailed', text: 'text' in refusal ? refusal.text : refusal.kind })
        }
        if (joined.error.kind === 'refused') return fail({ kind: 'bootFailed', text: joined.error.text })
        if (attempt % ATTEMPTS_PER_WARNING === 0) this.#log.warn('additional node cannot join yet', { ...joined.error })
        await sleep(JOIN_RETRY_MS)
      }
      return fail({ kind: 'stopped' })
    })
  }

  onHalt(): void {
    sendToFirstNode({ kind: 'halted' })
  }

  refusalOf({ command }: ControlRequest): ControlReply | undefined {
    if (!FIRST_NODE_COMMANDS.test(command)) return undefined
    const text = `Error:\nThis node belongs to a node group. Run the command on ${this.#first.name}, which applies it to the group.`
    return { kind: 'error', exitCode: EXIT_UNAVAILABLE, text }
  }
}
