/** The effects of `forget_cluster_node`. */
import { ok } from '@warren/kernel'
import type { MemberRecord } from '@warren/model'
import { z } from 'zod'
import { deletionCause, removalLosses, standbyWarnings } from '../node/member-removal.ts'
import type { MembershipControl } from '../node/node-control.ts'
import { heldByMember } from '../queues/waiting-publishes.ts'
import { type ActionContext, defineAction, type Outcome, refusal, seesVhost } from '../registry/action.ts'
import {
  combinedEffects,
  type Effects,
  type FoundEffects,
  type ObjectEffect,
  queueObject,
} from '../registry/effects.ts'
import { reportEffects } from '../registry/effects-report.ts'
import { catchUpForDryRun, visibleEffects } from './command-effects.ts'
import { deletionEffects, type QueueDeletion } from './queue-deletions.ts'

/** Only ctl can remove a node, so the console shows these effects beside the command. */
export const checkNodeRemoval = defineAction({
  name: 'checkNodeRemoval',
  summary: 'Show the effects of removing a node with forget_cluster_node',
  input: z.object({ node: z.string() }),
  destroys: false,
  permission: { tag: 'monitoring' },
  async run(context, { node }): Promise<Outcome<Effects>> {
    const member = [...context.app.metadata.allMembers()].find(({ name }) => name === node)
    if (member === undefined) return refusal('missing', `node ${node} is not a member of the cluster`)
    return ok(reportEffects(await removalEffects(context, member)))
  },
  route: { at: 'GET /nodes/:node/removal', section: 'Cluster and nodes', responds: 'json' },
})

/** A node that waits for an upgrade can remove a member too, although its application is not running. */
type RemovalContext = Pick<ActionContext, 'node' | 'user'> & { readonly app: MembershipControl }

/** The member may still be running, so that an operator can ask before stopping it. */
export async function removalEffects(context: RemovalContext, member: MemberRecord): Promise<FoundEffects> {
  const { app } = context
  const staleness = await catchUpForDryRun(context)
  const losses = await removalLosses(app.metadata, member.id)
  const deletions = losses.deleted.map((queue) => ({ queue, cause: deletionCause(queue, member.name) }))

  const harmed = (reason: string) => (queue: Parameters<typeof queueObject>[0]) =>
    ({ object: queueObject(queue), change: 'harmed', reason }) as const
  const objects: readonly ObjectEffect[] = [
    { object: { kind: 'node', vhost: null, name: member.name }, change: 'deleted', reason: '' },
    ...losses.deletedExchanges.map(({ vhost, name }): ObjectEffect => {
      return { object: { kind: 'exchange', vhost, name }, change: 'deleted', reason: 'it loses its last binding' }
    }),
    ...losses.incomplete.map(harmed('it continues on a replica that was not in sync, and may lose messages')),
    ...losses.restored.map(harmed("it continues with the standby site's copy, which may lack messages")),
  ]

  // Notes are not filtered by vhost afterwards, so they name only the queues that the caller may see.
  const isVisible = ({ vhost }: { readonly vhost: string }): boolean =>
    context.user?.isAdministrator === true || seesVhost(context, vhost)
  const shown = {
    ...losses,
    restored: losses.restored.filter(isVisible),
    withoutStandby: losses.withoutStandby.filter(isVisible),
  }
  const lag = losses.restored.length === 0 ? undefined : app.standby?.status().lag
  const notes = [
    ...standbyWarnings(app.metadata, shown, lag?.confirmedBeforeMs),
    ...(mayHaveKeptMessages(context, member)
      ? [`messages that only node ${member.name} had at the promotion can no longer be republished`]
      : []),
    ...(member.running ? [`node ${member.name} must be stopped before it can be removed`] : []),
  ].map((note) => `${note}.`)
  const running = context.node.app()
  const held = running === undefined ? {} : await heldByMember({ node: context.node, app: running }, member)
  const found = combinedEffects(staleness, { objects, notes }, await removedQueues(context, deletions), held)
  // The deletions name a silent member too.
  const unknown = [...new Map(found.unknown.map((effect) => [effect.text, effect])).values()]
  return visibleEffects(context, { ...found, unknown })
}

async function removedQueues({ node }: RemovalContext, deletions: readonly QueueDeletion[]): Promise<FoundEffects> {
  const app = node.app()
  if (app !== undefined) return deletionEffects({ node, app }, deletions)
  const object = { kind: 'node', vhost: null, name: node.name } as const
  const text = `the number of messages in the deleted queues, because the application on node ${node.name} is not running`
  return {
    objects: deletions.map(({ queue, cause = '' }) => ({
      object: queueObject(queue),
      change: 'deleted',
      reason: cause,
    })),
    unknown: deletions.length === 0 ? [] : [{ object, text }],
  }
}

/** A stopped node cannot report whether it has such messages. */
export function mayHaveKeptMessages({ app }: Pick<RemovalContext, 'app'>, member: MemberRecord): boolean {
  return member.isStandby && app.metadata.sites.promotions > 0
}
