// The form of an intended difference, and the conditions from which the lists in `intended/` build theirs.
import type { Batch, Fact, Outcome } from './outcome.ts'
import type { Client, Queue, Script, Worker } from './script.ts'

/** A fact whose value differs between the release's run and the candidate's. */
export interface Change<Kind extends Fact['kind'] = Fact['kind']> {
  readonly script: Script
  /** The candidate's fact. */
  readonly fact: Extract<Fact, { readonly kind: Kind }>
  /** The release's value. */
  readonly was: string
  readonly before: Outcome['facts']
  readonly after: Outcome['facts']
}

export interface IntendedDifference {
  /** A quotation from the version's notes in changelog.md, without the markup of its links. */
  readonly note: string
  covers(change: Change): boolean
}

type Values = string | RegExp

export function intended(note: string, ...cases: readonly IntendedDifference['covers'][]): IntendedDifference {
  return { note, covers: (change) => cases.some((covers) => covers(change)) }
}

/** One kind of fact changes in one direction, in the situations that `when` accepts. */
export function changes<Kind extends Fact['kind']>(
  kind: Kind,
  [from, to]: readonly [Values, Values],
  when: (fact: Change<Kind>['fact'], script: Script, change: Change) => boolean,
): IntendedDifference['covers'] {
  const isOfKind = (fact: Fact): fact is Change<Kind>['fact'] => fact.kind === kind
  return (change) => {
    const { fact, was, script } = change
    return isOfKind(fact) && matches(from, was) && matches(to, fact.value) && when(fact, script, change)
  }
}

function matches(values: Values, value: string): boolean {
  return typeof values === 'string' ? value === values : values.test(value)
}

type Placed = { readonly node: number } | undefined

/** Whether the other nodes declare the node of a client or queue unreachable. */
export function isUnreachable(placed: Placed, { fault, seconds, nodes }: Script): boolean {
  const isSilent = fault?.kind === 'stall' || fault?.kind === 'partition'
  return isSilent && nodes > 1 && seconds > 5 && fault.node === placed?.node
}

/** Whether that node is unreachable, and returns before it counts as gone, without a restart. */
export function returns(placed: Placed, script: Script): boolean {
  return isUnreachable(placed, script) && script.seconds < 60 && script.fault?.endsInCrash !== true
}

/** A node that is cut off pauses and closes its connections, so only a stalled one can keep its clients. */
export function returnsFromStall(client: Client, script: Script): boolean {
  return returns(client, script) && script.fault?.kind === 'stall'
}

export function isUnreplicated(queue: Queue | undefined): queue is Queue {
  return queue?.type === 'classic' || queue?.type === 'transient'
}

export function workersOf({ steps }: Script): Worker[] {
  return steps.flatMap((step) => (step.kind === 'work' ? [step.client] : []))
}

/** The unreplicated queues and subscriptions to which a key is routed, and whose node fails. */
export function failingTargets({ key }: Batch['publisher'], script: Script): { readonly isTemporary: boolean }[] {
  const queues = script.queues.filter((queue) => isUnreplicated(queue) && queue.keys.includes(key))
  const subscribers = workersOf(script).filter(
    (worker) => !worker.queue && worker.key === key && worker.protocol !== 'mqtt',
  )
  return [
    ...queues.map(({ node, type }) => ({ node, isTemporary: type === 'transient' })),
    ...subscribers.map(({ node, isDurable }) => ({ node, isTemporary: !isDurable })),
  ].filter(({ node }) => node === script.fault?.node)
}
