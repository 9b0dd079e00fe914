import type { ChangeSubject } from '@warren/model'
import { currentActor, markRefusalRecorded } from '../node/current-actor.ts'
import type { AppControl } from '../node/node-control.ts'
import type { ActionError } from '../registry/action.ts'

/** Records that a change of the current operator has failed. `error` is the kind of the error. */
export function reportRefusal({ changes }: Pick<AppControl, 'changes'>, subject: ChangeSubject, error: string): void {
  changes.report(subject, { actor: currentActor() }, error)
  markRefusalRecorded()
}

/** The history shows the kind `unavailable` as an unknown outcome, so a change that was not submitted needs another. */
export function recordedKind(error: ActionError): string {
  return error.kind === 'unavailable' && error.isNotSubmitted === true ? 'notSubmitted' : error.kind
}
