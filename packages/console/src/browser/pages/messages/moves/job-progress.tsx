/** Shows a job's progress and stops it. The job continues if the page is closed. */

import type { JobFacts } from '@warren/operations/types'
import type { JSX } from 'preact'
import { useEffect } from 'preact/hooks'
import { ActionButton } from '../../../parts/action-button.tsx'
import { Name, State } from '../../../parts/name.tsx'
import { apiPath } from '../../../state/api.ts'
import { refreshAll, useLive } from '../../../state/live.ts'
import { hashOf } from '../../../text/address.ts'
import { rateText } from '../../../text/amounts.ts'
import { placeOf, progressText } from './move-text.ts'

/** `first` is the job's initial state, shown until the first refresh. */
export function JobProgress({
  first,
  onEnded,
}: {
  readonly first: JobFacts
  readonly onEnded: () => void
}): JSX.Element {
  const job = useLive<JobFacts>(apiPath('jobs', first.id)).value ?? first
  const isOver = job.state !== 'running'
  useEffect(() => {
    if (!isOver) return
    onEnded()
    refreshAll()
  }, [isOver])
  return (
    <div class="form">
      <p>
        To <Name text={placeOf(job)} />: <Name text={progressText(job)} />
      </p>
      <progress
        max={Math.max(1, job.total)}
        value={job.state === 'done' ? Math.max(1, job.total) : job.done}
        aria-label="done"
      />
      <p>
        <State state={job.state} /> {job.state === 'running' ? rateText(job.rate) : ''}
      </p>
      <div class="actions">
        <StopButton job={job} />
        <a class="button" href={hashOf(['jobs'])}>
          All jobs
        </a>
      </div>
    </div>
  )
}

export function StopButton({ job: { id, state } }: { readonly job: JobFacts }): JSX.Element | null {
  return state === 'running' ? <ActionButton label="Stop" method="DELETE" path={apiPath('jobs', id)} /> : null
}
