/** What can be done with a migration that is under way: a proof, the way back, the end. */
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { Name } from '../../parts/name.tsx'
import { Notice } from '../../parts/notice.tsx'
import { askFirst } from '../../parts/question.tsx'
import { ask, reasonOf } from '../../state/api.ts'
import { counted, countText } from '../../text/amounts.ts'

interface Proof {
  readonly totals: Readonly<Record<'carried_here' | 'carried_there' | 'under_way' | 'twice' | 'missing', number>>
  readonly not_moved: number
  readonly missing: readonly string[]
  readonly unknown: readonly string[]
}

interface StepsProps {
  readonly from: string
  readonly goal: 'here' | 'there'
  readonly left: readonly string[]
}

export function MigrationSteps({ from, goal, left }: StepsProps): JSX.Element {
  const [proof, setProof] = useState<Proof | undefined>(undefined)
  const [state, setState] = useState('')
  const verify = (): void => {
    setState('Comparing both sides; that may take half a minute …')
    ask<Proof>('api/migration/proof').then(
      (found) => {
        setProof(found)
        setState('')
      },
      (error: unknown) => setState(reasonOf(error)),
    )
  }
  return (
    <>
      <div class="actions lead">
        <button type="button" onClick={verify}>
          Is anything missing?
        </button>
        <button type="button" onClick={() => askToTurn({ from, goal })}>
          {goal === 'here' ? 'Turn back …' : 'Come here again …'}
        </button>
        <button type="button" onClick={() => askToFinish(left)}>
          Finish …
        </button>
        <span role="status">{state}</span>
      </div>
      {proof === undefined ? null : <ProofNotice proof={proof} />}
    </>
  )
}

function ProofNotice({ proof: { totals, not_moved, missing, unknown } }: { readonly proof: Proof }): JSX.Element {
  const problems = [...missing, ...unknown]
  const title =
    missing.length > 0
      ? `${counted(totals.missing, 'message')} missing`
      : unknown.length > 0
        ? 'Not all of it can be told'
        : `Nothing is missing of ${counted(totals.carried_here + totals.carried_there, 'message')} that were carried`
  return (
    <Notice tone={missing.length > 0 ? 'bad' : unknown.length > 0 ? 'fair' : 'good'} title={title}>
      {problems.map((problem) => (
        <p key={problem}>
          <Name text={problem} />
        </p>
      ))}
      <p>
        Not moved yet: {countText(not_moved)}, of which {countText(totals.under_way)} in flight. Duplicates: at most{' '}
        {countText(totals.twice)}.
      </p>
    </Notice>
  )
}

function askToTurn({ from, goal }: Pick<StepsProps, 'from' | 'goal'>): void {
  const isBack = goal === 'here'
  askFirst({
    title: isBack ? `Turn the migration back to ${from}?` : `Let the migration from ${from} come here again?`,
    lines: ['Messages go the other way from now on; nothing is lost by it', 'Then give clients that address again'],
    button: isBack ? 'Turn back' : 'Come here again',
    steps: [
      {
        name: 'migration',
        run: () => ask('api/migration', { method: 'PUT', body: { goal: isBack ? 'there' : 'here' } }),
      },
    ],
    onDone: () => undefined,
  })
}

/** By force where something is left: who does that types it. */
function askToFinish(left: readonly string[]): void {
  const isForced = left.length > 0
  askFirst({
    title: 'Finish the migration?',
    lines: isForced
      ? ['Something is left, and stays where it is:', ...left]
      : ['Nothing is left on the other side', 'Its shovels go; what was made stays'],
    typed: isForced ? 'finish' : undefined,
    button: isForced ? 'Finish all the same' : 'Finish migration',
    steps: [
      { name: 'migration', run: () => ask(`api/migration${isForced ? '?force=true' : ''}`, { method: 'DELETE' }) },
    ],
    onDone: () => undefined,
  })
}
