/** The text of a dry run of `republish_kept_messages`. */
import { MQTT_RETAINED_QUEUE } from '@warren/model'
import type { SavedEntry } from '@warren/salvage'

export function verdictOn(entries: readonly SavedEntry[]): string {
  const hasEffects = entries.some((entry) => effectsOf(entry).length > 0)
  return hasEffects
    ? 'Consumers may get duplicates. Check the notes below'
    : 'Nothing would be lost, but consumers may get duplicates'
}

export function effectsOf({ kind, queue, preview }: SavedEntry): readonly string[] {
  if (preview === undefined) {
    return ['not checked: the node did not respond, or cannot read them']
  }
  const { waiting, reason, superseded, expired, removesOlder, mayRestoreKeys, declares } = preview
  return [
    declares && `the ${kind} would be declared again without its bindings, and its limits would apply`,
    waiting > 0 && `${waiting} would wait, because ${reason}`,
    superseded > 0 && `${superseded} would be skipped, because their compaction key has a newer value`,
    expired > 0 && `${expired} would expire, because their TTL has passed`,
    removesOlder &&
      'the stream would exceed its max-length-bytes and lose its oldest messages, which can be republished ones',
    mayRestoreKeys && 'deleted keys or cleared topics can return, because their deletions may no longer be known',
    queue === MQTT_RETAINED_QUEUE &&
      'a retained message would replace an older one, and be skipped if its topic is known to have been set or cleared since',
  ].filter((note) => note !== false)
}
