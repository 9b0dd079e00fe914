// The form of an intended difference, and the functions from which `intended.ts` builds its list.
import type { Fact, Outcome } from './outcome.ts'
import type { Script } from './script.ts'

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
