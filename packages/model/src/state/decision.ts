/**
 * What a command comes to, in two steps: deciding looks and changes nothing, so that a node can also ask what a command would
 * answer (Metadata.evaluate); performing cannot fail any more.
 */
import { type Failure, fail } from '@warren/kernel'
import type { CommandOk } from '../schema/command.ts'
import type { DomainError, EntityFacts } from '../schema/domain-error.ts'
import type { QueueRecord } from '../schema/record.ts'
import type { Change } from './change.ts'
import type { MetadataState } from './state.ts'

export type Decision =
  | Failure<DomainError>
  /** The state already is as asked. */
  | { readonly ok: true; readonly kind: 'keep'; readonly value: CommandOk }
  | { readonly ok: true; readonly kind: 'change'; perform(change: Change): CommandOk }

const DONE: CommandOk = { kind: 'done', changed: true }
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

/** With an answer of its own. */
export function changeTo(perform: (target: Change) => CommandOk): Decision {
  return { ok: true, kind: 'change', perform }
}

export function notFound(entity: EntityFacts['entity'], name: string, vhost: string): DomainError {
  return { kind: 'notFound', entity, name, vhost }
}

/** Another connection's exclusive queue. */
export function locked(queue: QueueRecord): DomainError {
  return { kind: 'resourceLocked', queue: queue.name, vhost: queue.vhost }
}

/** Every operation on a queue whose leader's node is down. */
export function homeNodeDown(state: MetadataState, queue: QueueRecord): DomainError {
  return { kind: 'homeNodeDown', node: state.nodeName(queue.leader), queue: queue.name, vhost: queue.vhost }
}

/** Whether the queue belongs to another connection than the one that asks; the broker itself and the operator ask as none. */
export function isOthers(queue: QueueRecord, connection: string | undefined): boolean {
  return connection !== undefined && queue.exclusiveOwner !== undefined && queue.exclusiveOwner !== connection
}
