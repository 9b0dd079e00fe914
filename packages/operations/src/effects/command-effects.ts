/**
 * The one calculation from metadata commands to their effects, which a policy, a changed argument, a deletion and an
 * import share: the commands are applied to a copy, and the leaders of the affected queues are asked for their counts.
 */

import { ok } from '@warren/kernel'
import type { Command, Metadata, MetadataEvent, QueueRecord } from '@warren/model'
import type { AppControl, NodeControl } from '../node/node-control.ts'
import { type ActionContext, type Outcome, seesVhost } from '../registry/action.ts'
import { combinedEffects, type FoundEffects, type NamedObject, type ObjectEffect } from '../registry/effects.ts'
import { accessEffects } from './access-effects.ts'
import { closingEffects, listConnections, oldPasswordEffects, revocationEffects } from './connection-effects.ts'
import { limitEffects } from './limit-effects.ts'
import { linkEffects } from './link-effects.ts'
import { changeEffects, type QueueChange } from './queue-changes.ts'
import { deletionEffects, type QueueDeletion } from './queue-deletions.ts'
import { endedRetentionEffects } from './retention-effects.ts'
import { routingEffects } from './routing-effects.ts'
import { type Trial, tryCommands } from './trial.ts'

/** Fails with the first refusal of a command. Nothing changes. */
export async function effectsOfCommands(
  context: ActionContext,
  commands: readonly Command[],
): Promise<Outcome<FoundEffects>> {
  const staleness = await catchUpForDryRun(context)
  const trial = await tryCommands(context.app.metadata, commands)
  return trial.ok ? ok(combinedEffects(staleness, await effectsOfTrial(context, trial.value))) : trial
}

/** Applies the committed changes, and reports it as unknown if this node cannot. */
export async function catchUpForDryRun({
  app,
  node,
}: {
  readonly node: Pick<NodeControl, 'name'>
  readonly app: Pick<AppControl, 'barrier'>
}): Promise<FoundEffects> {
  const barrier = await app.barrier()
  if (barrier.ok) return {}
  const text = `node ${node.name} cannot confirm that its definitions are current (${barrier.error.text}), so there may be further effects`
  return { unknown: [{ object: { kind: 'node', vhost: null, name: node.name }, text }] }
}

/** For commands that depend on the results of earlier ones, as those of an import do. */
export async function effectsOfTrial(context: ActionContext, trial: Trial): Promise<FoundEffects> {
  const { metadata } = context.app
  const { events } = trial
  const changes = changedQueues(trial)
  const parts = await Promise.all([
    deletionEffects(context, deletedQueues(metadata, events)),
    changeEffects(context, changes, trial),
    endedRetentionEffects(context, changes, trial.metadata),
    routingEffects(context, metadata, trial),
    linkEffects(context, trial),
    limitEffects(context, trial),
    endedConnections(context, events),
    revocationEffects(context, trial),
    oldPasswordEffects(context, trial),
  ])
  const deleted = { objects: events.flatMap(deletedObjects) }
  return visibleEffects(context, combinedEffects(deleted, ...parts, accessEffects(metadata, events)))
}

/** Omits everything in the vhosts that the caller may not see, but says that something was omitted. */
export function visibleEffects(context: Pick<ActionContext, 'user'>, all: Required<FoundEffects>): FoundEffects {
  const isVisible = ({ object: { vhost } }: { readonly object: NamedObject }): boolean =>
    vhost === null || context.user?.isAdministrator === true || seesVhost(context, vhost)
  const { messages, objects, unknown } = all
  if ([messages, objects, unknown].every((list) => list.every(isVisible))) return all
  const hidden = {
    object: { kind: 'vhost', vhost: null, name: '' },
    text: 'the effects in vhosts to which you have no access',
  } as const
  return {
    ...all,
    messages: messages.filter(isVisible),
    objects: objects.filter(isVisible),
    unknown: [...unknown.filter(isVisible), hidden],
  }
}

function deletedQueues(metadata: Metadata, events: readonly MetadataEvent[]): readonly QueueDeletion[] {
  return events.flatMap((event): readonly QueueDeletion[] => {
    if (event.kind === 'queueDeleted') return [{ queue: event.queue }]
    if (event.kind !== 'vhostDeleted') return []
    return Array.from(metadata.queues(event.vhost.name), (queue) => ({ queue, cause: 'the vhost is deleted' }))
  })
}

/** Compares each queue's first record with its last, because an import may change a queue several times. */
function changedQueues({ events, metadata }: Trial): readonly QueueChange[] {
  const originals = new Map<number, QueueRecord | undefined>()
  for (const event of events) {
    if (event.kind === 'queueDeclared') originals.set(event.queue.uid, undefined)
    if (event.kind === 'queueChanged' && !originals.has(event.queue.uid)) originals.set(event.queue.uid, event.before)
  }
  return [...originals.values()].flatMap((before) => {
    const after = before && metadata.queueByUid(before.uid)
    return before === undefined || after === undefined ? [] : [{ before, after }]
  })
}

function deletedObjects(event: MetadataEvent): readonly ObjectEffect[] {
  const deleted = (object: NamedObject): readonly ObjectEffect[] => [{ object, change: 'deleted', reason: '' }]
  if (event.kind === 'vhostDeleted') return deleted({ kind: 'vhost', vhost: null, name: event.vhost.name })
  if (event.kind === 'userDeleted') return deleted({ kind: 'user', vhost: null, name: event.user.name })
  if (event.kind !== 'exchangeDeleted') return []
  return deleted({ kind: 'exchange', vhost: event.exchange.vhost, name: event.exchange.name })
}

async function endedConnections(context: ActionContext, events: readonly MetadataEvent[]): Promise<FoundEffects> {
  const vhosts = new Set<string>(events.flatMap((event) => (event.kind === 'vhostDeleted' ? [event.vhost.name] : [])))
  const users = new Set<string>(events.flatMap((event) => (event.kind === 'userDeleted' ? [event.user.name] : [])))
  if (vhosts.size + users.size === 0) return {}

  const { connections, unknown } = await listConnections(context)
  const ofVhosts = connections.filter(({ vhost }) => vhosts.has(vhost))
  const ofUsers = connections.filter(({ vhost, user }) => users.has(user) && !vhosts.has(vhost))
  // The queues of a deleted vhost have been counted with it.
  const withVhosts = await closingEffects(context, ofVhosts, 'the vhost is deleted', { countsQueues: false })
  return combinedEffects({ unknown }, withVhosts, await closingEffects(context, ofUsers, 'the user is deleted'))
}
