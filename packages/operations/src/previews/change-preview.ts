/** `change_queue --dry-run`: validates a change as the real command does, and describes it without applying it. */

import { tableToPlain } from '@warren/codec'
import { type NodeId, ok } from '@warren/kernel'
import type { Json, QueueRecord } from '@warren/model'
import { changeCommand, QUEUE_CHANGE } from '../queues/change-queue.ts'
import { queueNumbers } from '../queues/queue-numbers.ts'
import { defineQueueAction } from '../registry/action.ts'
import { queueEffects } from './queue-effects.ts'

export const previewQueueChange = defineQueueAction({
  name: 'previewQueueChange',
  summary: 'Preview the effects of changing a queue',
  input: QUEUE_CHANGE,
  permission: { tag: 'management' },
  runsOn: 'thisNode',
  async run(place, change, before) {
    const { metadata } = place.app
    const command = changeCommand(before, change)
    const after = command.ok ? metadata.previewChange(command.value) : command
    if (!after.ok) return after
    const numbers = await queueNumbers(place, [before], { contents: false, warnings: [] })
    const nameOf = (node: NodeId): string => metadata.member(node)?.name ?? node
    const effects = queueEffects({ before, after: after.value }, numbers.get(before.uid), nameOf)
    return ok({ before: factsOf(before), after: factsOf(after.value), effects })
  },
})

function factsOf({ name, former, settings, arguments: declared, policy, operatorPolicy }: QueueRecord): Json {
  return {
    name,
    former_names: former?.names ?? [],
    type: settings.type,
    arguments: tableToPlain(declared) as Json, // Plain values are JSON.
    policy: policy ?? null,
    operator_policy: operatorPolicy ?? null,
  }
}
