/**
 * A command is applied in two steps. Deciding only reads the state, so a node can also use it to predict an outcome
 * (`Metadata.evaluate`). Performing writes the state and cannot fail.
 */
import { type Failure, fail } from '@warren/kernel'
import type { CommandOk } from '../schema/command.ts'
import type { DomainError, EntityFacts } from '../schema/domain-error.ts'
import type { QueueRecord } from '../schema/record.ts'
import type { Change } from './change.ts'
import type { MetadataState } from './state.ts'

export type Decision =
  | Failure<DomainError>
  /** The state is already as requested. */
  | { readonly ok: true; readonly kind: 'keep'; readonly value: CommandOk }
  | {
      readonly ok: true
      readonly kind: 'change'
      perform(change: Change): CommandOk
      /** An alternative to `perform` with the same effects. Its outcome is `DONE`. */
      readonly steps?: (change: Change) => Steps
    }

/** The work of a command that visits all queues. It yields once for each queue. */
export type Steps = Generator<undefined, void>

export const DONE: CommandOk = { kind: 'done', changed: true }
const UNCHANGED: CommandOk = { kind: 'done', changed: false }

export function refuse(error: DomainError): Decision {
  return fail(error)
}

export function keep(value: CommandOk = UNCHANGED): Decision {
  return { ok: true, kind: 'keep', value }
}

export function change(perform: (target: Change) => void): Decision {
  return changeTo((target) => {
    perform(target)
    return DONE
  })
}

/** Like `change`, for a command that may be applied in slices (sliced-command.ts). */
export function changeInSteps(steps: (target: Change) => Steps): Decision {
  const perform = (target: Change): CommandOk => {
    performAll(steps(target))
    return DONE
  }
  return { ok: true, kind: 'change', perform, steps }
}

export function performAll(steps: Steps): void {
  let isDone = false
  while (!isDone) isDone = steps.next().done === true
}

/** Like `change`, but `perform` returns the outcome. */
export function changeTo(perform: (target: Change) => CommandOk): Decision {
  return { ok: true, kind: 'change', perform }
}

export function notFound(entity: EntityFacts['entity'], name: string, vhost: string): DomainError {
  return { kind: 'notFound', entity, name, vhost }
}

/** The error for using another connection's exclusive queue. */
export function locked(queue: QueueRecord): DomainError {
  return { kind: 'resourceLocked', queue: queue.name, vhost: queue.vhost }
}

/** The error for any operation on a queue that is down. */
export function homeNodeDown(state: MetadataState, queue: QueueRecord): DomainError {
  return { kind: 'homeNodeDown', node: state.nodeName(queue.leader), queue: queue.name, vhost: queue.vhost }
}

/**
 * True if the queue is exclusive to another connection. The broker and operators pass no connection, and may use any
 * queue.
 */
export function isLockedFor(queue: QueueRecord, connection: string | undefined): boolean {
  return connection !== undefined && queue.exclusiveOwner !== undefined && queue.exclusiveOwner !== connection
}
