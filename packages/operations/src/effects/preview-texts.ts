/** The short texts in the released responses of `policy_preview` and of a change with `dry_run`, taken from the effects. */
import type { NodeId } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import type { FoundEffects, MessageEffect } from '../registry/effects.ts'
import { type QueueChange, settingTexts } from './setting-texts.ts'

/** `losses` are the effects that discard existing messages. */
export type PreviewTexts = { readonly effects: readonly string[]; readonly losses: readonly string[] }

const VERBS = { lost: 'drops', dead_lettered: 'dead-letters', retained: 'retains', moved: 'moves' } as const

/** The effects must be those of one vhost. */
export function previewTexts(metadata: Metadata, found: FoundEffects): (change: QueueChange) => PreviewTexts {
  const byQueue = <Entry extends Pick<MessageEffect, 'object'>>(entries: readonly Entry[] = []) =>
    Map.groupBy(entries, ({ object }) => (object.kind === 'queue' ? object.name : undefined))
  const [messages, objects, unknown] = [byQueue(found.messages), byQueue(found.objects), byQueue(found.unknown)]
  const nameOf = (node: NodeId): string => metadata.member(node)?.name ?? node
  return (change) => {
    const { name } = change.before
    const own = messages.get(name) ?? []
    const unknowns = unknown.has(name) ? ['may drop messages: the length of the queue is unknown'] : []
    const harms = (objects.get(name) ?? []).map(({ reason }) => reason)
    return {
      effects: [...settingTexts(change, nameOf), ...own.map(messageText), ...unknowns, ...harms],
      losses: [...own.filter(({ fate }) => fate === 'lost').map(messageText), ...unknowns],
    }
  }
}

function messageText({ fate, count, at_most: isLimit, reason }: MessageEffect): string {
  return isLimit ? `${VERBS[fate]} up to ${count} messages, because ${reason}` : `${VERBS[fate]} ${count} messages`
}
