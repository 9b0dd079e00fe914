import type { JobFacts } from '@warren/operations/types'
import type { JSX } from 'preact'
import type { Column } from '../../../parts/list/column.ts'
import { stateColumn, textColumn } from '../../../parts/list/common-columns.tsx'
import { ListPage } from '../../../parts/list/list-page.tsx'
import { Name, ObjectLink } from '../../../parts/name.tsx'
import { At } from '../../../parts/time.tsx'
import { hashOf } from '../../../text/address.ts'
import { StopButton } from './job-progress.tsx'
import { placeOf, progressText } from './move-text.ts'

const COLUMNS: readonly Column<JobFacts>[] = [
  textColumn('queue', 'From', {
    fields: [],
    isHead: true,
    cell: ({ vhost, queue }) => <ObjectLink to={hashOf(['queues', vhost, queue])} name={queue} />,
  }),
  { id: 'to', title: 'To', cell: (job) => <Name text={placeOf(job)} />, text: placeOf },
  stateColumn(),
  {
    id: 'progress',
    title: 'Moved',
    isMain: true,
    cell: (job) => <Name text={progressText(job)} />,
    text: progressText,
  },
  textColumn('user', 'User', { fields: [], cell: ({ user }) => user ?? 'ctl' }),
  {
    id: 'started',
    title: 'Started',
    sort: 'started',
    isNumber: true,
    cell: ({ started }) => <At ms={started} />,
    text: ({ started }) => new Date(started).toISOString(),
  },
  { id: 'stop', title: '', isMain: true, cell: (job) => <StopButton job={job} /> },
]

export function JobsPage(): JSX.Element {
  return (
    <ListPage<JobFacts>
      noun="job"
      title="Jobs"
      path="api/jobs"
      sort="-started"
      columns={COLUMNS}
      fields={'id vhost queue to user state reason done failed skipped skipped_reasons total started'.split(' ')}
      keyOf={({ id }) => id}
      nameOf={({ queue }) => queue}
      empty={<p>No jobs. Move or delete messages from the “Messages” tab of a queue.</p>}
    />
  )
}
