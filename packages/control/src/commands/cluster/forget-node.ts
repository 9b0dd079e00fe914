/** `forget_cluster_node` and its dry run. */
import type { ForgetError } from '@warren/cluster'
import { assertNever, type NodeName, withoutPort } from '@warren/kernel'
import type { MemberRecord, RemovalPreview } from '@warren/model'
import {
  deletedQueueText,
  deletionCause,
  incompleteText,
  lastCopyRefusal,
  type MembershipControl,
  removalLosses,
  standbyWarnings,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'
import { type CommandContext, CommandRefusal, DONE, exactArguments, flagOption } from '../../adapter/command.ts'
import { type Failure, notClusterNode, onlyDiscNode, refused, wrongState } from '../../adapter/failures.ts'
import { forgetFromOffline, onlineWithOfflineFlag } from './lifecycle-commands.ts'

type RemovalContext = CommandContext & { readonly app: MembershipControl }

interface Removal extends RemovalPreview {
  readonly member: MemberRecord
}

export async function forget(context: CommandContext): Promise<ControlReply> {
  const { node, request, log, emitRow } = context
  // ctl repeats --dry-run as an argument, which a node of 0.7.0 requires.
  const isDryRun = flagOption(request, 'dry-run')
  const [text = ''] = exactArguments(request, isDryRun ? 2 : 1)
  const name = withoutPort(text)
  // With --offline, a node that waits for an upgrade is forced to start, as when it waits for a majority.
  const app = node.app() ?? (flagOption(request, 'offline') ? undefined : node.upgrading?.())
  if (isDryRun) return app === undefined ? wrongState('running') : dryRun({ ...context, app }, name)
  if (app === undefined) return forgetFromOffline(context, name as NodeName) // Only looked up.
  if (flagOption(request, 'offline')) return onlineWithOfflineFlag()

  const { member, deleted, deletedExchanges, incomplete } = await announce({ ...context, app }, name)
  const outcome = await app.forgetMember(member.id)
  if (!outcome.ok) return forgetRefused(outcome.error)
  await app.barrier()

  // Every node logs the deleted queues when it applies the removal.
  for (const queue of deleted) emitRow({ warning: `${deletedQueueText(queue)}: ${deletionCause(queue, name)}` })
  for (const { vhost, name } of deletedExchanges) emitRow({ warning: `deleted exchange '${name}' in vhost '${vhost}'` })
  for (const queue of incomplete) {
    const fields = { vhost: queue.vhost, queue: queue.name, removed: name }
    log.warn('queue continues on a replica that was not in sync, and may have lost messages', fields)
    emitRow({ warning: incompleteText(queue) })
  }

  if (mayHaveKeptMessages(app, member)) {
    log.warn('removed a standby member after a promotion: messages that only it had cannot be republished', {
      removed: name,
    })
    emitRow({ warning: `messages that only node ${name} had at the promotion can no longer be listed or republished` })
  }
  return DONE
}

/** The member may still be running, so that an operator can ask before stopping it. */
async function dryRun(context: RemovalContext, nodeName: string): Promise<ControlReply> {
  const { app, emitRow } = context
  const { member, deleted, deletedExchanges, incomplete } = await announce(context, nodeName)
  if (app.metadata.evaluate({ kind: 'removeMember', id: member.id })?.ok === false) return onlyDiscNode()

  const warnings = [
    ...deleted.map(({ vhost, name }) => `queue '${name}' in vhost '${vhost}' would be deleted, with its messages`),
    ...deletedExchanges.map(({ vhost, name }) => `exchange '${name}' in vhost '${vhost}' would be deleted`),
    ...incomplete.map(incompleteText),
  ]
  if (mayHaveKeptMessages(app, member))
    warnings.push(`messages that only node ${member.name} had at the promotion could no longer be republished`)
  if (member.running) warnings.push(`node ${member.name} must be stopped before it can be removed`)
  for (const warning of warnings) emitRow({ warning })
  emitRow({ message: 'This was a dry run: nothing was changed.' })
  return DONE
}

/** Reports the cost of the standby site's lag before anything changes. Throws the refusal of RESORT-7. */
async function announce({ app, request, emitRow }: RemovalContext, name: string): Promise<Removal> {
  await app.barrier() // The member may have joined through another node a moment ago.
  const member = [...app.metadata.allMembers()].find((one) => one.name === name)
  if (member === undefined) throw new CommandRefusal(notClusterNode())

  const losses = await removalLosses(app.metadata, member.id)
  const refusal = flagOption(request, 'force') ? undefined : lastCopyRefusal(app.metadata, losses)
  if (refusal !== undefined) throw new CommandRefusal(refused(refusal))

  const lag = losses.restored.length === 0 ? undefined : app.standby?.status().lag
  for (const warning of standbyWarnings(app.metadata, losses, lag?.confirmedBeforeMs)) emitRow({ warning })
  return { ...losses, member }
}

/** A stopped node cannot report whether it has such messages. */
function mayHaveKeptMessages(app: MembershipControl, member: MemberRecord): boolean {
  return member.isStandby && app.metadata.sites.promotions > 0
}

function forgetRefused(refusal: ForgetError): Failure {
  switch (refusal.kind) {
    case 'notMember':
      return notClusterNode()
    case 'running':
      return refused(
        `RabbitMQ on node ${refusal.node} must be stopped with 'rabbitmqctl -n ${refusal.node} stop_app' before it can be removed`,
      )
    case 'onlyDiscNode':
      return onlyDiscNode()
    case 'unavailable':
      return refused(refusal.text)
    default:
      return assertNever(refusal)
  }
}
