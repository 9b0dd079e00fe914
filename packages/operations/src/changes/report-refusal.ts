import type { ChangeSubject } from '@warren/model'
import { currentActor, markRefusalRecorded } from '../node/current-actor.ts'
import type { AppControl } from '../node/node-control.ts'

/** Records that a change of the current operator has failed. `error` is the kind of the error. */
export function reportRefusal({ changes }: Pick<AppControl, 'changes'>, subject: ChangeSubject, error: string): void {
  changes.report(subject, { actor: currentActor() }, error)
  markRefusalRecorded()
}
