/** `forget_cluster_node` and its dry run. */
import type { ForgetError } from '@warren/cluster'
import { assertNever, type NodeName, ok, withoutPort } from '@warren/kernel'
import type { MemberRecord, RemovalPreview } from '@warren/model'
import {
  deletedQueueText,
  deletionCause,
  type Intent,
  incompleteText,
  lastCopyRefusal,
  type MembershipControl,
  mayHaveKeptMessages,
  removalEffects,
  removalLosses,
  standbyWarnings,
  verdictOn,
} from '@warren/operations'
import type { ControlReply } from '@warren/rpc'

import { accepted, runRecordingRefusal } from '../../adapter/action-command.ts'
import { type CommandContext, CommandRefusal, DONE, exactArguments, flagOption } from '../../adapter/command.ts'

import { type Failure, notClusterNode, onlyDiscNode, refused, wrongState } from '../../adapter/failures.ts'

import { effectsReply } from '../../adapter/intent.ts'
import { forgetFromOffline, onlineWithOfflineFlag } from './lifecycle-commands.ts'

type RemovalContext = CommandContext & { readonly app: MembershipControl }

interface Removal extends RemovalPreview {
  readonly member: MemberRecord
}

export function forget(context: CommandContext): Promise<ControlReply> {
  const app = context.node.app()
  if (app === undefined) return removeMember(context) // Only a running application records changes.
  // The entry of a removal names the node without its port, so the entry of a refusal does too.
  const request = { ...context.request, arguments: context.request.arguments.map((word) => withoutPort(word)) }
  return runRecordingRefusal({ ...context, app, request }, () => removeMember(context))
}

async function removeMember(context: CommandContext): Promise<ControlReply> {
  const { node, request, log, emitRow } = context
  const intent: Intent = context.intent ?? { kind: flagOption(request, 'dry-run') ? 'dryRun' : 'run' }
  const [text = ''] = exactArguments(request, 1)
  const name = withoutPort(text)
  // With --offline, a node that waits for an upgrade is forced to start, as when it waits for a majority.
  const app = node.app() ?? (flagOption(request, 'offline') ? undefined : node.upgrading?.())
  if (app === undefined && intent.kind !== 'run') return wrongState('running')
  if (app === undefined) return forgetFromOffline(context, name as NodeName) // Only looked up.
  if (flagOption(request, 'offline')) return onlineWithOfflineFlag()

  const { member, ...losses } = await findRemoval({ ...context, app }, name)
  if (intent.kind !== 'run') {
    if (app.metadata.evaluate({ kind: 'removeMember', id: member.id })?.ok === false) return onlyDiscNode()
    const verdict = accepted(await verdictOn(intent, async () => ok(await removalEffects({ node, app }, member))))
    const reply = verdict.kind === 'run' ? undefined : effectsReply(verdict)
    if (reply?.kind === 'error') throw new CommandRefusal(reply, 'conflict') // The confirmation is out of date.
    if (reply !== undefined) return reply
  }

  // The cost of the standby site's lag is reported before anything changes.
  const lag = losses.restored.length === 0 ? undefined : app.standby?.status().lag
  for (const warning of standbyWarnings(app.metadata, losses, lag?.confirmedBeforeMs)) emitRow({ warning })
  const { deleted, deletedExchanges, incomplete } = losses
  const outcome = await app.forgetMember(member.id)
  if (!outcome.ok) throw new CommandRefusal(forgetRefused(outcome.error), outcome.error.kind)
  await app.barrier()

  // Every node logs the deleted queues when it applies the removal.
  for (const queue of deleted) emitRow({ warning: `${deletedQueueText(queue)}: ${deletionCause(queue, name)}` })
  for (const { vhost, name } of deletedExchanges) emitRow({ warning: `deleted exchange '${name}' in vhost '${vhost}'` })
  for (const queue of incomplete) {
    const fields = { vhost: queue.vhost, queue: queue.name, removed: name }
    log.warn('queue continues on a replica that was not in sync, and may have lost messages', fields)
    emitRow({ warning: incompleteText(queue) })
  }

  if (mayHaveKeptMessages({ app }, member)) {
    log.warn('removed a standby member after a promotion: messages that only it had cannot be republished', {
      removed: name,
    })
    emitRow({ warning: `messages that only node ${name} had at the promotion can no longer be listed or republished` })
  }
  return DONE
}

/** Throws the refusal of RESORT-7. */
async function findRemoval({ app, request }: RemovalContext, name: string): Promise<Removal> {
  await app.barrier() // The member may have joined through another node a moment ago.
  const member = [...app.metadata.allMembers()].find((one) => one.name === name)
  if (member === undefined) throw new CommandRefusal(notClusterNode(), 'notFound')

  const losses = await removalLosses(app.metadata, member.id)
  const refusal = flagOption(request, 'force') ? undefined : lastCopyRefusal(app.metadata, losses)
  if (refusal !== undefined) throw new CommandRefusal(refused(refusal))
  return { ...losses, member }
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
