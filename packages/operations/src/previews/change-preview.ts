/** `change_queue --dry-run`: validates a change as the real command does, and describes it without applying it. */
import { tableToPlain } from '@warren/codec'
import { ok, type Result } from '@warren/kernel'
import type { DomainError, Json, QueueRecord } from '@warren/model'
import type { Place } from '../lists/gather.ts'
import { changeCommand, type QueueWishes } from '../queues/change-queue.ts'
import { queueNumbers } from '../queues/queue-numbers.ts'
import { queueEffects } from './queue-effects.ts'

export type ChangePreview = { readonly before: Json; readonly after: Json; readonly effects: readonly string[] }

export async function previewQueueChange(
  place: Place,
  before: QueueRecord,
  wishes: QueueWishes,
): Promise<Result<ChangePreview, DomainError>> {
  const { metadata } = place.app
  const after = metadata.previewChange(changeCommand(before, wishes))
  if (!after.ok) return after
  const numbers = await queueNumbers(place, [before], { contents: false, warnings: [] })
  const effects = queueEffects(
    { before, after: after.value },
    numbers.get(before.uid),
    (node) => metadata.member(node)?.name ?? node,
  )
  return ok({ before: factsOf(before), after: factsOf(after.value), effects })
}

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
