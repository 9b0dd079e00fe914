/** The definitions that releases up to 0.7.0 remembered or saved for a merge do not state `hasSameTags`. */
import type { MergeDefinition } from '../../schema/command.ts'
import { SEEN_MAX } from '../../state/recent-definitions.ts'

/** True if each of the user's changes on the losing side has replaced a password, so that none has changed the tags. */
export function onlySetsPasswords({ seen }: MergeDefinition, formerPasswords: readonly string[]): boolean {
  return formerPasswords.length === seen.length && formerPasswords.length < SEEN_MAX
}
