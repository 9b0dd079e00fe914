/** Actions on a running migration: verify, roll back and finish. */
import type { MigrationProof } from '@warren/migration'
import type { JSX } from 'preact'
import { useState } from 'preact/hooks'
import { confirmAction } from '../../parts/confirmation.tsx'
import { Name } from '../../parts/name.tsx'
import { Notice } from '../../parts/notice.tsx'
import { callApi, reasonOf } from '../../state/api.ts'
import { counted, countText } from '../../text/amounts.ts'

interface StepsProps {
  readonly from: string
  readonly goal: 'here' | 'there'
  readonly left: readonly string[]
}

export function MigrationSteps({ from, goal, left }: StepsProps): JSX.Element {
  const [proof, setProof] = useState<MigrationProof | undefined>(undefined)
  const [state, setState] = useState('')
  const verify = (): void => {
    setState('Comparing both brokers. This can take half a minute …')
    callApi<MigrationProof>('api/migration/proof').then(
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
          Verify
        </button>
        <button type="button" onClick={() => confirmReverse({ from, goal })}>
          {goal === 'here' ? 'Roll back …' : 'Resume migration …'}
        </button>
        <button type="button" onClick={() => confirmFinish(left)}>
          Finish …
        </button>
        <span role="status">{state}</span>
      </div>
      {proof === undefined ? null : <ProofNotice proof={proof} />}
    </>
  )
}

function ProofNotice({
  proof: { totals, not_moved, missing, unknown },
}: {
  readonly proof: MigrationProof
}): JSX.Element {
  const problems = [...missing, ...unknown]
  const title =
    missing.length > 0
      ? `${counted(totals.missing, 'message')} missing`
      : unknown.length > 0
        ? 'The verification is incomplete'
        : `All ${counted(totals.carried_here + totals.carried_there, 'message')} moved so far are accounted for`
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

function confirmReverse({ from, goal }: Pick<StepsProps, 'from' | 'goal'>): void {
  const isBack = goal === 'here'
  confirmAction({
    title: isBack ? `Roll the migration back to ${from}?` : `Resume the migration from ${from}?`,
    lines: [
      'Messages will move in the opposite direction; none will be lost',
      'Afterwards, point the clients at the target broker',
    ],
    button: isBack ? 'Roll back' : 'Resume migration',
    steps: [
      {
        name: 'migration',
        run: () => callApi('api/migration', { method: 'PUT', body: { goal: isBack ? 'there' : 'here' } }),
      },
    ],
  })
}

/** Finishing with data left on the source broker requires a typed confirmation. */
function confirmFinish(left: readonly string[]): void {
  const isForced = left.length > 0
  confirmAction({
    title: 'Finish the migration?',
    lines: isForced
      ? ['The following will remain on the source broker:', ...left]
      : [
          'Nothing remains on the source broker',
          'The migration’s shovels will be deleted; imported definitions will be kept',
        ],
    typed: isForced ? 'finish' : undefined,
    button: isForced ? 'Finish anyway' : 'Finish migration',
    steps: [
      { name: 'migration', run: () => callApi(`api/migration${isForced ? '?force=true' : ''}`, { method: 'DELETE' }) },
    ],
  })
}
